/**
 * The wait of one call of a job, which may take several requests.
 *
 * ```text
 * ask ──► grant ──► on offer ──► seat ──► call
 *  ▲        │          │ taken     │ none in time: the slot is given back
 *  └────────┴──────────┴───────────┘
 * ```
 *
 * Promises: each further request has the place of the first. A call with a bound of its own waits
 * for its worker during at most half of that.
 * Must not: record a deferral, or know a framework.
 */
import { randomUUID } from "node:crypto";

import { clock } from "../clock.js";
import { nanosOf, secondsOf } from "../duration.js";
import { DeferredError, UnavailableError } from "../errors.js";
import type { Permit } from "../permit.js";
import { allLimits, type ParsedRequest } from "../request.js";
import { SessionPermit } from "../session/session_permit.js";
import { Alarm } from "./alarm.js";
import { blockingLimits } from "./blocker.js";
import { costOf, type Member } from "./lane.js";
import type { Sender, WaitingRoom } from "./waiting_room.js";

/** A shorter wait is only the round trip to a node. */
export const ROUND_TRIP_MS = 50;
/** An unused grant is kept for this part of its window, which is what the limit can lose by it. */
const KEPT_PART = 1 / 40;
const MAX_KEPT_MS = 2500;
/** A node lets a holder wait that is this much too early. */
export const TOLERANCE_SECONDS = 0.2;

/** The reason for which a request is cancelled and sent again. */
const RECONSIDER = new Error("the job asks again");

/** The permission of an activity to make its first call. */
export interface Seat {
  /** Takes it if it is free. Returns whether the job has it. */
  tryTake(): boolean;
  /** Takes it even if it is not free. */
  force(): void;
  /** Calls `onTaken` when the job has it. The result cancels that. */
  request(onTaken: () => void): () => void;
  /** Whether a job before this one has given up a grant for want of a seat, and still waits. */
  readonly isScarce: boolean;
  /** Notes that this job has done so. */
  missGrant(): void;
}

/** What a wait needs of its job. */
export interface WaitOptions {
  readonly room: WaitingRoom;
  readonly member: Member;
  readonly sender: Sender;
  readonly seat: Seat | undefined;
  /** How long a request that is sent now may wait. Not set for a call with a bound of its own. */
  readonly patience: (() => number | undefined) | undefined;
  /** Whether the job must not begin now, even if there is room. */
  readonly holdsBack: () => boolean;
  /** Whether the call ranks as a later call. It then first asks for the ticket that this needs. */
  readonly passesBacklog: boolean;
  /** Whether later calls queue like first calls. */
  readonly isPlain: boolean;
  /** Whether the job has a call that is neither granted nor deferred yet. */
  readonly hasOpenCall: () => boolean;
  /** The number of calls that the job has made. */
  readonly calls: () => number;
}

export class Wait {
  /** The patience of the last request, if the job has set it. */
  patience: number | undefined;
  /** Whether a node has deferred the last request. */
  isDeferred = false;
  #isHeldBack = false;
  readonly #request: ParsedRequest;
  readonly #options: WaitOptions;
  readonly #beganAt = clock.now();
  /** When the call goes on whatever other jobs do, by `clock.now`. */
  readonly #forceAt: number;
  #ticket: string | undefined;
  /** The end of its patience, which does not begin anew with a further request. */
  #staysUntil = Infinity;
  #requests = 0;
  #current: AbortController | undefined;

  constructor(request: ParsedRequest, options: WaitOptions) {
    this.#request = request;
    this.#options = options;
    this.#ticket = request.ticket;
    const bounds = [request.timeoutNanos, request.maxWaitNanos, request.deferAfterNanos];
    const seconds = bounds.map((nanos) => (nanos === undefined ? Infinity : secondsOf(nanos)));
    this.#forceAt = this.#beganAt + (Math.min(...seconds) * 1000) / 2;
  }

  /** Sends the request again, because the job's patience has changed. */
  reconsider(): void {
    this.#current?.abort(RECONSIDER);
  }

