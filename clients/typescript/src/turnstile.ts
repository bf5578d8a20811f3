import { randomUUID } from "node:crypto";
import { resolve } from "node:path";

import { onAbort } from "./base/abort.js";
import { currentCaller, detached } from "./base/context.js";
import { fromEnvironment, Identity, type Credentials } from "./credentials.js";
import { secondsOf } from "./base/duration.js";
import { DeferredError, throttleError, UnavailableError, type ThrottleError } from "./errors.js";
import type { Hold } from "./hold.js";
import { ClientLog, type Logger } from "./base/log.js";
import { fullLimitOf, nestedWaitsAt } from "./nesting/clusters.js";
import type { NestedWait } from "./nesting/nested_wait.js";
import type { NestedWaits } from "./nesting/nested_waits.js";
import type { Permit } from "./permit.js";
import { pauseConnection } from "./wire/pause.js";
import {
  parseOptions,
  patienceOption,
  type ConnectionKey,
  type ParsedRequest,
} from "./arguments/request.js";
import { noNode } from "./session/node_calls.js";
import { parseAddresses } from "./session/node_list.js";
import type { AcquireListener, Refusal } from "./session/pending_acquire.js";
import { OwnerSessions } from "./session/owner_sessions.js";
import type { SessionPermit } from "./session/session_permit.js";
import { expandHome, variable } from "./base/spelling.js";
import { findBinary } from "./started/binary.js";
import { addEmbedded, NO_PEERS, removeEmbedded } from "./started/embedded_nodes.js";
import { announceStop } from "./started/process_end.js";
import { LOCAL, OwnNode } from "./started/started_nodes.js";
import { Throttler, type NoSlot } from "./throttler.js";
import { timeouts } from "./base/timeouts.js";
import { startAnswerTimer, startTimer } from "./base/timers.js";
import { lookUpCause } from "./tracing/causes.js";
import { WaitSpan } from "./tracing/wait_span.js";
import { integer } from "./arguments/values.js";

/** The options of a client. */
export interface TurnstileOptions {
  /**
   * Addresses of nodes, each `host:port`, or `https://host:port` with TLS. `local` stands for the
   * node of `Turnstile.local`. The client uses a random one first, and the next one when that
   * fails. A busy client uses all of them.
   */
  nodes: readonly string[];
  /**
   * For nodes that serve only known callers. Default: `TURNSTILE_TOKEN`, `TURNSTILE_TLS_CA`,
   * `TURNSTILE_TLS_CERT` and `TURNSTILE_TLS_KEY` of the environment.
   */
  credentials?: Credentials;
  /** Gets reports of long waits, failovers and a lost cluster. Default: process warnings. */
  logger?: Logger | undefined;
  /**
   * Maximum number of calls that wait in this client, from 1. A further call rejects with
   * `BoundReachedError`. Default: 1,000,000.
   */
  maxWaiting?: number | undefined;
}

/** The settings of `turnstile node`, such as `expect: 3` and `peerListen: "10.0.0.1:7978"`. */
export type NodeSettings = Readonly<Record<string, string | number | boolean | readonly string[]>>;

const DEFAULT_MAX_WAITING = 1_000_000;

/** The answer to a request whose time has run out in this client, although its node is sound. */
const DELAYED: Refusal = {
  retryAfterNanos: 1_000_000_000n,
  blockedBy: "the backlog of this client",
  scope: undefined,
  ticket: "",
  lookAfterNanos: undefined,
};

/** How long a node waits for an owner before it defers a request. */
const OWNER_WAIT_MS = 5000;

/** How long a node may take to report what blocks a nested call. */
const EXPLAIN_TIMEOUT_MS = 1000;

/**
 * The result of a wait: the result of the started call, the refusal of a node, or `"unreachable"`
 * if no node answered.
 */
type WaitResult<T> = { readonly started: T } | Refusal | "unreachable";

/** A client of a cluster. */
export class Turnstile extends Throttler {
  readonly #sessions: OwnerSessions;
  readonly #addresses: readonly string[];
  readonly #identity: Identity;
  readonly #nestedWaits: NestedWaits;
  #ownNode: OwnNode | undefined;

