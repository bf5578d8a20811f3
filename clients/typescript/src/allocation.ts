import { clock } from "./base/clock.js";
import { currentCaller, detached, type AsCaller } from "./base/context.js";
import { Identity, type Credentials } from "./credentials.js";
import { ClosedError, ThrottleError, throttleError } from "./errors.js";
import { CHECK_ADDRESS, NodeFault, NodeFaults } from "./wire/faults.js";
import { callJson, faultOfAnswer, type JsonAnswer } from "./wire/json_call.js";
import { ClientLog, NodeLog, type Logger } from "./base/log.js";
import { RunSocket } from "./allocations/run_socket.js";
import { parseAddresses } from "./session/node_list.js";
import { callNode } from "./started/started_nodes.js";
import { timeouts } from "./base/timeouts.js";

const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 10_000;

/** The clocks of two machines may differ by this part of a lease. */
const CLOCK_DIFFERENCE = 1e-3;

interface Share {
  readonly rate: number;
  readonly burst: number;
  readonly expiresInSeconds: number;
}

interface Waiting {
  readonly calls: number;
  readonly beganAt: number;
  readonly asCaller: AsCaller;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** Seconds of a clock that never goes back. */
function now(): number {
  return clock.now() / 1000;
}

/** A client's part of the limit of one resource. */
export class Allocation {
  readonly #queue: Waiting[] = [];
  #rate = 0;
  #burst = 0;
  #saved = 0;
  #refilledAt = now();
  #endsAt = 0;
  #timer: NodeJS.Timeout | undefined;
  #error: Error | undefined;
  #fault: Error | undefined;

  /** The calls per second that this process may make now. 0 while it has no share. */
  get rate(): number {
    return now() < this.#endsAt ? this.#rate : 0;
  }

  /** The most calls that can be made at once. */
  get burst(): number {
    return now() < this.#endsAt ? this.#burst : 0;
  }

  /**
   * Takes that many calls at once, or none. Never waits, and asks no other process. Fails while
   * others wait in `acquire`.
   */
  tryAcquire(calls = 1): boolean {
    return this.#queue.length === 0 && this.#take(calls);
  }

