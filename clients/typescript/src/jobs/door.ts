/**
 * The door of a worker, at which a job can *make way* before its code begins.
 *
 * A worker runs one job in each of its slots, so the jobs of one backlog could fill them all while
 * they wait for a limit. A job that names its connection therefore asks for its turn first:
 *
 * | its turn | its lane is below its share | its lane has its share |
 * |---|---|---|
 * | now | begins | stays at the door, in its slot |
 * | within its patience | begins | makes way |
 * | later | makes way, unless it is first in line | makes way |
 *
 * To make way is to return to the job system with a ticket. The share of a lane that is held up is
 * half of the slots that other jobs leave. Any other lane may take every slot.
 *
 * Promises: the door does nothing to a job whose code has begun.
 * Must not: depend on a job framework.
 */
import type { ParsedRequest } from "../arguments/request.js";
import { clock } from "../base/clock.js";
import { hasWarned, warnOnce } from "../base/process_warning.js";
import type { AnyConnection } from "../connection.js";
import { keyOf, type Absence } from "./handover.js";
import type { Job } from "./job.js";
import { Lane, laneIdOf, type Member } from "./lane.js";
import { askTurn, leaveLine, type Look, type Turn } from "./turn.js";

/** A job that is not first in line begins at most this long before its turn. */
const DEFAULT_PATIENCE_SECONDS = 2;

/** A shorter absence is not worth another delivery. */
const SHORTEST_ABSENCE_SECONDS = 0.25;
/** A job whose turn is further away returns halfway, because a limit may rise or a pause may end. */
const TRUSTED_ESTIMATE_SECONDS = 35;
const LONGEST_ABSENCE_SECONDS = 900;
/** How often a job at the door checks what no other job wakes it for. */
const CHECK_MS = 100;
/** Empty lanes are forgotten whenever the number of lanes has doubled, from this number on. */
const MIN_LANES_TO_SWEEP = 64;

const FULL_WORKER = "TURNSTILE_FULL_WORKER";
const FULL_WORKER_MS = 2000;

export interface DoorOptions {
  /** The number of jobs that the worker runs concurrently. */
  readonly slots: () => number;
  /** A further bound on the share of a lane. */
  readonly maxShare?: number | undefined;
}

/** How a job can make way. */
export interface Way {
  readonly connection: AnyConnection;
  /** The user's own patience, which also applies to a job that is first in line. */
  readonly patienceSeconds: number | undefined;
  /** How long the job may stay at the door, if its time limit runs meanwhile. */
  readonly maxStayMs?: number;
  /** Is called when the job begins to stay. Returns a function to call at the end. */
  readonly onStay?: () => () => void;
}

/** A job that cannot make way. */
export interface NoWay {
  /** What the user could change. Not set if the job is meant to wait in its slot. */
  readonly remedy?: string | undefined;
}

export type Outcome<T> = { readonly value: T } | { readonly absence: Absence };

export class Door {
  readonly #options: DoorOptions;
  readonly #lanes = new Map<string, Lane>();
  #lanesToSweep = MIN_LANES_TO_SWEEP;
  #begun = 0;
  /** The begun jobs that have a waiting call, each with the number of such calls. */
  readonly #waiting = new Map<Job, number>();
  #fullTimer: NodeJS.Timeout | undefined;
  /** The client of the latest call. Only a job's code knows its client, so at first there is none. */
  #look: Look | undefined;

  constructor(options: DoorOptions) {
    this.#options = options;
  }

  /** Runs the job's code unless the job makes way. Rejects with the error of that code. */
  async run<T>(job: Job, way: Way | NoWay, code: () => Promise<T>): Promise<Outcome<T>> {
    if (!("connection" in way)) {
      this.#begun += 1;
      return await this.#runCode(job, way.remedy, code);
    }
    const request = job.requestOf(way.connection);
    const lane = this.#laneOf(request);
    const member: Member = { niceness: request.niceness };
    const seconds = await this.#enter(job, way, request, lane, member);
    if (seconds !== undefined) return { absence: { seconds, handover: job.handover } };
    const key = keyOf(request);
    job.waitListeners.push((call) => (keyOf(call) === key ? lane.beginWait(call) : undefined));
    try {
      return await this.#runCode(job, undefined, code);
    } finally {
      lane.begun.delete(member);
      lane.wakeFirst();
    }
  }