  /** @throws RangeError or TypeError if an option is not valid. */
  constructor(options: TurnstileOptions) {
    super();
    const { nodes, credentials, logger, maxWaiting } = parseOptions(options, [
      "nodes",
      "credentials",
      "logger",
      "maxWaiting",
    ]);
    if (!Array.isArray(nodes) || !nodes.every((node) => typeof node === "string")) {
      throw new TypeError("nodes must be an array of strings, each HOST:PORT");
    }
    this.#addresses = parseAddresses("nodes", nodes);
    this.#identity = new Identity(credentials, this.#addresses);
    this.#nestedWaits = nestedWaitsAt(this.#addresses);
    this.#sessions = new OwnerSessions(
      this.#addresses,
      this.#identity,
      new ClientLog(logger),
      parseMaxWaiting(maxWaiting),
    );
  }

  /**
   * Creates a client of the node that all programs of this user share on this machine. The first
   * program starts it. It ends when no program has used it for 10 minutes, and no call counts
   * against a limit any more. Its log is in the home directory. `data` is another directory, which
   * has a node of its own.
   *
   * @throws Error if the `turnstile` program is missing.
   */
  static local({
    data,
    logger,
    maxWaiting,
  }: { readonly data?: string | undefined } & Pick<
    TurnstileOptions,
    "logger" | "maxWaiting"
  > = {}): Turnstile {
    findBinary();
    return new Turnstile({
      nodes: [data === undefined ? LOCAL : `${LOCAL}:${resolve(expandHome(data))}`],
      logger,
      maxWaiting,
    });
  }

  /**
   * Starts a node that belongs to this process, and creates its client. The node joins the cluster
   * of `peers`, such as `"dns:workers:7978"` or `"kubernetes:turnstile-peers"`. Other settings come
   * from the environment, such as `TURNSTILE_TLS_CERT`. The port for peers is 7978. Unless
   * `data` or `memory` is set, the log is in memory with peers, and otherwise in the home directory,
   * for one program at a time.
   *
   * When the client is closed or the process ends, the node hands over its connections. The process
   * waits for that, also if it gets SIGTERM and has no listener. Until then, the plain functions
   * use this client, unless `TURNSTILE_NODES` is set. Without peers, the logger gets a warning that
   * other workers do not share the limits.
   *
   * Resolves when the node has joined its cluster. If that takes more than a few seconds, the
   * logger gets a warning with the node's reason. With `wait: false`, it resolves as soon as the
   * node has accepted its settings, and calls wait for the cluster instead.
   *
   * @throws Error if the `turnstile` program is missing, or the node does not start.
   */
  static async embedded(
    settings: NodeSettings = {},
    {
      logger,
      maxWaiting,
      wait = true,
    }: { readonly wait?: boolean | undefined } & Pick<
      TurnstileOptions,
      "logger" | "maxWaiting"
    > = {},
  ): Promise<Turnstile> {
    // A wrong option must not leave a node running.
    parseMaxWaiting(maxWaiting);
    // With its token, the node serves this process even after a change of user.
    const given = fromEnvironment();
    const credentials = { ...given, token: given.token ?? randomUUID() };
    const { listen: stated, ...others } = { ...defaults(settings), ...settings };
    const options = {
      binary: findBinary(),
      flags: [
        ...(stated === undefined ? [] : asFlags({ listen: stated })),
        ...(wait ? [] : ["--announce-early"]),
        ...(hasDefaultData(settings) ? ["--default-data"] : []),
      ],
      privateFlags: asFlags({ ...others, parentToken: credentials.token }),
      env: process.env,
      logs: true,
      handsOver: true,
      log: new ClientLog(logger),
    };
    const listen = String(stated ?? variable("TURNSTILE_LISTEN")).trim();
    const node = await OwnNode.start(options, listen);
    try {
      // Only the node's address shows whether the client needs its files for TLS.
      new Identity(undefined, [await node.address()]);
    } catch (error) {
      await node.close();
      throw error;
    }
    if (isAlone(settings)) options.log.warn("TURNSTILE_NO_PEERS", NO_PEERS);
    const turnstile = new Turnstile({ nodes: [node.name], credentials, logger, maxWaiting });
    turnstile.#ownNode = node;
    addEmbedded(turnstile);
    return turnstile;
  }

  /**
   * Notifies the embedded nodes of this process that it is stopping. They give their votes to other
   * nodes, and serve until the process ends. Without such a node, nothing happens.
   *
   * SIGTERM does the same, so call it only if the process stops for another reason, or in a worker
   * thread. It never blocks or throws, and cannot be undone.
   */
  announceStop(): void {
    announceStop();
  }

  override async close(): Promise<void> {
    removeEmbedded(this);
    await detached(() => this.#sessions.close());
    await this.#ownNode?.close();
  }

  protected override async pause(key: ConnectionKey, seconds: number): Promise<void> {
    await pauseConnection(this.#addresses, this.#identity, key, seconds);
  }

  protected override async adoptHold(token: Uint8Array): Promise<Hold> {
    return await this.#sessions.takeOver(token);
  }

  protected override async enter<T>(
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<Awaited<T>> {
    const result = await this.#wait("wait", request, start);
    if (result === "unreachable") throw noNode("no node answered");
    if ("retryAfterNanos" in result) throw notNow(request, result);
    return await result.started;
  }

  protected override async look(request: ParsedRequest): Promise<void> {
    await this.enter(request, () => undefined);
  }

  protected override async tryEnter<T>(
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<{ started: Awaited<T> } | { noSlot: NoSlot }> {
    const result = await this.#wait("try", request, start).catch((error: unknown) => {
      if (error instanceof UnavailableError) return "unreachable" as const;
      throw error;
    });
    if (result === "unreachable") return { noSlot: "unreachable" };
    if ("retryAfterNanos" in result) return { noSlot: "not-now" };
    return { started: await result.started };
  }

  async #wait<T>(
    mode: "wait" | "try",
    request: ParsedRequest,
    start: (permit: Permit) => T,
  ): Promise<WaitResult<T>> {
    request.signal?.throwIfAborted();
    const span = request.isLook === true ? undefined : WaitSpan.begin(request);
    const begin = (permit: SessionPermit) => {
      const { lease } = permit.grant;
      permit.places = lease && this.#nestedWaits.placesOf(request, lease.lengthMs);
      return start(permit);
    };
    let nested: NestedWait | undefined;
    const result = new Promise<WaitResult<T>>((resolve, reject) => {
      const wait = new Wait(begin, resolve, reject, span);
      const session = this.#sessions.of(request);
      const pending = detached(() => session.acquire(request, mode, wait));
      const causeOf = (withinMs: number) =>
        session.explain(pending, withinMs)?.then((answer) => answer?.cause);
      if (mode === "wait" && span?.isRecording === true)
        wait.addCleanup(lookUpCause(span, causeOf));
      const { causeWatcher } = request;
      if (causeWatcher !== undefined) {
        const ifDue = (ms: number) => (causeWatcher.isDue() ? causeOf(ms) : undefined);
        wait.addCleanup(lookUpCause(causeWatcher, ifDue));
      }
      const cancel = () => {
        detached(() => {
          session.cancel(pending);
        });
      };
      if (request.outerCalls !== undefined) {
        nested = this.#nestedWaits.watch(request, {
          fullLimit: async () => {
            const answer = await session.explain(pending, EXPLAIN_TIMEOUT_MS);
            return fullLimitOf(answer?.blockedBy, request.niceness);
          },
          fail: (error) => {
            cancel();
            wait.failed(error);
          },
        });
        wait.addCleanup(() => nested?.end());
      }
      const { signal, timeoutNanos, maxWaitNanos, deferAfterNanos } = request;
      if (signal !== undefined) {
        const onSignal = () => {
          cancel();
          span?.left("cancelled");
          wait.failed(signal.reason as Error);
        };
        wait.addCleanup(onAbort(signal, onSignal));
      }
      if (mode === "try") {
        const onTimeout = () => {
          const fault = session.fault();
          cancel();
          if (fault !== undefined) wait.failed(fault);
          else if (session.isDelaying(pending)) wait.throttled(DELAYED);
          else wait.unreachable();
        };
        wait.addCleanup(startAnswerTimer(timeouts.answerMs, onTimeout));
      }
      if (timeoutNanos !== undefined) {
        const onTimeout = () => {
          cancel();
          wait.failed(deadlineExceeded(timeoutNanos, session.lastError));
        };
        wait.addCleanup(startTimer(timeoutNanos, onTimeout));
      }
      const patience = maxWaitNanos ?? deferAfterNanos;
      if (patience !== undefined) {
        // The node refuses the request itself. This timer is for the case that no node answers.
        const graceMs = timeouts.answerMs + (maxWaitNanos === undefined ? OWNER_WAIT_MS : 0);
        const awaitAnswer = () => {
          stopTimer = startAnswerTimer(graceMs, onTimeout);
        };
        const onTimeout = () => {
          if (!session.isDelaying(pending)) {
            const within = patienceOption(request) + causeSuffix(session.lastError);
            cancel();
            wait.failed(session.fault() ?? noNode(`no node answered within ${within}`));
          } else if (maxWaitNanos === undefined) {
            // A deferral needs a ticket, which only a node can issue.
            awaitAnswer();
          } else {
            cancel();
            wait.throttled(DELAYED);
          }
        };
        let stopTimer = startTimer(patience, awaitAnswer);
        wait.addCleanup(() => {
          stopTimer();
        });
      }
    });
    try {
      if (nested !== undefined) await nested.ended();
      return await result;
    } catch (error) {
      span?.failed(error);
      throw error;
    }
  }
}

