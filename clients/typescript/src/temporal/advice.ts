/** The warnings that name an option which the user could change. Each is emitted once. */
import { clock } from "../base/clock.js";
import { CauseKind, type Cause } from "../gen/turnstile/v1/throttle_pb.js";
import type { CauseWatcher } from "../tracing/causes.js";
import { hasWarned, warnOnce } from "../base/process_warning.js";
import { DEFAULT_NICENESS } from "./niceness.js";

const RESERVE = "TURNSTILE_UNUSED_RESERVE";
const EXPLAIN_INTERVAL_MS = 1000;

/**
 * Warns if an activity without a priority waits for a limit whose reserve excludes the activity.
 */
export class ReserveWatcher implements CauseWatcher {
  #dueAt = 0;

  isDue(): boolean {
    if (hasWarned(RESERVE) || clock.now() < this.#dueAt) return false;
    this.#dueAt = clock.now() + EXPLAIN_INTERVAL_MS;
    return true;
  }

  explain({ kind, limit }: Cause): void {
    if (kind !== CauseKind.RESERVE && kind !== CauseKind.PACE) return;
    const { reserve = 0, upToNiceness = 0 } = limit?.headroom ?? {};
    if (reserve === 0 || upToNiceness >= DEFAULT_NICENESS) return;
    warnOnce(
      RESERVE,
      `an activity without a priority has niceness ${DEFAULT_NICENESS}, so it waits beside the ` +
        `reserve of its limit. Set the option defaultNiceness of withTurnstile to ` +
        `${upToNiceness} if such activities are urgent, or to ${DEFAULT_NICENESS} if they are not`,
    );
  }
}