  /** Waits for a slot, and calls `start` with its permit. */
  async run<T>(start: (permit: Permit) => T): Promise<Awaited<T>> {
    const { member, sender } = this.#options;
    const begin = (permit: Permit) => {
      if (permit instanceof SessionPermit) {
        if (!this.#options.isPlain) member.ticket ??= permit.grant.ticket;
        if (this.#requests !== 1) permit.waitedNanos = nanosOf(this.seconds);
      }
      return start(permit);
    };
    for (;;) {
      this.#request.signal?.throwIfAborted();
      const mayTake = member.hasBegun && this.#mayShare;
      const taken = mayTake ? member.lane.take(member, this.#request, sender.client) : undefined;
      if (taken !== undefined) return await begin(taken);
      const answer = await this.#ask(begin);
      if (answer === undefined) continue;
      if ("started" in answer) return answer.started;
      const { permit } = answer;
      if (permit instanceof SessionPermit) this.#ticket ??= permit.grant.ticket;
      const outcome = await this.#keep(permit);
      if (outcome === "taken") continue;
      const isUsable = permit.startWithinSeconds > 0 && this.#request.signal?.aborted !== true;
      if (outcome === "seated" && isUsable) return await begin(permit);
      // The slot counts as used if no node hears of this.
      const givenBack = permit.giveBack().catch(() => undefined);
      // It queues for its seat meanwhile, or a less urgent job could get that.
      if (outcome === "no seat") await this.#awaitSeat();
      await givenBack;
    }
  }

  /** The time since the call began to wait. */
  get seconds(): number {
    return (clock.now() - this.#beganAt) / 1000;
  }

  get #needsTicket(): boolean {
    return this.#options.passesBacklog && this.#requests === 0 && !this.#options.member.ticket;
  }

  get #secondsToStay(): number {
    return Math.max(this.#staysUntil - clock.now(), 0) / 1000;
  }

  /** A node remembers the grant of a chosen id, so no other call may use that. */
  get #mayShare(): boolean {
    return !this.#request.hasCallerId;
  }

  /** Sends one request. Returns `undefined` if another one must follow. */
  async #ask<T>(
    begin: (permit: Permit) => T,
  ): Promise<{ started: Awaited<T> } | { permit: Permit } | undefined> {
    const { member, sender } = this.#options;
    const [needsTicket, request, sentAt] = [this.#needsTicket, this.#next(), clock.now()];
    const answer: { permit?: Permit; hasStarted?: true } = {};
    const recall = this.reconsider.bind(this);
    const taker = { member, cost: costOf(request), client: sender.client, recall };
    const isTaker = request.jobCall === "later" && this.#current !== undefined && this.#mayShare;
    if (isTaker) member.lane.takers.add(taker);
    const onAnswer = () => {
      this.#current = undefined;
      member.lane.takers.delete(taker);
    };
    try {
      const started = await sender.send(request, (permit) => {
        onAnswer();
        if (!this.#goesOnAtOnce(permit, clock.now() - sentAt)) {
          answer.permit = permit;
          return undefined;
        }
        answer.hasStarted = true;
        return begin(permit);
      });
      const { permit } = answer;
      return permit === undefined ? { started: started as Awaited<T> } : { permit };
    } catch (error) {
      onAnswer();
      if (answer.hasStarted) throw error;
      if (error === RECONSIDER) return undefined;
      if (needsTicket && (error instanceof DeferredError || error instanceof UnavailableError)) {
        if (error instanceof DeferredError) member.ticket ??= error.ticket;
        this.#staysUntil = Infinity;
        return undefined;
      }
      if (!(error instanceof DeferredError) || !(await this.#asksAgain(error))) throw error;
      this.#ticket = error.ticket;
      return undefined;
    }
  }

  #next(): ParsedRequest {
    const { room, member, patience, holdsBack } = this.#options;
    const first = this.#request;
    this.isDeferred = false;
    const isLater = member.ticket !== undefined;
    this.#isHeldBack = patience !== undefined && holdsBack();
    const seconds = this.#isHeldBack || this.#needsTicket ? 0 : patience?.();
    this.patience = seconds && Math.min(seconds, this.#secondsToStay);
    this.#staysUntil = clock.now() + (this.patience ?? Infinity) * 1000;
    if (this.patience !== 0) room.stay(member);
    const waited = this.#requests++ === 0 ? 0n : nanosOf(this.seconds);
    const left = (nanos: bigint | undefined) => nanos && (nanos > waited ? nanos - waited : 1n);
    // Without a ticket, the next request loses the place of this one. Only an endless wait is
    // worse.
    const mayRepeat = patience !== undefined && (isLater || this.patience === undefined);
    this.#current = mayRepeat ? new AbortController() : undefined;
    const signals = [first.signal, this.#current?.signal].filter((it) => it !== undefined);
    return {
      ...first,
      requestId: this.#requests === 1 || first.hasCallerId ? first.requestId : randomUUID(),
      jobCall: this.#isHeldBack ? "look" : isLater ? "later" : "first",
      ticket: member.ticket ?? this.#ticket,
      signal: signals.length === 1 ? signals[0] : AbortSignal.any(signals),
      timeoutNanos: left(first.timeoutNanos),
      maxWaitNanos: left(first.maxWaitNanos),
      deferAfterNanos:
        this.patience === undefined ? left(first.deferAfterNanos) : nanosOf(this.patience),
    };
  }

  #goesOnAtOnce(permit: Permit, waitedMs: number): boolean {
    const { member, seat } = this.#options;
    if (clock.now() >= this.#forceAt) {
      seat?.force();
      return true;
    }
    // A grant that comes at once shows that the limit has room to spare.
    const mayYield = waitedMs >= ROUND_TRIP_MS && member.lane.begun > Number(member.hasBegun);
    if ((mayYield && this.#isShareable(permit)) || this.#isTooLate()) return false;
    return seat?.tryTake() ?? true;
  }

  /** A former node grants a request that only looks, and the job can't be held back then. */
  #isTooLate(): boolean {
    const { patience, holdsBack } = this.#options;
    return !this.#isHeldBack && patience !== undefined && holdsBack();
  }

  /** An unused place is lost time, and places bound the number of begun jobs by themselves. */
  #isShareable(permit: Permit): boolean {
    return this.#mayShare && permit instanceof SessionPermit && permit.hold === undefined;
  }

  /** Keeps a grant while older jobs may take it, and until the job has a seat. */
  async #keep(permit: Permit): Promise<"seated" | "taken" | "no seat" | "unwanted"> {
    const { member, seat, sender } = this.#options;
    if (this.#isTooLate()) return "unwanted";
    const until = Math.min(clock.now() + this.#keptMs(permit), this.#forceAt);
    const alarm = new Alarm(this.#request.signal);
    const [cost, onChange] = [costOf(this.#request), alarm.ring];
    const offer = this.#isShareable(permit)
      ? member.lane.offer({ member, permit, cost, client: sender.client, until, onChange })
      : undefined;
    let cancelRequest: (() => void) | undefined;
    try {
      for (;;) {
        if (offer?.state === "taken") return "taken";
        if (this.#request.signal?.aborted === true) return "unwanted";
        const isOver = clock.now() >= until;
        if (clock.now() >= this.#forceAt) seat?.force();
        if (isOver || offer?.state !== "kept") {
          if (seat === undefined || seat.tryTake()) return "seated";
          if (isOver || seat.isScarce) return "no seat";
          cancelRequest ??= seat.request(alarm.ring);
        }
        await alarm.wait(until);
      }
    } finally {
      cancelRequest?.();
      if (offer !== undefined) member.lane.withdraw(offer);
    }
  }

  #keptMs(permit: Permit): number {
    const windows = allLimits(this.#request).filter((limit) => limit.concurrency === undefined);
    const shortestMs = Math.min(...windows.map((limit) => secondsOf(limit.windowNanos) * 1000));
    const partMs = permit.hold === undefined ? shortestMs * KEPT_PART : 0;
    const freshMs = (permit.startWithinSeconds * 1000) / 2;
    return Math.min(Math.max(partMs, ROUND_TRIP_MS), MAX_KEPT_MS, freshMs);
  }

  /** Waits without a grant, but no longer than the job may. */
  async #awaitSeat(): Promise<void> {
    const { seat, patience } = this.#options;
    if (seat === undefined) return;
    const alarm = new Alarm(this.#request.signal);
    const cancelRequest = seat.request(alarm.ring);
    this.#options.room.stay(this.#options.member);
    const until = clock.now() + (patience?.() ?? Infinity) * 1000 + ROUND_TRIP_MS;
    if (!seat.tryTake()) {
      seat.missGrant();
      await alarm.wait(Math.min(until, this.#forceAt));
    }
    cancelRequest();
  }

  /** Whether the call may wait after all, because of what has become known since it was sent. */
  async #asksAgain(deferral: DeferredError): Promise<boolean> {
    const { member, patience, hasOpenCall, calls } = this.#options;
    if (patience === undefined) return false;
    this.isDeferred = true;
    member.isSerial ||= blockingLimits.get(deferral)?.maxConcurrent === 1;
    // A deferral needs no commit, so it overtakes the grant of a parallel call that begins the job.
    const alarm = new Alarm(this.#request.signal);
    while (calls() === 0 && hasOpenCall() && alarm.signal?.aborted !== true)
      await alarm.wait(clock.now() + ROUND_TRIP_MS);
    if (calls() === 0 && (this.#isHeldBack || !member.isSerial)) return false;
    this.#staysUntil = Infinity;
    const needed = Math.max(this.patience ?? Infinity, deferral.retryAfterSeconds + this.seconds);
    return (patience() ?? Infinity) > needed;
  }
}
