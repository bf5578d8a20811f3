/**
 * Sends the requests of one client over one stream to a node, and fails over to other nodes.
 *
 * Promises: each acquire gets one answer, also if nodes fail. No call starts with a grant that may
 * have expired: its slot is returned, and the request is queued again.
 * Must not: decide which request is served.
 */
import { randomUUID } from "node:crypto";

import { ChurnMap } from "../base/churn.js";
import { clock } from "../base/clock.js";
import type { Identity } from "../credentials.js";
import { ClosedError, throttleError, type ThrottleError } from "../errors.js";
import { NodeFault } from "../wire/faults.js";
import {
  SessionResponseSchema,
  type ExplainResponse,
  type Failed,
  type Granted,
  type SessionResponse,
} from "../gen/turnstile/v1/throttle_pb.js";
import type { Hold } from "../hold.js";
import type { Holds } from "../holds/holds.js";
import type { ClientLog } from "../base/log.js";
import { random } from "../base/random.js";
import type { ReadinessWatch } from "./readiness.js";
import type { Rank } from "../arguments/rank.js";
import type { ParsedRequest } from "../arguments/request.js";
import { timeouts } from "../base/timeouts.js";
import type { AcquireSender, SendAcquire } from "./acquire_sender.js";
import { Admission, ASK_WAIT_MS } from "./admission.js";
import { describeBlocker } from "./blocker.js";
import { decode } from "./decode.js";
import { EndedRequests } from "./ended_requests.js";
import { isExpired, parseDuration, parseGranted } from "./grant.js";
import { HeldPermits } from "./held_permits.js";
import { enqueue } from "./inbox.js";
import { NodeCalls } from "./node_calls.js";
import { NodeLink, type LinkListener } from "./node_link.js";
import { NodeList } from "./node_list.js";
import {
  byTurn,
  minDeliveryBound,
  type AcquireListener,
  type PendingAcquire,
} from "./pending_acquire.js";
import { alreadyGranted, checkRetry, superseded, UnansweredAttempts } from "./request_ids.js";
import { writeAcquire, writeEnd } from "./session_codec.js";
import { SessionPermit } from "./session_permit.js";
import { StampTimer } from "./stamp_timer.js";
import type { UnconfirmedSends } from "./unconfirmed_sends.js";
import { errorOfStatus } from "./wire_error.js";

/** Time after which a request that waits for a node is queued by its age at the next node. */
const KEEPS_PLACE_AFTER_NANOS = 1_000_000_000n;

const ASK_WAIT_NANOS = BigInt(ASK_WAIT_MS) * 1_000_000n;

let arrivals = 0;

/** Where the first request with each rank was queued, in any session. */
const positions = new WeakMap<Rank, Pick<PendingAcquire, "queuedAt" | "arrival">>();

/** What all sessions of a client share. */
export interface SessionContext {
  readonly addresses: readonly string[];
  readonly identity: Identity;
  readonly log: ClientLog;
  readonly readiness: ReadinessWatch;
  readonly holds: Holds;
  readonly sender: AcquireSender;
  readonly unconfirmed: UnconfirmedSends;
  readonly maxWaiting: number;
  /** Returns the number of unanswered acquires of all sessions. */
  readonly countWaiting: () => number;
  /** Called with each grant of another node than that of its session. */
  readonly onDetour: (request: ParsedRequest, owner: bigint) => void;
}

