/**
 * The wait of one call of a job, which may take several requests.
 *
 * ```text
 * request ──► grant ──► offer to older jobs ──► take a seat ──► call
 *  ▲            │         │ taken                 │ none in time: the grant is given back
 *  └────────────┴─────────┴───────────────────────┘
 * ```
 *
 * Promises: a repeated request keeps the queue position of the first request, if a node has issued
 * a ticket. Offers and seats delay a call only during the first half of the caller's own time
 * limit.
 * Must not: record a deferral, or depend on a job framework.
 */
import { randomUUID } from "node:crypto";

import { clock } from "../base/clock.js";
import { nanosOf, secondsOf } from "../base/duration.js";
import { DeferredError, UnavailableError } from "../errors.js";
import type { Permit } from "../permit.js";
import { allLimits, type ParsedRequest } from "../arguments/request.js";
import { SessionPermit } from "../session/session_permit.js";
import { Alarm } from "./alarm.js";
import { blockingLimits } from "./blocker.js";
import { costOf, type LaneMember } from "./lane.js";
import type { Sender, WorkerLanes } from "./worker_lanes.js";

/** A wait below this time counts as network latency, not as queuing. */
export const ROUND_TRIP_MS = 50;
/** The fraction of a window for which a grant may stay unused, which bounds the lost throughput. */
const KEPT_WINDOW_FRACTION = 1 / 40;
const MAX_KEPT_MS = 2500;
/** A node lets a ticket holder wait even if the estimate exceeds the patience by this much. */
export const TOLERANCE_SECONDS = 0.2;

/** The abort reason of a request that is cancelled in order to be resent. */
const RESEND = new Error("the job asks again");

/** A semaphore permit of the worker, which an activity needs for its first call. */
export interface Seat {
  /** Takes a seat if one is free. Returns whether the job now has a seat. */
  tryTake(): boolean;
  /** Takes a seat even if none is free. */
  force(): void;
  /** Queues for a seat, and calls `onTaken` on success. Returns a function to cancel. */
  request(onTaken: () => void): () => void;
  /** Whether a job of the lane has given back a grant for lack of a seat, and still waits. */
  readonly isScarce: boolean;
  /** Records that the job has given back a grant for lack of a seat. */
  missGrant(): void;
}

/** The part of the job that a wait uses. */
export interface WaitOptions {
  readonly workerLanes: WorkerLanes;
  readonly member: LaneMember;
  readonly sender: Sender;
  readonly seat: Seat | undefined;
  /** How long a request sent now may wait. Not set if the caller has bounded the wait. */
  readonly patience: (() => number | undefined) | undefined;
  /** Whether the call must be deferred even if the limit has capacity. */
  readonly forcesDeferral: () => boolean;
  /** Whether a first call ranks as a later call. An extra request fetches the necessary ticket. */
  readonly overtakesBacklog: boolean;
  /** Whether later calls queue by arrival, instead of going ahead of other jobs' first calls. */
  readonly keepsArrivalOrder: boolean;
  /** Whether the job has a call that is neither granted nor deferred yet. */
  readonly hasOpenCall: () => boolean;
  /** The number of calls that the job has made. */
  readonly calls: () => number;
}

export class Wait {
  /** The patience that the job gave the last request, in seconds. */
  patience: number | undefined;
  /** Whether a node has deferred the last request. */
  isDeferred = false;
  #isDeferralForced = false;
  readonly #request: ParsedRequest;
  readonly #options: WaitOptions;
  readonly #beganAt = clock.now();
  /** From this time on, the call uses a grant without making an offer or waiting for a seat. */
  readonly #forceAt: number;
  #ticket: string | undefined;
  /** When the call's patience ends. Resending the request does not extend the deadline. */
  #patienceEndsAt = Infinity;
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

  /**
   * Cancels and resends the request, because the patience has changed or an offer is available.
   * Does nothing for a first call with finite patience, or if the caller has bounded the wait.
   */
  resend(): void {
    this.#current?.abort(RESEND);
  }