  /** Counts the job as begun, or else returns for how many seconds it makes way. */
  async #enter(
    job: Job,
    way: Way,
    request: ParsedRequest,
    lane: Lane,
    member: Member,
  ): Promise<number | undefined> {
    const hasReturned = job.turnTicket !== undefined;
    const { patienceSeconds = DEFAULT_PATIENCE_SECONDS } = way;
    const mayBeFirst = !hasReturned && way.patienceSeconds === undefined;
    const leavesAt = clock.now() + (way.maxStayMs ?? Infinity);
    let turn: Turn | undefined;
    let endStay: (() => void) | undefined;
    lane.line.add(member);
    try {
      // A deferred call has a ticket of its own, and that has set the time of this run.
      while (!job.resumesCall && job.cancellation?.aborted !== true) {
        // Only the first job at the door looks again. It wakes the next one when it leaves.
        const mayChange = turn === undefined || turn.seconds > 0 || lane.hasWaitingCall;
        if (turn === undefined || (mayChange && !lane.hasJobBefore(member))) {
          turn = await askTurn(this.#look, request, job.turnTicket);
          job.turnTicket = turn.ticket;
        }
        const { seconds } = turn;
        if (seconds > 0) lane.holdUp();
        const isBelowShare = this.#isBelowShare(lane, member);
        const isEarly = seconds > patienceSeconds;
        const mayBegin = isBelowShare && (!isEarly || (mayBeFirst && this.#isFirst(lane, member)));
        if (mayBegin && !lane.hasJobBefore(member)) break;
        // A job that has come back for its turn would be passed if it left again.
        const isDue = !isEarly && seconds <= (hasReturned ? SHORTEST_ABSENCE_SECONDS : 0);
        if (!mayBegin && (!isDue || clock.now() >= leavesAt)) {
          lane.noteAbsence(member, seconds);
          return absenceSeconds(seconds, patienceSeconds);
        }
        endStay ??= way.onStay?.();
        await sleep(member);
      }
      if (turn?.hasLeftLine === false) this.#leaveLine(job, request, turn);
      job.turnTicket = undefined;
      lane.begun.add(member);
      this.#begun += 1;
      return undefined;
    } finally {
      endStay?.();
      lane.line.delete(member);
      lane.wakeFirst();
    }
  }

  /** Without a client, the owner learns that the job has begun at the job's first call. */
  #leaveLine(job: Job, request: ParsedRequest, { ticket }: Turn): void {
    if (this.#look !== undefined) {
      leaveLine(this.#look, request, ticket);
      return;
    }
    let hasLeft = false;
    job.waitListeners.push((_call, look) => {
      if (!hasLeft) leaveLine(look, request, ticket);
      hasLeft = true;
      return undefined;
    });
  }

  /** Less urgent jobs of the lane count as others, so they never keep an urgent job out. */
  #isBelowShare(lane: Lane, member: Member): boolean {
    if (!lane.isHeldUp) return true;
    const own = lane.begunUpTo(member);
    const left = this.#options.slots() - (this.#begun - own);
    return own === 0 || own < Math.min(left / 2, this.#options.maxShare ?? Infinity);
  }

  /**
   * Whether a new job may wait for a late turn in its slot, where no less urgent call can take that
   * turn. Unless the job is more urgent than others of its lane, half of the slots must be free.
   */
  #isFirst(lane: Lane, member: Member): boolean {
    const { awayNiceness } = lane;
    if (awayNiceness !== undefined) return member.niceness < awayNiceness;
    return lane.begunUpTo(member) < lane.begun.size || this.#begun < this.#options.slots() / 2;
  }

  async #runCode<T>(
    job: Job,
    remedy: string | undefined,
    code: () => Promise<T>,
  ): Promise<Outcome<T>> {
    job.waitListeners.push((_call, look) => {
      this.#look = look;
      return remedy === undefined ? undefined : this.#watchForFullWorker(job, remedy);
    });
    try {
      return { value: await job.run(code) };
    } catch (error) {
      const absence = job.absenceAfter(error);
      if (absence === undefined) throw error;
      return { absence };
    } finally {
      this.#begun -= 1;
    }
  }

  /** Warns if waiting jobs have had every slot at two moments. Returns the end of the wait. */
  #watchForFullWorker(job: Job, remedy: string): () => void {
    const waiting = this.#waiting;
    const isFull = () => waiting.size >= this.#options.slots();
    waiting.set(job, (waiting.get(job) ?? 0) + 1);
    if (this.#fullTimer === undefined && isFull() && !hasWarned(FULL_WORKER)) {
      const check = () => {
        this.#fullTimer = undefined;
        if (!isFull()) return;
        warnOnce(
          FULL_WORKER,
          `jobs that wait for a limit have all ${waiting.size} slots of a worker, such as ` +
            `${job.label}. To let other jobs pass, ${remedy}`,
        );
      };
      this.#fullTimer = clock.setTimeout(check, FULL_WORKER_MS).unref();
    }
    return () => {
      const count = (waiting.get(job) ?? 1) - 1;
      if (count === 0) waiting.delete(job);
      else waiting.set(job, count);
    };
  }

  #laneOf(request: ParsedRequest): Lane {
    if (this.#lanes.size >= this.#lanesToSweep) {
      for (const [id, lane] of this.#lanes) if (lane.isOver) this.#lanes.delete(id);
      this.#lanesToSweep = Math.max(2 * this.#lanes.size, MIN_LANES_TO_SWEEP);
    }
    const id = laneIdOf(request);
    const known = this.#lanes.get(id);
    if (known !== undefined && !known.isOver) return known;
    const lane = new Lane();
    this.#lanes.set(id, lane);
    return lane;
  }
}

function absenceSeconds(turnSeconds: number, patienceSeconds: number): number {
  if (turnSeconds <= patienceSeconds) return Math.max(turnSeconds, SHORTEST_ABSENCE_SECONDS);
  // Jobs that have left together would otherwise return together, and hold up other jobs.
  const jitter = 1 - Math.random() / 4;
  const halfway = Math.min(
    Math.max(turnSeconds / 2, TRUSTED_ESTIMATE_SECONDS),
    LONGEST_ABSENCE_SECONDS,
  );
  return Math.min(turnSeconds - patienceSeconds / 2, halfway * jitter);
}

async function sleep(member: Member): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  member.wake = resolve.bind(undefined, undefined);
  const timer = clock.setTimeout(member.wake, CHECK_MS);
  await promise;
  clock.clearTimeout(timer);
}