export class SessionClient implements LinkListener {
  readonly #nodes: NodeList;
  readonly #link: NodeLink;
  readonly #pending = new ChurnMap<string, PendingAcquire>();
  readonly #ended = new EndedRequests();
  readonly #unanswered = new UnansweredAttempts();
  readonly #admission = new Admission({
    send: (pending, asks) => {
      pending.parkedNanos = clock.nanos() - pending.queuedAt;
      this.#write(pending, asks ? ASK_WAIT_NANOS : undefined);
    },
    displace: (pending) => {
      // This also returns a late grant whose acquire has not been sent again yet.
      this.#sendEnd("cancel", pending.id);
      // A grant may cross the cancel. The owner would take the same attempt for an old message.
      pending.attempt = random(8);
      pending.keepsPlace = false;
      pending.wasDisplaced = true;
      markParked(pending);
    },
    detach: (permit) => {
      this.#permits.detach(permit);
    },
  });
  readonly #stamps = new StampTimer(this.#admission, () => {
    this.#link.send(() => undefined);
  });
  readonly #calls: NodeCalls;
  readonly #permits: HeldPermits;
  readonly #context: SessionContext;
  #closing: Promise<void> | undefined;

  /** Begins with the node at the index `first`. */
  constructor(context: SessionContext, first: number) {
    const { addresses, identity, unconfirmed } = context;
    this.#context = context;
    this.#nodes = new NodeList(addresses, identity, first, context.log);
    this.#link = new NodeLink(this.#nodes, this, unconfirmed);
    this.#calls = new NodeCalls(this.#nodes, () => !this.#link.isIdle, unconfirmed);
    this.#permits = new HeldPermits(this.#link, this.#calls, this.#admission, (requestId) => {
      this.#sendEnd("giveBack", requestId);
    });
  }

  /**
   * Sends an acquire. `listener` gets one answer, unless the acquire is cancelled. A retry takes
   * the place of the earlier call.
   *
   * @throws ClosedError if the client is closed.
   * @throws BoundReachedError if `maxWaiting` calls wait.
   * @throws ThrottleError if the id belongs to a held permit, or to another request.
   */
  acquire(
    request: ParsedRequest,
    mode: PendingAcquire["mode"],
    listener: AcquireListener,
  ): PendingAcquire {
    if (this.isClosed) throw new ClosedError();
    if (this.#permits.holds(request.requestId)) throw alreadyGranted();
    const earlier = this.#pending.get(request.requestId);
    if (earlier !== undefined) {
      checkRetry(request, earlier.request);
      this.cancel(earlier);
      earlier.listener.failed(superseded());
    }
    const { maxWaiting, countWaiting } = this.#context;
    if (countWaiting() >= maxWaiting) throw tooManyWaiting(maxWaiting);
    const beganAt = clock.nanos();
    const former = earlier ?? (request.rank && positions.get(request.rank));
    const { queuedAt, arrival } = former ?? { queuedAt: beganAt, arrival: arrivals++ };
    if (request.rank) positions.set(request.rank, { queuedAt, arrival });
    const pending: PendingAcquire = {
      request,
      mode,
      beganAt,
      queuedAt,
      arrival,
      listener,
      id: request.requestId,
      attempt: this.#unanswered.take(request.requestId),
      deliveryBound: minDeliveryBound(request),
      isSent: false,
      keepsPlace: former !== undefined,
      isDelayed: false,
      failures: 0,
      isRenamed: false,
    };
    this.#context.readiness.onWait();
    if (request.timeoutNanos !== undefined) this.#context.readiness.onTimed(request.timeoutNanos);
    this.#submit(pending);
    return pending;
  }

  /** Cancels an acquire. Does nothing if it was answered before. */
  cancel(pending: PendingAcquire): void {
    if (this.#pending.get(pending.id) !== pending) return;
    if (this.#link.isOpen && pending.isSent) this.#sendEnd("cancel", pending.id);
    this.#unanswered.add(pending);
    this.#forget(pending);
  }

  /** Whether an acquire lacks its answer because of this client, and not because of an outage. */
  isDelaying(pending: PendingAcquire): boolean {
    return this.#link.isOpen && (pending.isDelayed || !pending.isSent);
  }

  /** Gets the cause of a wait, without a retry. Returns `undefined` if no node has the request. */
  explain(
    pending: PendingAcquire,
    withinMs: number,
    node = "",
  ): Promise<ExplainResponse | undefined> | undefined {
    if (!this.#link.isOpen || !pending.isSent) return undefined;
    return this.#nodes.current().explain(pending.request, pending.id, withinMs, node);
  }

  /** Takes over the hold of a permit, through the node of this session. */
  async takeOver(token: Uint8Array): Promise<Hold> {
    if (this.isClosed) throw new ClosedError();
    return await this.#context.holds.takeOver(token, this.#calls);
  }

  /** Id of the node that accepted the last session, unless it has failed. */
  get node(): bigint | undefined {
    return this.#link.node;
  }

  /** Address of the current node. */
  get address(): string {
    return this.#nodes.address;
  }

  /** Whether the session is with the node that it began with. */
  get isAtFirst(): boolean {
    return this.#nodes.isAtFirst;
  }

  /** Whether a node has accepted the session. */
  get isOpen(): boolean {
    return this.#link.isOpen;
  }

  /** Opens a session unless there is one. It ends again if it gets no request soon. */
  probe(): void {
    if (this.#link.isIdle) this.#link.connect();
  }

  /** Closes the connection when its streams have ended. Permits can still open another one. */
  retire(): void {
    this.#nodes.close();
  }

  get isClosed(): boolean {
    return this.#link.isClosed;
  }

  get isWaiting(): boolean {
    return this.#pending.size > 0;
  }

  get waitingCount(): number {
    return this.#pending.size;
  }

  get waiting(): Iterable<PendingAcquire> {
    return this.#pending.values();
  }

  get isTiming(): boolean {
    return this.#permits.isTiming;
  }

  /** The error of the last node that failed, if no node has answered since. */
  get lastError(): string | undefined {
    return this.#nodes.lastError ?? this.#context.readiness.outage;
  }

  /** The error of a node that has answered with a fault, if no node has served since. */
  fault(): ThrottleError | undefined {
    return this.#nodes.faults.error();
  }

  /**
   * Ends all waiting requests. Resolves when the nodes have confirmed all messages, or after a
   * second.
   */
  async close(): Promise<void> {
    this.#closing ??= this.#close();
    await this.#closing;
  }

  opened(maxRequests?: number): void {
    this.#admission.open(maxRequests);
    const byRank = [...this.#pending.values()].sort(byTurn);
    const fresh = byRank.filter((pending) => !pending.keepsPlace);
    // Returning requests need no batches: the owner delays its grants until no more of them arrive.
    for (const pending of byRank) if (pending.keepsPlace) this.#send(pending);
    for (const pending of fresh) this.#context.sender.push(pending, this.#send);
    if (!this.isWaiting) this.#link.disconnectWhenIdle();
  }

  ending(): void {
    this.#permits.onSessionEnding();
  }

  lost(wasOpen: boolean): void {
    this.#permits.onSessionLost();
    this.#admission.clear();
    this.#ended.clear();
    this.#stamps.stop();
    this.#context.sender.drop(this.#send);
    const now = clock.nanos();
    for (const pending of this.#pending.values()) {
      pending.isSent = false;
      pending.isDelayed = false;
      pending.wasDisplaced = false;
      // A request that has just begun is queued as a new one. It loses almost nothing, and the
      // owner does not delay its grants to wait for other returning requests.
      pending.keepsPlace ||= wasOpen || now - pending.beganAt > KEEPS_PLACE_AFTER_NANOS;
    }
  }

  nodeFailed(isFaultConfirmed: boolean): void {
    for (const pending of [...this.#pending.values()]) {
      pending.failures += 1;
      pending.isRenamed = false;
      const hasTriedAll = pending.failures >= this.#nodes.length;
      const fault = isFaultConfirmed && hasTriedAll ? this.fault() : undefined;
      if (fault === undefined) continue;
      this.cancel(pending);
      pending.listener.failed(fault);
    }
  }

  received(messages: Buffer[]): void {
    const { session } = this.#link;
    for (const message of messages) {
      // Answers of an earlier session are dropped. Their requests are sent again.
      enqueue(() => (session === this.#link.session ? this.#handle(message) : undefined));
    }
  }

  /** Handles one message. Returns a function that starts the granted call, if there is one. */
  #handle(bytes: Buffer): (() => void) | undefined {
    const response = decode(SessionResponseSchema, bytes);
    if (response === undefined) {
      this.#link.failOver(new NodeFault("the node sent a malformed message"));
      return undefined;
    }
    const { requestId, message } = response;
    // A message of a newer node.
    if (message.case === undefined) return undefined;
    if (this.#ended.has(requestId)) {
      if (!this.#ended.count(requestId, message))
        this.#link.failOver(new NodeFault(`the node answered an end with "${message.case}"`));
      return undefined;
    }
    const pending = this.#pending.get(requestId);
    if (pending === undefined) {
      this.#onUnknownRequest(response);
      return undefined;
    }
    if (message.case !== "failed") this.#context.readiness.onAnswer();
    if (message.case === "granted") return this.#onGranted(pending, message.value);
    switch (message.case) {
      case "throttled": {
        const { retryAfter, blockedBy, ticket, lookAfter } = message.value;
        const retryAfterNanos = parseDuration(retryAfter);
        if (retryAfterNanos === undefined) {
          this.#link.failOver(new NodeFault("the node sent a refusal without a time to retry"));
          break;
        }
        if (this.#parksAgain(pending, Number(retryAfterNanos / 1_000_000n))) break;
        this.#onAnswer(pending);
        pending.listener.throttled({
          retryAfterNanos,
          blockedBy: blockedBy === undefined ? "" : describeBlocker(blockedBy),
          scope: blockedBy?.scope === "" ? undefined : blockedBy?.scope,
          ticket,
          lookAfterNanos: parseDuration(lookAfter),
        });
        break;
      }
      case "failed":
        this.#onFailed(pending, message.value);
        break;
      case "ended":
      case "reconciled":
        this.#link.failOver(new NodeFault(`the node answered an acquire with "${message.case}"`));
    }
    return undefined;
  }

  #onUnknownRequest(response: SessionResponse): void {
    const { requestId, message } = response;
    const failed = message.case === "failed" ? message.value : undefined;
    const error = failed && errorOfStatus(failed.code, failed.message, failed.statusDetails);
    // Only a `done` or `started` that came too late gets an answer after its request.
    if (error?.code === "NOT_FOUND") return;
    const id = JSON.stringify(requestId);
    const sent = `the node sent "${message.case ?? ""}" for the unknown request ${id}`;
    this.#link.failOver(new NodeFault(error === undefined ? sent : `${sent}: ${error.message}`));
  }

  async #close(): Promise<void> {
    // Without a cancel, the node would answer each request before it ends the stream.
    for (const pending of [...this.#pending.values()]) {
      this.cancel(pending);
      pending.listener.failed(new ClosedError());
    }
    this.#link.close();
    await this.#context.unconfirmed.settled(timeouts.answerMs);
    this.#calls.close();
    this.#nodes.close();
  }

  #submit(pending: PendingAcquire): void {
    this.#pending.set(pending.id, pending);
    this.#link.connect();
    if (this.#link.isOpen) this.#context.sender.push(pending, this.#send);
  }

  readonly #send: SendAcquire = (pending) => {
    if (this.#pending.get(pending.id) !== pending || pending.wasDisplaced === true) return false;
    if (this.#admission.admit(pending)) {
      this.#write(pending);
      return true;
    }
    // The node still holds the late grant of an acquire that was sent before.
    if (pending.isSent) this.#sendEnd("giveBack", pending.id);
    // An older acquire that is parked too would be passed by one with an age.
    else pending.keepsPlace = false;
    markParked(pending);
    return false;
  };

  /** Parks an acquire that was asking. Returns `false` for any other one. */
  #parksAgain(pending: PendingAcquire, retryAfterMs: number): boolean {
    if (!this.#admission.refused(pending, retryAfterMs)) return false;
    this.#nodes.onServed();
    markParked(pending);
    return true;
  }

  #write(pending: PendingAcquire, maxWaitNanos?: bigint): void {
    pending.isSent = true;
    this.#link.send((writer, now) => {
      writeAcquire(writer, pending, now, { madeAt: pending.queuedAt, maxWaitNanos });
    });
    this.#stamps.startFor(pending);
  }

  /** Sends the end of a request, which the node confirms. */
  #sendEnd(end: "cancel" | "giveBack", requestId: string): void {
    this.#ended.add(requestId);
    this.#link.send((writer) => {
      writeEnd(writer, end, requestId);
    });
  }

  /** A node granted or refused an acquire. */
  #onAnswer(pending: PendingAcquire): void {
    this.#nodes.onServed();
    this.#forget(pending);
    this.#context.sender.onAnswer();
  }

  #forget(pending: PendingAcquire): void {
    this.#pending.delete(pending.id);
    this.#admission.remove(pending);
    if (this.isWaiting) return;
    this.#stamps.stop();
    this.#link.disconnectWhenIdle();
  }

  #onGranted(pending: PendingAcquire, message: Granted): (() => void) | undefined {
    const grant = parseGranted(message);
    if (grant === undefined) {
      this.#link.failOver(new NodeFault("the node sent a grant without a required field"));
      return undefined;
    }
    if (isExpired(grant, clock.nanos())) {
      this.#requeue(pending, grant.deliveryBound);
      // After a failover, the request reaches an owner that does not know this grant.
      if (grant.lease) this.#context.holds.endUnused(grant.token, grant.lease);
      return undefined;
    }
    if (grant.ownerNode !== 0n) this.#context.onDetour(pending.request, grant.ownerNode);
    const { id, request } = pending;
    const hold = grant.lease && this.#context.holds.add(grant.token, grant.lease);
    const permit = new SessionPermit(
      this.#permits,
      this.#link.session,
      id,
      grant,
      hold,
      request.chosenId,
    );
    if (pending.parkedNanos !== undefined && !pending.keepsPlace)
      permit.waitedNanos = grant.waitedNanos + pending.parkedNanos;
    this.#admission.hold(pending, permit);
    this.#onAnswer(pending);
    if (request.hasCallerId) this.#permits.hold(id);
    return () => {
      pending.listener.granted(permit);
    };
  }

  /**
   * Sends the request of an expired grant again. The node takes the slot back and queues the
   * request in one step. After a `giveBack`, a later request would get the slot first.
   */
  #requeue(pending: PendingAcquire, deliveryBound: bigint): void {
    this.#nodes.onServed();
    this.#context.sender.onExpiredGrant();
    pending.isDelayed = true;
    pending.keepsPlace = true;
    pending.wasDisplaced = false;
    // Limits set by an operator can have a smaller bound than the caller's.
    pending.deliveryBound = deliveryBound;
    this.#context.sender.push(pending, this.#send);
  }

  #onFailed(pending: PendingAcquire, failed: Failed): void {
    const error = errorOfStatus(failed.code, failed.message, failed.statusDetails);
    // If the owner of a connection does not answer, only its requests fail. The node still serves
    // other connections.
    if (error.code === "UNAVAILABLE" && error.reason !== "OWNER_UNAVAILABLE") {
      this.#link.failOver(error);
      return;
    }
    if (error.code === "UNAVAILABLE" && this.#parksAgain(pending, 0)) return;
    this.#onAnswer(pending);
    const isTaken = error.code === "ALREADY_EXISTS" || error.code === "ABORTED";
    if (isTaken && !pending.request.hasCallerId && !pending.isRenamed) {
      // The request was granted in an earlier session, and the answer was lost. It gets a new id.
      pending.id = randomUUID();
      pending.isRenamed = true;
      pending.wasDisplaced = false;
      pending.attempt = random(8);
      pending.isSent = false;
      this.#submit(pending);
      return;
    }
    // No other request with this id waits in this process, so the id belongs to a granted request.
    pending.listener.failed(error.reason === "REQUEST_ID_IN_USE" ? alreadyGranted() : error);
  }
}

function markParked(pending: PendingAcquire): void {
  pending.isSent = false;
  pending.isDelayed = true;
}

function tooManyWaiting(max: number): ThrottleError {
  const message =
    `maxWaiting is reached: ${max} calls of this client already wait. ` +
    "Start fewer calls together, or raise the client's option maxWaiting";
  const details = { code: "RESOURCE_EXHAUSTED", reason: "BOUND_REACHED" } as const;
  return throttleError(message, { ...details, bound: "max_waiting", max });
}
