import { ChurnMap, ChurnSet } from "../base/churn.js";
import { clock } from "../base/clock.js";
import { detached } from "../base/context.js";
import { ageAt } from "./grant.js";
import type { StartedCall } from "./session_codec.js";
import type { SessionPermit } from "./session_permit.js";

/** Number of starts in one message. Nodes accept messages of up to 64 KB. */
const MAX_CALLS = 200;

/** The duration of a call that may still be on its way. The node counts its whole guard. */
const UNBOUNDED_NANOS = 60_000_000_000n;

/** A running call without a reported start. */
interface Unreported {
  /** Age of its grant at the start. */
  readonly age: bigint;
  /** Set if the node waits for the report. The timer sends it unless the call ends before. */
  readonly timer: NodeJS.Timeout | undefined;
}

/**
 * Reports when the calls of one session have started. Their slots count against the limit from that
 * moment.
 *
 * The node requests an immediate report if other requests wait for the connection. Otherwise the
 * report is sent with the end of the call, or before the end of the session.
 *
 * The report also has the duration of the call, because a call that has returned has arrived at
 * its platform. Only the first report counts, so it waits for the call as long as the node allows.
 */
export class StartReports {
  readonly #send: (calls: readonly StartedCall[]) => void;
  /** The calls that have started in this turn of the event loop. */
  readonly #started = new ChurnSet<SessionPermit>();
  readonly #unreported = new ChurnMap<SessionPermit, Unreported>();

  constructor(send: (calls: readonly StartedCall[]) => void) {
    this.#send = send;
  }

  /** Whether a call is running whose duration can still shorten its guard. */
  get isTiming(): boolean {
    if (this.#started.size > 0) return true;
    for (const { timer } of this.#unreported.values()) {
      if (timer !== undefined) return true;
    }
    return false;
  }

  /**
   * Adds a call that starts now. The age of its grant is measured in the next turn of the event
   * loop, because the requests to the platform leave after the synchronous part of all calls.
   */
  add(permit: SessionPermit): void {
    this.#started.add(permit);
    if (this.#started.size > 1) return;
    detached(() =>
      clock.setImmediate(() => {
        this.#measureAges();
      }),
    );
  }

  /** Removes a call that has ended. Returns its report, or `undefined` if that was sent before. */
  end(permit: SessionPermit): StartedCall | undefined {
    if (permit.isStartReported) return undefined;
    const now = clock.nanos();
    const age = this.#remove(permit) ?? ageAt(permit.grant, now);
    const duration = durationOf(permit, now);
    // Without `start`, the duration counts from the grant, so a later age would count time twice.
    const isTimedFromGrant = duration !== undefined && permit.timedFrom === undefined;
    const { deliveryBound } = permit.grant;
    const isLate = isTimedFromGrant && age > deliveryBound;
    return { id: permit.id, age: isLate ? deliveryBound : age, duration };
  }

  /** Removes a call that goes on. Returns its report, if it has started and is not reported. */
  interrupt(permit: SessionPermit): StartedCall | undefined {
    const age = this.#started.delete(permit)
      ? ageAt(permit.grant, clock.nanos())
      : this.#remove(permit);
    return age === undefined ? undefined : running(permit, age);
  }

  /** Reports all running calls, because the session ends before them. */
  flush(): void {
    this.#measureAges();
    this.#report([...this.#unreported].map(([permit, { age }]) => running(permit, age)));
  }

  /** Drops all calls, because the session has ended. */
  clear(): void {
    this.#started.clear();
    for (const { timer } of this.#unreported.values()) clock.clearTimeout(timer);
    this.#unreported.clear();
  }

  #measureAges(): void {
    const now = clock.nanos();
    const calls: StartedCall[] = [];
    for (const permit of this.#started) {
      if (!permit.isHeld) continue;
      const { grant, timedFrom } = permit;
      const age = ageAt(grant, now);
      if (timedFrom !== undefined && grant.reportWithin !== undefined) {
        this.#reportLater(permit, age, timedFrom + grant.reportWithin - now);
      } else if (!grant.reportsStart) {
        this.#unreported.set(permit, { age, timer: undefined });
      } else {
        permit.isStartReported = true;
        calls.push({ id: permit.id, age });
      }
    }
    this.#started.clear();
    this.#report(calls);
  }

  #reportLater(permit: SessionPermit, age: bigint, afterNanos: bigint): void {
    const report = () => {
      this.#remove(permit);
      permit.isStartReported = true;
      this.#report([running(permit, age)]);
    };
    const timer = clock.setTimeout(report, Math.max(0, Number(afterNanos / 1_000_000n)));
    this.#unreported.set(permit, { age, timer });
  }

  /** Returns the age of the call's grant at the start, if it was measured. */
  #remove(permit: SessionPermit): bigint | undefined {
    const unreported = this.#unreported.get(permit);
    if (unreported === undefined) return undefined;
    this.#unreported.delete(permit);
    clock.clearTimeout(unreported.timer);
    return unreported.age;
  }

  #report(calls: readonly StartedCall[]): void {
    for (let first = 0; first < calls.length; first += MAX_CALLS) {
      this.#send(calls.slice(first, first + MAX_CALLS));
    }
  }
}

/** The report of a call that has not ended. */
function running({ id, timedFrom }: SessionPermit, age: bigint): StartedCall {
  return { id, age, duration: timedFrom === undefined ? undefined : UNBOUNDED_NANOS };
}

/** The duration of a call that ends at `now`, or `undefined` if the client has not seen its end. */
function durationOf(permit: SessionPermit, now: bigint): bigint | undefined {
  const { timedFrom, heldFrom, outcome, grant } = permit;
  const from = timedFrom ?? heldFrom;
  if (from === undefined || outcome === undefined) return undefined;
  if (grant.reportWithin === undefined) return undefined;
  const duration = now - from;
  return outcome === "returned" && duration < UNBOUNDED_NANOS ? duration : UNBOUNDED_NANOS;
}
