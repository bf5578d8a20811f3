/**
 * Finds properties of a connection or a reading that are misspelt, or are in the wrong place.
 *
 * Programs pass their own objects, which have other properties too. So a property counts only if
 * both its name and its value fit a field of ours, and that field is not set where it belongs.
 */
import { ALGORITHMS, DIMENSIONS, PERIODS } from "./rate_limits.js";
import { show } from "./values.js";

type Fields = Record<string, unknown>;
type Fits = (value: unknown) => boolean;

/** A missing name of another field is an error anyway. Without this one, a call goes first. */
const NICENESS = "niceness";

/** Names for a priority that are not typing errors. */
const SYNONYMS = new Set(["nice", "priority"]);

const SCOPING = ["scopes", "fairnessKey", "fairnessWeight"];

/** The properties of a connection that the client reads. */
export const CONNECTION_FIELDS = [
  "platform",
  "connection",
  "rateLimit",
  "rateLimits",
  NICENESS,
  ...SCOPING,
];

const isNumber: Fits = (value) => typeof value === "number";
const isString: Fits = (value) => typeof value === "string";
const isBoolean: Fits = (value) => typeof value === "boolean";
const isObject: Fits = (value) => typeof value === "object" && value !== null;
const isOneOf = (choices: readonly unknown[]) => (value: unknown) => choices.includes(value);

/** `label` is left out, because the connections of Python's client have one. */
const CALL_OPTIONS = new Map<string, Fits>(
  Object.entries({
    cost: isNumber,
    tokens: isNumber,
    inputTokens: isNumber,
    outputTokens: isNumber,
    timeoutSeconds: isNumber,
    maxWaitSeconds: isNumber,
    deferAfterSeconds: isNumber,
    ticket: isString,
    requestId: isString,
    supersede: isBoolean,
    signal: (value: unknown) => value instanceof AbortSignal,
    onUnreachable: isString,
    maxPauseSeconds: isNumber,
    throttleRedirects: isBoolean,
  }),
);

const LIMIT_OPTIONS = new Map<string, Fits>(
  Object.entries({
    requestCount: isNumber,
    windowSeconds: isNumber,
    dimension: isOneOf(DIMENSIONS),
    algorithm: isOneOf(ALGORITHMS),
    deliveryBoundSeconds: isNumber,
    guardSeconds: isNumber,
    headroom: (value: unknown) => isBoolean(value) || isObject(value),
    follow: isObject,
    maxConcurrent: isNumber,
    leaseSeconds: isNumber,
    per: isOneOf(PERIODS),
    timeZone: isString,
    upToNiceness: isNumber,
    leavePercent: isNumber,
  }),
);

/** The field that each name resembles, if any. The bound is for programs whose names are data. */
const resembled = new Map<string, string | undefined>();
const MAX_RESEMBLED = 1000;

let hasWarnedOfScopes = false;

/** Throws a TypeError for a property of a connection that would be ignored by mistake. */
export function refuseNearMisses(connection: Fields, options: Fields): void {
  for (const name of Object.keys(connection)) {
    if (CONNECTION_FIELDS.includes(name)) continue;
    const remedy = remedyFor(name, connection, options);
    if (remedy === undefined) continue;
    throw new TypeError(
      `connection.${name} is ${show(connection[name])}, but a connection has no such field: ` +
        `${remedy}. If the property is your own, pass a connection without it`,
    );
  }
}

function remedyFor(name: string, connection: Fields, options: Fields): string | undefined {
  const value = connection[name];
  if (CALL_OPTIONS.get(name)?.(value) === true)
    return options[name] === undefined ? "pass it in the options of the call" : undefined;
  if (LIMIT_OPTIONS.get(name)?.(value) === true)
    return isMissedByLimits(name, connection) ? "move it into a limit" : undefined;
  const meant = fieldLike(name);
  if (meant === undefined || (options[meant] ?? connection[meant]) !== undefined) return undefined;
  return fitsField(meant, name, value) ? `rename it to ${meant}` : undefined;
}

/** Whether no limit of a connection has this field. */
function isMissedByLimits(name: string, { rateLimit, rateLimits }: Fields): boolean {
  const limits = [rateLimit ?? rateLimits].flat().filter(isObject) as Fields[];
  // Many accounts have a time zone, which only a calendar quota could use.
  if (name === "timeZone" && limits.every(({ per }) => per === undefined)) return false;
  const parts = limits.flatMap((limit) => [limit, limit["headroom"], limit["follow"]]);
  return (parts.filter(isObject) as Fields[]).every((part) => part[name] === undefined);
}

function fitsField(field: string, name: string, value: unknown): boolean {
  // The scopes of OAuth are strings.
  if (field === "scopes") return [value].flat().some(isObject);
  if (SYNONYMS.has(bareName(name))) return isNumber(value);
  return value !== undefined && value !== null;
}

/** Emits the warning `TURNSTILE_UNKNOWN_PROPERTY` once for `scopes` that are only texts. */
export function warnOfForeignScopes(): void {
  if (!hasWarnedOfScopes) warn("scopes", ', because it has strings: a scope is { name: "…" }');
  hasWarnedOfScopes = true;
}

/** A reading's fields, each with the beginnings of the names that people and platforms use. */
const READING_FIELDS = Object.entries({
  limit: /^(lim|max)/i,
  remaining: /^(rem|left|currentlyAvailable)/i,
  resetSeconds: /^reset/i,
  refillPerSecond: /^(refill|restore)/i,
  dimension: /^dim/i,
});
const warnedOfFields = new Set<string>();

/** Emits the same warning once for each field that a reading has only by another name. */
export function warnOfMisnamedFigures(reading: Fields): void {
  for (const [field, similar] of READING_FIELDS) {
    if (field in reading || warnedOfFields.has(field)) continue;
    const name = Object.keys(reading).find((it) => similar.test(it));
    if (name === undefined) continue;
    warnedOfFields.add(field);
    warn(name, `: did you mean ${field}?`, "a reading");
  }
}

function fieldLike(name: string): string | undefined {
  if (resembled.has(name)) return resembled.get(name);
  const bare = bareName(name);
  const isNiceness = SYNONYMS.has(bare) || isWithin(2, bare, NICENESS);
  const field = isNiceness ? NICENESS : SCOPING.find((it) => isWithin(1, bare, it.toLowerCase()));
  if (resembled.size < MAX_RESEMBLED) resembled.set(name, field);
  return field;
}

function bareName(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, "");
}

function warn(name: string, rest: string, owner = "a connection"): void {
  const message = `the property ${JSON.stringify(name)} of ${owner} is ignored${rest}`;
  process.emitWarning(message, { type: "TurnstileWarning", code: "TURNSTILE_UNKNOWN_PROPERTY" });
}

/** Whether so many letters that are added, removed or replaced turn one text into the other. */
function isWithin(edits: number, one: string, other: string): boolean {
  if (edits < 0 || Math.abs(one.length - other.length) > edits) return false;
  if (one === "" || other === "") return true;
  const [rest, otherRest] = [one.slice(1), other.slice(1)];
  if (one.startsWith(other.charAt(0))) return isWithin(edits, rest, otherRest);
  return (
    isWithin(edits - 1, rest, otherRest) ||
    isWithin(edits - 1, one, otherRest) ||
    isWithin(edits - 1, rest, other)
  );
}
