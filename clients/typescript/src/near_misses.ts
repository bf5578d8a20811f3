/**
 * Finds properties of a connection that are probably typing errors. They cannot be refused, because
 * programs pass their own objects, which have other properties too.
 */

/** A missing name of another field is an error anyway. Without this one, a call goes first. */
const NICENESS = "niceness";

/** Names for a priority that are not typing errors. */
const SYNONYMS = new Set(["nice", "priority"]);

/** Each name is judged once. The bound is for programs whose names are data. */
const seen = new Set(["platform", "connection", "rateLimit", "rateLimits", NICENESS]);
const MAX_SEEN = 1000;

/** Emits the warning `TURNSTILE_UNKNOWN_PROPERTY`, once for each name that resembles `niceness`. */
export function warnOfNearMisses(connection: Record<string, unknown>): void {
  for (const name of Object.keys(connection)) {
    if (seen.has(name) || seen.size >= MAX_SEEN) continue;
    seen.add(name);
    const bare = name.toLowerCase().replace(/[-_]/g, "");
    if (!SYNONYMS.has(bare) && !isWithin(2, bare, NICENESS)) continue;
    const message =
      `the property ${JSON.stringify(name)} of a connection is ignored, so its calls have ` +
      `niceness 0 and go first: did you mean ${NICENESS}?`;
    process.emitWarning(message, { type: "TurnstileWarning", code: "TURNSTILE_UNKNOWN_PROPERTY" });
  }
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
