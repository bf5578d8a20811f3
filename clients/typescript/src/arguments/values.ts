/** Parses single values. A wrong type throws a TypeError, and a wrong value a RangeError. */
import { nanosOf } from "../base/duration.js";

export const MAX_U32 = 0xffff_ffff;
const MAX_TEXT_BYTES = 256;
/** Number of characters of an oversize text that its error repeats. */
const MAX_SHOWN_CHARS = 32;

export function name(field: string, value: unknown): string {
  const parsed = text(field, value);
  if (parsed.includes("\0"))
    throw new RangeError(`${field} is ${show(parsed)}: it must not contain NUL`);
  return parsed;
}

export function text(field: string, value: unknown): string {
  if (typeof value !== "string")
    throw new TypeError(`${field} is ${show(value)}: it must be a string`);
  const bytes = Buffer.byteLength(value);
  if (bytes < 1 || bytes > MAX_TEXT_BYTES) {
    const shown = value.length > MAX_SHOWN_CHARS ? `${value.slice(0, MAX_SHOWN_CHARS)}…` : value;
    throw new RangeError(
      `${field} is ${show(shown)} with ${bytes} bytes of UTF-8: it must have 1 to ${MAX_TEXT_BYTES}`,
    );
  }
  // The encoder replaces lone surrogates, so that two different texts would become one.
  if (/\p{Surrogate}/u.test(value))
    throw new RangeError(`${field} is ${show(value)}: it must be well-formed Unicode`);
  return value;
}

/** Cuts any string to one that `text` accepts, unless it is empty. */
export function cutToText(value: string): string {
  // The encoder replaces lone surrogates.
  const bytes = Buffer.from(value);
  if (bytes.length <= MAX_TEXT_BYTES) return bytes.toString();
  const head = bytes.subarray(0, MAX_TEXT_BYTES - Buffer.byteLength("…"));
  // As a stream, the decoder holds back a character that was cut.
  return `${new TextDecoder().decode(head, { stream: true })}…`;
}

export function integer(field: string, value: unknown, min: number, max = MAX_U32): number {
  if (typeof value !== "number")
    throw new TypeError(`${field} is ${show(value)}: it must be a number`);
  if (!Number.isInteger(value) || value < min || value > max) {
    throw new RangeError(`${field} is ${value}: it must be an integer from ${min} to ${max}`);
  }
  return value;
}

/** Converts seconds to nanoseconds. */
export function duration(field: string, value: unknown, min: number, max: number): bigint {
  if (typeof value !== "number")
    throw new TypeError(`${field} is ${show(value)}: it must be a number of seconds`);
  if (!(value >= min && value <= max)) {
    throw new RangeError(`${field} is ${value}: it must be ${min} to ${max} seconds`);
  }
  return nanosOf(value);
}

export function oneOf<T extends string>(field: string, value: unknown, known: readonly T[]): T {
  if (typeof value !== "string")
    throw new TypeError(`${field} is ${show(value)}: it must be a string`);
  const found = known.find((each) => each === value);
  if (found === undefined)
    throw new RangeError(`${field} is ${show(value)}: it must be one of ${known.join(", ")}`);
  return found;
}

export function optional<T>(value: unknown, parse: (value: unknown) => T): T | undefined {
  return value === undefined ? undefined : parse(value);
}

export function object(field: string, value: unknown): Record<string, unknown> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new TypeError(`${field} is ${showMisplaced(value)}: it must be an object`);
  }
  return value as Record<string, unknown>;
}

/** What to use in place of options that people will try, in the words of an error. */
const REMEDIES = new Map([
  ["timeoutEndsWait", "a timeout begins after the wait, and maxWaitSeconds bounds the wait"],
  ["sign", "only throttledFetch has it. With axios, make it an interceptor of throttledAxios"],
]);

/** An ignored typo would mean a call without its limit or timeout. */
export function refuseUnknown(
  field: string,
  fields: Record<string, unknown>,
  known: readonly string[],
): void {
  const unknown = Object.keys(fields).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const remedy = REMEDIES.get(unknown) ?? `it must be one of ${known.join(", ")}`;
  throw new TypeError(`${field}.${unknown} is unknown: ${remedy}`);
}

export function show(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (Array.isArray(value)) return "an array";
  if (typeof value === "object" && value !== null) return "an object";
  return typeof value === "function" ? "a function" : String(value);
}

/** A string in place of an object or a function may be a token, or a URL that contains one. */
export function showMisplaced(value: unknown): string {
  return typeof value === "string" ? "a string" : show(value);
}

export function boolean(field: string, value: unknown): boolean {
  if (typeof value === "boolean") return value;
  throw new TypeError(`${field} is ${show(value)}: it must be true or false`);
}