  /** Waits for a slot, and calls `start` with its permit. */
  async run<T>(start: (permit: Permit) => T): Promise<Awaited<T>> {
    const { member, sender } = this.#options;
    const begin = (permit: Permit) => {
      if (permit instanceof SessionPermit) {
        if (!this.#options.keepsArrivalOrder) member.ticket ??= permit.grant.ticket;
        if (this.#requests !== 1) permit.waitedNanos = nanosOf(this.seconds);
      }
      return start(permit);
    };
    for (;;) {
      this.#request.signal?.throwIfAborted();
      const mayTake = member.hasBegun && this.#mayShare;
      const taken = mayTake ? member.lane.take(member, this.#request, sender.client) : undefined;
      if (taken !== undefined) return await begin(taken);
      const answer = await this.#sendRequest(begin);
      if (answer === undefined) continue;
      if ("started" in answer) return answer.started;
      const { permit } = answer;
      if (permit instanceof SessionPermit) this.#ticket ??= permit.grant.ticket;
      const outcome = await this.#offerAndSeat(permit);
      if (outcome === "taken") continue;
      const isUsable = permit.startWithinSeconds > 0 && this.#request.signal?.aborted !== true;
      if (outcome === "seated" && isUsable) return await begin(permit);
      // If the give-back fails, the slot only stays charged.
      const givenBack = permit.giveBack().catch(() => undefined);
      // Queue for a seat before awaiting the give-back, or a less urgent job could take the seat.
      if (outcome === "no seat") await this.#awaitSeat();
      await givenBack;
    }
  }

  /** The time since the call began to wait. */
  get seconds(): number {
    return (clock.now() - this.#beganAt) / 1000;
  }

  get #needsTicket(): boolean {
    return this.#options.overtakesBacklog && this.#requests === 0 && !this.#options.member.ticket;
  }

  get #patienceLeft(): number {
    return Math.max(this.#patienceEndsAt - clock.now(), 0) / 1000;
  }

  /** A node ties a grant to the caller-chosen request id, so such a call cannot share grants. */
  get #mayShare(): boolean {
    return !this.#request.hasCallerId;
  }

  /** Sends one request. Returns `undefined` if another request must follow. */
  async #sendRequest<T>(
    begin: (permit: Permit) => T,
  ): Promise<{ started: Awaited<T> } | { permit: Permit } | undefined> {
    const { member, sender } = this.#options;
    const needsTicket = this.#needsTicket;
    const request = this.#nextRequest();
    const sentAt = clock.now();
    const answer: { permit?: Permit; hasStarted?: true } = {};
    const cancelRequest = this.resend.bind(this);
    const taker = { member, cost: costOf(request), client: sender.client, cancelRequest };
    const isTaker = request.jobCall === "later" && this.#current !== undefined && this.#mayShare;
    if (isTaker) member.lane.takers.add(taker);
    const onAnswer = () => {
      this.#current = undefined;
      member.lane.takers.delete(taker);
    };
    try {
      const started = await sender.send(request, (permit) => {
        onAnswer();
        if (!this.#startsImmediately(permit, clock.now() - sentAt)) {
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
      if (error === RESEND) return undefined;
      if (needsTicket && (error instanceof DeferredError || error instanceof UnavailableError)) {
        if (error instanceof DeferredError) member.ticket ??= error.ticket;
        this.#patienceEndsAt = Infinity;
        return undefined;
      }
      if (!(error instanceof DeferredError) || !(await this.#shouldResend(error))) throw error;
      this.#ticket = error.ticket;
      return undefined;
    }
  }

  #nextRequest(): ParsedRequest {
    const { workerLanes, member, patience, forcesDeferral } = this.#options;
    const first = this.#request;
    this.isDeferred = false;
    const isLater = member.ticket !== undefined;
    this.#isDeferralForced = patience !== undefined && forcesDeferral();
    const seconds = this.#isDeferralForced || this.#needsTicket ? 0 : patience?.();
    this.patience = seconds && Math.min(seconds, this.#patienceLeft);
    this.#patienceEndsAt = clock.now() + (this.patience ?? Infinity) * 1000;
    if (this.patience !== 0) workerLanes.countAsWaiting(member);
    const waited = this.#requests++ === 0 ? 0n : nanosOf(this.seconds);
    const left = (nanos: bigint | undefined) => nanos && (nanos > waited ? nanos - waited : 1n);
    // Resending without a ticket loses the queue position, which is better than an endless wait.
    const mayRepeat = patience !== undefined && (isLater || this.patience === undefined);
    this.#current = mayRepeat ? new AbortController() : undefined;
    const signals = [first.signal, this.#current?.signal].filter((it) => it !== undefined);
    return {
      ...first,
      requestId: this.#requests === 1 || first.hasCallerId ? first.requestId : randomUUID(),
      jobCall: this.#isDeferralForced ? "look" : isLater ? "later" : "first",
      ticket: member.ticket ?? this.#ticket,
      signal: signals.length === 1 ? signals[0] : AbortSignal.any(signals),
      timeoutNanos: left(first.timeoutNanos),
      maxWaitNanos: left(first.maxWaitNanos),
      deferAfterNanos:
        this.patience === undefined ? left(first.deferAfterNanos) : nanosOf(this.patience),
    };
  }

  #startsImmediately(permit: Permit, waitedMs: number): boolean {
    const { member, seat } = this.#options;
    if (clock.now() >= this.#forceAt) {
      seat?.force();
      return true;
    }
    // An immediate grant shows that the limit has spare capacity, so older jobs need no offer.
    const mayOffer = waitedMs >= ROUND_TRIP_MS && member.lane.begun > Number(member.hasBegun);
    if ((mayOffer && this.#isShareable(permit)) || this.#mustGiveBack()) return false;
    return seat?.tryTake() ?? true;
  }

  /**
   * A deferral may have become necessary during the wait. But if the fake has granted a poll, the
   * call proceeds, because the next poll would be granted too.
   */
  #mustGiveBack(): boolean {
    const { patience, forcesDeferral } = this.#options;
    return !this.#isDeferralForced && patience !== undefined && forcesDeferral();
  }

  /**
   * Whether a grant may be offered. A grant for a caller-chosen id is tied to the id. A concurrency
   * slot would be idle during the offer, and a concurrency limit already bounds the begun jobs.
   */
  #isShareable(permit: Permit): boolean {
    return this.#mayShare && permit instanceof SessionPermit && permit.hold === undefined;
  }

  /** Keeps a grant unused while the offer to older jobs lasts, and until the job has a seat. */
  async #offerAndSeat(permit: Permit): Promise<"seated" | "taken" | "no seat" | "unwanted"> {
    const { member, seat, sender } = this.#options;
    if (this.#mustGiveBack()) return "unwanted";
    const until = Math.min(clock.now() + this.#keptMs(permit), this.#forceAt);
    const alarm = new Alarm(this.#request.signal);
    const cost = costOf(this.#request);
    const onChange = alarm.ring;
    const offer = this.#isShareable(permit)
      ? member.lane.offer({ member, permit, cost, client: sender.client, until, onChange })
      : undefined;
    let cancelSeatRequest: (() => void) | undefined;
    try {
      for (;;) {
        if (offer?.state === "taken") return "taken";
        if (this.#request.signal?.aborted === true) return "unwanted";
        const isOver = clock.now() >= until;
        if (clock.now() >= this.#forceAt) seat?.force();
        if (isOver || offer?.state !== "reserved") {
          if (seat === undefined || seat.tryTake()) return "seated";
          if (isOver || seat.isScarce) return "no seat";
          cancelSeatRequest ??= seat.request(alarm.ring);
        }
        await alarm.wait(until);
      }
    } finally {
      cancelSeatRequest?.();
      if (offer !== undefined) member.lane.withdraw(offer);
    }
  }

  #keptMs(permit: Permit): number {
    const windows = allLimits(this.#request).filter((limit) => limit.concurrency === undefined);
    const shortestMs = Math.min(...windows.map((limit) => secondsOf(limit.windowNanos) * 1000));
    const partMs = permit.hold === undefined ? shortestMs * KEPT_WINDOW_FRACTION : 0;
    const freshMs = (permit.startWithinSeconds * 1000) / 2;
    return Math.min(Math.max(partMs, ROUND_TRIP_MS), MAX_KEPT_MS, freshMs);
  }

  /** Waits for a seat without a grant, for at most the job's patience. */
  async #awaitSeat(): Promise<void> {
    const { seat, patience } = this.#options;
    if (seat === undefined) return;
    const alarm = new Alarm(this.#request.signal);
    const cancelSeatRequest = seat.request(alarm.ring);
    this.#options.workerLanes.countAsWaiting(this.#options.member);
    const until = clock.now() + (patience?.() ?? Infinity) * 1000 + ROUND_TRIP_MS;
    if (!seat.tryTake()) {
      seat.missGrant();
      await alarm.wait(Math.min(until, this.#forceAt));
    }
    cancelSeatRequest();
  }

  /**
   * Whether to resend a deferred request. The patience may have grown, because a parallel call has
   * begun the job, or because the deferral has revealed a concurrency limit of 1.
   */
  async #shouldResend(deferral: DeferredError): Promise<boolean> {
    const { member, patience, hasOpenCall, calls } = this.#options;
    if (patience === undefined) return false;
    this.isDeferred = true;
    member.isSerial ||= blockingLimits.get(deferral)?.maxConcurrent === 1;
    // A deferral needs no Raft commit, and so can overtake the grant of a parallel call.
    const alarm = new Alarm(this.#request.signal);
    while (calls() === 0 && hasOpenCall() && alarm.signal?.aborted !== true)
      await alarm.wait(clock.now() + ROUND_TRIP_MS);
    if (calls() === 0 && (this.#isDeferralForced || !member.isSerial)) return false;
    this.#patienceEndsAt = Infinity;
    const needed = Math.max(this.patience ?? Infinity, deferral.retryAfterSeconds + this.seconds);
    return (patience() ?? Infinity) > needed;
  }
}