/** The settings of an embedded node that neither the caller nor the environment has. */
function defaults(settings: NodeSettings): NodeSettings {
  const isSet = (name: string) => hasSetting(settings, name);
  return {
    ...(isSet("data") || isAlone(settings) ? {} : { memory: true }),
    ...(isSet("listen") ? {} : { listen: "127.0.0.1:0" }),
    ...(isSet("peers") && !isSet("peerListen") ? { peerListen: "0.0.0.0:7978" } : {}),
  };
}

function asFlags(settings: NodeSettings): string[] {
  return Object.entries(settings).map(([name, value]) => `--${kebabCase(name)}=${String(value)}`);
}

function isAlone(settings: NodeSettings): boolean {
  return !["peers", "peerListen", "config"].some((name) => hasSetting(settings, name));
}

/** No peer has a copy of such a node's log, so the log must outlive the node. */
function hasDefaultData(settings: NodeSettings): boolean {
  return isAlone(settings) && !hasSetting(settings, "data") && !hasSetting(settings, "memory");
}

function hasSetting(settings: NodeSettings, name: string): boolean {
  const inEnvironment = `TURNSTILE_${kebabCase(name).replaceAll("-", "_").toUpperCase()}`;
  return name in settings || variable(inEnvironment) !== undefined;
}

