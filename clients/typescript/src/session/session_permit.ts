import type { Usage } from "../connection.js";
import { withOrderAliases } from "../deprecated.js";
import { secondsOf } from "../duration.js";
import { NotOpenError } from "../errors.js";
import type { Permit, PermitOrder, Reconciled } from "../permit.js";
import { parseUsage } from "../request.js";
import { timeToStart, type ParsedGrant } from "./grant.js";

/** Receives the actions of a permit's holder. */
export interface PermitListener {
  /** The call starts. */
  start(permit: SessionPermit): void;
  /** The call has ended. */
  done(permit: SessionPermit): void;
  /** The call was not started and will not be. */
  giveBack(permit: SessionPermit): Promise<void>;
  /** The call has ended and has used these tokens. */
  reconcile(permit: SessionPermit, usage: Usage): Promise<Reconciled>;
}

/** A permit that a node granted in a session. */
export class SessionPermit implements Permit {
  readonly #listener: PermitListener;
  #state: "held" | "released" | "given back" = "held";
  #hasStarted = false;
  /** The running or successful `giveBack`. Unset after a failure, so that the caller can retry. */
  #givenBack: Promise<void> | undefined;
  /** Whether the start of the call was reported to the node. */
  isStartReported = false;

  constructor(
    listener: PermitListener,
    /** Number of the session in which it was granted. */
    readonly session: number,
    readonly requestId: string,
    readonly grant: ParsedGrant,
  ) {
    this.#listener = listener;
  }

  get waitedSeconds(): number {
    return secondsOf(this.grant.waitedNanos);
  }

  get order(): PermitOrder {
    return withOrderAliases(this.grant.order);
  }

  get startWithinSeconds(): number {
    const left = timeToStart(this.grant, process.hrtime.bigint());
    if (left === undefined) return Infinity;
    return left > 0n ? secondsOf(left) : 0;
  }

  get isHeld(): boolean {
    return this.#state === "held";
  }

  start(): void {
    if (this.#hasStarted || !this.isHeld) return;
    this.#hasStarted = true;
    this.#listener.start(this);
  }

  release(): void {
    if (this.#state !== "held") return;
    this.#state = "released";
    this.#listener.done(this);
  }

  async giveBack(): Promise<void> {
    if (this.#state === "released")
      throw notOpen("the permit was released before: its slot stays used");
    this.#state = "given back";
    this.#givenBack ??= this.#listener.giveBack(this).catch((error: unknown) => {
      this.#givenBack = undefined;
      throw error;
    });
    await this.#givenBack;
  }

  async reconcile(usage: Usage): Promise<Reconciled> {
    const parsed = parseUsage(usage);
    if (this.#state === "given back") {
      throw notOpen("the permit was given back: it has no tokens to reconcile");
    }
    const reconciled = this.#listener.reconcile(this, parsed);
    this.release();
    return await reconciled;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.release();
    await Promise.resolve();
  }
}

function notOpen(message: string): NotOpenError {
  return new NotOpenError(message, { code: "NOT_FOUND", reason: "NOT_OPEN" });
}
