/**
 * Tells the operator why calls get no answer when the cluster cannot grant.
 *
 * A client with one address keeps its session with an isolated node, so that its requests keep
 * their positions. The session then looks like one whose requests wait for a full limit. `/readyz`
 * tells the two apart, and has the cause and the remedy.
 */
import { clock } from "./clock.js";
import type { Identity } from "./credentials.js";
import { callHttp } from "./http_call.js";
import { parseObject } from "./json_call.js";
import type { ClientLog } from "./log.js";

/** Time without answers after which a node is asked for the reason. An election takes less. */
const CHECK_MS = 3000;

const REPLY_TIMEOUT_MS = 2000;

/** What a `ReadinessWatch` watches. */
export interface Watched {
  /** The start of the warning, before the node's reason. */
  readonly message: string;
  readonly identity: Identity;
  /** The nodes to ask, in order. The first one that answers decides. */
  addresses(): readonly string[];
  isWaiting(): boolean;
  readonly log: ClientLog;
  /** Called every few seconds during waits. */
  onCheck?(): void;
}

/** Warns if a wait gets no answer, and the node is not ready. */
export class ReadinessWatch {
  readonly #watched: Watched;
  #timer: NodeJS.Timeout | undefined;
  #hasAnswer = false;

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  /** A wait begins. The node is asked even if it ends without an answer before, as a try does. */
  onWait(): void {
    if (this.#timer !== undefined) return;
    this.#hasAnswer = false;
    this.#timer = clock.setTimeout(() => void this.#check(), CHECK_MS).unref();
  }

  /** A node has granted a request, or reported that its limit is full. */
  onAnswer(): void {
    this.#hasAnswer = true;
  }

  stop(): void {
    clock.clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  async #check(): Promise<void> {
    const timer = this.#timer;
    const { log, message } = this.#watched;
    this.#watched.onCheck?.();
    const mayWarn = !this.#hasAnswer && log.mayWarn("TURNSTILE_NOT_READY");
    const reason = mayWarn ? await whyNotReady(this.#watched) : undefined;
    if (this.#timer !== timer) return;
    if (reason !== undefined) log.warn("TURNSTILE_NOT_READY", `${message}: ${reason}`);
    this.#timer = undefined;
    if (this.#watched.isWaiting()) this.onWait();
  }
}

async function whyNotReady(watched: Watched): Promise<string | undefined> {
  for (const address of watched.addresses()) {
    const answer = await callHttp(
      address,
      watched.identity,
      "GET",
      "/readyz",
      undefined,
      REPLY_TIMEOUT_MS,
    ).catch(() => undefined);
    if (answer?.status === 200) return undefined;
    const detail = answer?.status === 503 ? parseObject(answer.text)?.["detail"] : undefined;
    if (typeof detail === "string") return `${address}: ${detail}`;
  }
  return undefined;
}