function parseMaxWaiting(value: unknown): number {
  return integer("maxWaiting", value ?? DEFAULT_MAX_WAITING, 1);
}

function kebabCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** One wait for a slot. It settles its promise once, and then stops its timers and listeners. */
class Wait<T> implements AcquireListener {
  readonly asCaller = currentCaller();
  readonly #start: (permit: SessionPermit) => T;
  readonly #resolve: (result: WaitResult<T>) => void;
  readonly #reject: (error: Error) => void;
  readonly #span: WaitSpan | undefined;
  #cleanups: (() => void)[] | undefined;

  constructor(
    start: (permit: SessionPermit) => T,
    resolve: (result: WaitResult<T>) => void,
    reject: (error: Error) => void,
    span: WaitSpan | undefined,
  ) {
    this.#start = start;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#span = span;
  }

  /** Adds a function that is called when the wait ends. */
  addCleanup(cleanup: () => void): void {
    this.#cleanups ??= [];
    this.#cleanups.push(cleanup);
  }

  granted(permit: SessionPermit): void {
    this.#cleanUp();
    const span = this.#span;
    const started = span ? span.granted(() => this.#start(permit)) : this.#start(permit);
    this.#resolve({ started });
  }

  throttled(refusal: Refusal): void {
    this.#cleanUp();
    this.#span?.left(refusal.ticket === "" ? "not_now" : "deferred");
    this.#resolve(refusal);
  }

  unreachable(): void {
    this.#cleanUp();
    this.#span?.failed(noNode("no node answered"));
    this.#resolve("unreachable");
  }

  failed(error: Error): void {
    this.#cleanUp();
    this.#reject(error);
  }

  #cleanUp(): void {
    // V8 may create the array in the old generation, from where it would keep the call in memory.
    for (const cleanup of this.#cleanups?.splice(0) ?? []) cleanup();
  }
}

function notNow(request: ParsedRequest, refusal: Refusal): ThrottleError {
  const { retryAfterNanos, blockedBy, ticket, scope, lookAfterNanos } = refusal;
  const retryAfterSeconds = secondsOf(retryAfterNanos);
  const retry = ticket === "" ? "retry" : "retry with the ticket";
  const message =
    `no slot within ${patienceOption(request)}: ${retry} after ${retryAfterSeconds} s` +
    (blockedBy === "" ? "" : ` (${blockedBy})`);
  const lookAfterSeconds = lookAfterNanos === undefined ? undefined : secondsOf(lookAfterNanos);
  if (ticket !== "")
    return new DeferredError(message, { ticket, retryAfterSeconds, lookAfterSeconds, scope });
  const details = {
    code: "RESOURCE_EXHAUSTED",
    reason: "NOT_NOW",
    retryAfterSeconds,
    scope,
  } as const;
  return throttleError(message, details);
}

function deadlineExceeded(timeoutNanos: bigint, lastError: string | undefined): ThrottleError {
  const message = `no slot within timeoutSeconds, which is ${secondsOf(timeoutNanos)}`;
  const details = { code: "DEADLINE_EXCEEDED", reason: "DEADLINE_EXCEEDED" } as const;
  return throttleError(message + causeSuffix(lastError), details);
}

function causeSuffix(lastError: string | undefined): string {
  return lastError === undefined ? "" : ` (${lastError})`;
}