  /**
   * Waits until that many calls can be made at once. Callers are served in order.
   *
   * @throws InvalidRequestError if the share can never save up that many, ClosedError or
   * SupersededError if the client has ended. Without a share, throws a ThrottleError while the
   * nodes answer with errors.
   */
  async acquire(calls = 1): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#queue.push({ calls, beganAt: now(), asCaller: currentCaller(), resolve, reject });
      this.#serve();
    });
  }

  /** @internal */
  setShare(share: Share, sentAt: number): void {
    if (this.#error !== undefined) return;
    this.#refill();
    // Others may have used what was saved before the former share ended.
    this.#saved = now() < this.#endsAt ? Math.min(this.#saved, share.burst) : 0;
    this.#refilledAt = Math.max(this.#refilledAt, now());
    this.#rate = share.rate;
    this.#burst = share.burst;
    this.#endsAt = sentAt + share.expiresInSeconds * (1 - CLOCK_DIFFERENCE);
    this.#serve();
  }

  /** @internal */
  reportWait(resourceId: string, log: ClientLog): void {
    const [first] = this.#queue;
    first?.asCaller(() => {
      log.longWait(resourceId, now() - first.beganAt, this.#queue.length);
    });
  }

  /** @internal */
  setFault(fault: Error | undefined): void {
    this.#fault = fault;
    this.#serve();
  }

  /** @internal */
  end(error: Error): void {
    this.#error = error;
    this.#endsAt = 0;
    this.#serve();
  }

  #take(calls: number): boolean {
    this.#refill();
    if (now() >= this.#endsAt || this.#saved < calls) return false;
    this.#saved -= calls;
    return true;
  }

  #refill(): void {
    const until = Math.min(now(), this.#endsAt);
    const refilled = Math.max(until - this.#refilledAt, 0) * this.#rate;
    this.#saved = Math.min(this.#saved + refilled, this.#burst);
    this.#refilledAt = Math.max(until, this.#refilledAt);
  }

  /** Serves the callers that wait, as far as possible, and sets a timer for the next one. */
  #serve(): void {
    clock.clearTimeout(this.#timer);
    for (let first = this.#queue[0]; first !== undefined; first = this.#queue[0]) {
      const hasShare = now() < this.#endsAt && this.#rate > 0;
      if (this.#error !== undefined) {
        first.reject(this.#error);
      } else if (this.#fault !== undefined && now() >= this.#endsAt) {
        first.reject(this.#fault);
      } else if (hasShare && first.calls > this.#burst) {
        const most = Math.floor(this.#burst);
        first.reject(
          throttleError(`calls is ${first.calls}: this process can save up ${most} calls at most`, {
            code: "INVALID_ARGUMENT",
            reason: "COST_OVER_LIMIT",
            field: "calls",
          }),
        );
      } else if (this.#take(first.calls)) {
        first.resolve();
      } else {
        if (!hasShare) return;
        const seconds = (first.calls - this.#saved) / this.#rate;
        this.#timer = detached(() =>
          clock.setTimeout(this.#serve.bind(this), Math.ceil(seconds * 1000)),
        );
        return;
      }
      this.#queue.shift();
    }
  }
}

/** The options of an {@link AllocationClient}. */
export interface AllocationClientOptions {
  /** Addresses of nodes, each `host:port`, or `https://host:port` with TLS. */
  readonly nodes: readonly string[];
  /**
   * The same after a restart, such as the name of a pod. No other process may use it.
   */
  readonly clientId: string;
  /** As for `Turnstile`. */
  readonly credentials?: Credentials;
  /** As for `Turnstile`. */
  readonly logger?: Logger | undefined;
}

/**
 * A client that shares limits with others, for programs that call too often to ask each time. It
 * sends heartbeats by itself until it is stopped, and spends its share in this process.
 */
export class AllocationClient {
  readonly #nodes: readonly string[];
  readonly #identity: Identity;
  readonly #id: string;
  readonly #path: string;
  readonly #log: ClientLog;
  readonly #nodeLog: NodeLog;
  readonly #resources = new Map<string, Allocation>();
  readonly #faults = new NodeFaults();
  #next: number;
  #token = "";
  #isRegistered = false;
  #pause = FIRST_PAUSE_MS;
  #timer: NodeJS.Timeout | undefined;
  #socket: RunSocket | undefined;
  /** The last call to the nodes. One runs at a time, so that the client registers once. */
  #calling = detached(() => Promise.resolve());
  #error: Error | undefined;

  /** @throws RangeError if an address or the id is not valid. */
  constructor({ nodes, clientId, credentials, logger }: AllocationClientOptions) {
    const bytes = Buffer.byteLength(clientId);
    if (bytes < 1 || bytes > 256) {
      throw new RangeError(`clientId has ${bytes} bytes: must have 1 to 256`);
    }
    this.#nodes = parseAddresses("nodes", nodes);
    this.#identity = new Identity(credentials, this.#nodes);
    this.#next = Math.floor(Math.random() * nodes.length);
    this.#log = new ClientLog(logger);
    this.#nodeLog = new NodeLog(this.#log);
    this.#id = clientId;
    this.#path = `/v1/clients/${encodeURIComponent(clientId)}`;
  }

  /** Begins to use a resource: `platform/connection`, or a connection of platform `resource`. */
  resource(resourceId: string): Allocation {
    let allocation = this.#resources.get(resourceId);
    if (allocation === undefined) {
      allocation = new Allocation();
      this.#resources.set(resourceId, allocation);
      if (this.#error === undefined) this.#beatSoon(0);
      else allocation.end(this.#error);
    }
    return allocation;
  }

  /** Gives up all shares, and ends waiting calls with ClosedError. */
  async stop(): Promise<void> {
    this.#end(new ClosedError());
    await this.#calling;
  }

  #end(error: Error): void {
    clock.clearTimeout(this.#timer);
    if (this.#error !== undefined) return;
    this.#error = error;
    for (const allocation of this.#resources.values()) allocation.end(error);
    this.#calling = this.#calling.then(async () => {
      if (this.#token === "") return;
      // Without an answer, the shares end by themselves.
      const isReported = await this.#unregister().catch(() => false);
      await this.#socket?.close(isReported);
    });
  }

  async #unregister(): Promise<boolean> {
    const { status } = await this.#reportEnd(this.#token);
    return status < 300;
  }

  /** Reports that the run with this token spends no share any more. */
  async #reportEnd(token: string): Promise<JsonAnswer> {
    return await this.#send("DELETE", `${this.#path}/runs/${encodeURIComponent(token)}`);
  }

  #beatSoon(delay: number): void {
    clock.clearTimeout(this.#timer);
    const beat = () => {
      this.#calling = this.#calling.then(async () => {
        if (this.#error === undefined) await this.#beat();
      });
    };
    this.#timer = detached(() => clock.setTimeout(beat, delay));
  }

  async #beat(): Promise<void> {
    let delay: number;
    const resources = this.#resources.size;
    try {
      delay = await this.#sendHeartbeat();
      this.#pause = FIRST_PAUSE_MS;
      this.#faults.onServed();
      this.#nodeLog.onServed(this.#node);
      // The timer of a resource that was added meanwhile is replaced below.
      if (this.#resources.size > resources) delay = 0;
      this.#shareFault();
    } catch (error) {
      if (error instanceof ThrottleError) {
        this.#end(error);
        return;
      }
      // The heartbeats go on, because an operator can mend the fault.
      const isConfirmed = this.#faults.onFailure(this.#node, error);
      if (isConfirmed || this.#faults.error() === undefined) this.#shareFault();
      this.#nodeLog.onFailure(this.#node, (error as Error).message);
      this.#next += 1;
      // Clients that lose a node at the same time do not come back together.
      delay = this.#pause * (0.5 + Math.random() / 2);
      this.#pause = Math.min(this.#pause * 2, LONGEST_PAUSE_MS);
    }
    if (this.#error === undefined) this.#beatSoon(delay);
  }

  get #node(): string {
    return this.#nodes[this.#next % this.#nodes.length] ?? "";
  }

  #shareFault(): void {
    for (const allocation of this.#resources.values()) allocation.setFault(this.#faults.error());
  }

  /** Sends one heartbeat. Returns the milliseconds until the next one. */
  async #sendHeartbeat(): Promise<number> {
    if (!this.#isRegistered) {
      const { token } = await this.#call("PUT", this.#path, { token: this.#token });
      if (typeof token !== "string") throw malformed();
      this.#token = token;
      this.#isRegistered = true;
      this.#socket ??= await RunSocket.open(this.#id, token);
    }
    await this.#socket?.reportEnded(async (former) => await this.#reportEnd(former));
    const resources = [...this.#resources];
    const interests = resources.map(([resourceId, { rate, burst }]) => ({
      resourceId,
      rate,
      burst,
    }));
    const sentAt = now();
    const body = { token: this.#token, resources: interests };
    const answer = await this.#call("POST", `${this.#path}/heartbeat`, body);
    const { allocations, heartbeatIntervalSeconds } = answer;
    const isComplete = Array.isArray(allocations) && allocations.length === resources.length;
    if (
      !isComplete ||
      !allocations.every(isShare) ||
      typeof heartbeatIntervalSeconds !== "number"
    ) {
      throw malformed();
    }
    allocations.forEach((share, index) => resources[index]?.[1].setShare(share, sentAt));
    for (const [resourceId, allocation] of resources) allocation.reportWait(resourceId, this.#log);
    return heartbeatIntervalSeconds * 1000;
  }

  async #send(method: string, path: string, body?: unknown): Promise<JsonAnswer> {
    return await callNode(
      this.#node,
      async (found) =>
        await callJson(found, this.#identity, method, path, body, 2 * timeouts.answerMs),
    );
  }

  async #call(method: string, path: string, body?: unknown): Promise<JsonAnswer["body"]> {
    const answer = await this.#send(method, path, body);
    const { status } = answer;
    if (status < 300) return answer.body;
    const fault = faultOfAnswer(answer);
    const { message, reason } = fault;
    if (status === 404 && this.#isRegistered) {
      // The nodes have forgotten this client. It keeps its token, and with it its shares.
      this.#isRegistered = false;
      throw new Error(message);
    }
    // Only a node sends a reason. Another server must not end this client.
    if (!("reason" in answer.body)) throw fault;
    if (status === 409) throw throttleError(message, { code: "ABORTED", reason });
    if (status === 400) throw throttleError(message, { code: "INVALID_ARGUMENT", reason });
    throw fault;
  }
}

function isShare(value: unknown): value is Share {
  const { rate, burst, expiresInSeconds } = (value ?? {}) as Partial<Share>;
  return [rate, burst, expiresInSeconds].every((field) => typeof field === "number");
}

function malformed(): NodeFault {
  return new NodeFault(`the answer is malformed; ${CHECK_ADDRESS}`);
}
