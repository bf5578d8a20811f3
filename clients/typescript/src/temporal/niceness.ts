/** The relation of niceness and Temporal's priority. Workflows and activities both use it. */

/** The field of a workflow's memo that holds its niceness. */
export const NICENESS_MEMO = "niceness";
/** The header that carries the niceness from a workflow to its activities. */
export const NICENESS_HEADER = "turnstile-niceness";

export const MAX_NICENESS = 0xffff_ffff;
/** A server has the priority keys 1 to 5, unless it is configured otherwise. */
const MAX_PRIORITY_KEY = 5;
/** Temporal gives work without a priority the key 3. */
export const DEFAULT_NICENESS = 2;

export function isNiceness(value: unknown): value is number {
  return (
    typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= MAX_NICENESS
  );
}

export function priorityKeyOf(niceness: number): number {
  return Math.min(niceness + 1, MAX_PRIORITY_KEY);
}

/** The key 0 means that no priority is set. */
export function nicenessOfPriority(priorityKey: number | undefined): number | undefined {
  return priorityKey === undefined || priorityKey < 1 ? undefined : priorityKey - 1;
}
