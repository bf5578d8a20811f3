/** Copies the arguments of a call, because the program may change them while the call waits. */
import { isArrayBuffer, isDataView, isDate, isMap, isTypedArray } from "node:util/types";

import type { AnyConnection } from "../connection.js";
import { CONNECTION_FIELDS } from "./near_misses.js";

/**
 * Returns a deep copy of data, in which each value keeps its type. Streams, blobs, signals and
 * instances of unknown classes are not copied.
 */
export function snapshot<T>(value: T, copies?: Map<object, unknown>): T {
  if (typeof value !== "object" || value === null) return value;
  const isPlain: boolean = isPlainData(value);
  if (!isPlain) return copyInstance(value) as T;
  copies ??= new Map();
  if (copies.has(value)) return copies.get(value) as T;
  const copy = (Array.isArray(value) ? value.slice() : { ...value }) as Record<string, unknown>;
  Object.setPrototypeOf(copy, Object.getPrototypeOf(value) as object | null);
  copies.set(value, copy);
  for (const name of Object.keys(copy)) copy[name] = snapshot(copy[name], copies);
  return copy as T;
}

/** Whether a value is an array, or an object without a class that is not a stream. */
export function isPlainData(value: unknown): value is object {
  if (typeof value !== "object" || value === null || Symbol.asyncIterator in value) return false;
  const prototype = Object.getPrototypeOf(value) as object | null;
  // A test runner's sandbox has an `Object.prototype` of its own.
  return prototype === null || Object.getPrototypeOf(prototype) === null || Array.isArray(value);
}

/** Copies the named properties that an object has. They may be inherited, or be getters. */
export function snapshotOf<T extends object>(source: T, names: readonly string[]): Partial<T> {
  const copy: Record<string, unknown> = {};
  for (const name of names) {
    const value: unknown = Reflect.get(source, name);
    if (value !== undefined) copy[name] = snapshot(value);
  }
  return copy as Partial<T>;
}

/** Copies a connection. A value of a wrong type is left for the parser to refuse. */
export function snapshotConnection<T extends AnyConnection | null>(connection: T): T {
  if (typeof connection !== "object" || connection === null) return connection;
  return { ...connection, ...snapshotOf(connection, CONNECTION_FIELDS) };
}

function copyInstance(value: object): unknown {
  // A `Buffer` has a `slice` of its own, which shares its memory.
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  if (isArrayBuffer(value) || isTypedArray(value)) return value.slice(0);
  if (isDataView(value))
    return new DataView(value.buffer.slice(value.byteOffset, value.byteOffset + value.byteLength));
  if (isDate(value)) return new Date(value);
  if (isMap(value)) return new Map(value);
  // Packages such as undici have their own classes of these names, and accept only those.
  switch (Reflect.get(value, Symbol.toStringTag)) {
    case "URL":
      return new URL((value as URL).href);
    case "URLSearchParams":
      return new URLSearchParams(value as URLSearchParams);
    case "Headers":
      return new (value.constructor as typeof Headers)(value);
    case "FormData": {
      // A form of the package form-data is a stream.
      if (!(Symbol.iterator in value)) return value;
      const form = new (value.constructor as typeof FormData)();
      for (const [name, entry] of value as FormData) form.append(name, entry);
      return form;
    }
    default:
      return value;
  }
}
