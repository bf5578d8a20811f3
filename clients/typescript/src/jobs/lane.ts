/** The jobs of one worker that name the same connection, scopes and tenant. */
import { allLimits, type ParsedRequest } from "../arguments/request.js";
import { clock } from "../base/clock.js";
import { secondsOf } from "../base/duration.js";

/** How long a lane counts as held up after it was created, or after its limit had no room. */
const HELD_UP_MS = 1000;
/** A call that has waited for less may only have been slow to reach its node. */
const LATENCY_MS = 50;
/** A job that is away for longer has looked again meanwhile, or no longer exists. */
const MAX_AWAY_MS = 3_600_000;

/** A job that is at the door, or has begun. */
export interface Member {
  readonly niceness: number;
  /** Ends the job's sleep at the door. */
  wake?: () => void;
}

export class Lane {
  /** The jobs at the door, in order of arrival. */
  readonly line = new Set<Member>();
  readonly begun = new Set<Member>();
  /** The calls that wait, oldest first. */
  readonly #waits = new Set<{ readonly since: number }>();
  /** The jobs of a new backlog would otherwise all begin before the first one has to wait. */
  #heldUpUntil = clock.now() + HELD_UP_MS;
  /** The most urgent of the jobs that have made way, and when the last such job has its turn. */
  #away = { niceness: 0, until: 0 };

  /** Whether a further job is likely to wait in its slot. */
  get isHeldUp(): boolean {
    return clock.now() < this.#heldUpUntil;
  }

  get hasWaitingCall(): boolean {
    const [oldest] = this.#waits;
    return oldest !== undefined && clock.now() - oldest.since >= LATENCY_MS;
  }

  /** Whether nothing is left to remember. */
  get isOver(): boolean {
    const isEmpty = this.line.size + this.begun.size === 0;
    return isEmpty && !this.isHeldUp && this.awayNiceness === undefined;
  }

  /** The lowest niceness of the jobs that have made way here, and still wait for their turn. */
  get awayNiceness(): number | undefined {
    return clock.now() < this.#away.until ? this.#away.niceness : undefined;
  }

  noteAbsence({ niceness }: Member, turnSeconds: number): void {
    const lowest = this.awayNiceness ?? Infinity;
    if (niceness > lowest) return;
    const until = clock.now() + Math.min(turnSeconds * 1000, MAX_AWAY_MS);
    const previous = niceness === lowest ? this.#away.until : 0;
    this.#away = { niceness, until: Math.max(until, previous) };
  }

  holdUp(ms = HELD_UP_MS): void {
    this.#heldUpUntil = Math.max(this.#heldUpUntil, clock.now() + ms);
  }

  /** Returns a function to call when the wait ends. */
  beginWait(call: ParsedRequest): () => void {
    const wait = { since: clock.now() };
    this.#waits.add(wait);
    return () => {
      this.#waits.delete(wait);
      // A window that has opened has room for a while. Jobs that began then without bound would all
      // be between two calls when it is full again. That happens within one window, if at all.
      const waitedMs = clock.now() - wait.since;
      if (waitedMs >= HELD_UP_MS) this.holdUp(Math.min(2 * waitedMs, longestWindowMs(call)));
    };
  }

  /** Whether a job that is at least as urgent has been at the door for longer. */
  hasJobBefore(member: Member): boolean {
    for (const other of this.line) {
      if (other === member) break;
      if (other.niceness <= member.niceness) return true;
    }
    return false;
  }

  /** The number of begun jobs that are at least as urgent. */
  begunUpTo({ niceness }: Member): number {
    return this.begun.values().reduce((count, it) => count + Number(it.niceness <= niceness), 0);
  }

  wakeFirst(): void {
    const [first] = this.line;
    first?.wake?.();
  }
}

function longestWindowMs(request: ParsedRequest): number {
  const windows = allLimits(request).filter(({ concurrency }) => concurrency === undefined);
  return Math.max(0, ...windows.map(({ windowNanos }) => secondsOf(windowNanos) * 1000));
}

export function laneIdOf({ platform, connection, scoping }: ParsedRequest): string {
  const scopes = scoping?.scopes.map(({ name }) => name);
  return JSON.stringify([platform, connection, scoping?.tenant?.key, scopes]);
}
