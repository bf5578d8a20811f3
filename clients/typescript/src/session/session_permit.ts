import { clock } from "../base/clock.js";
import type { Usage } from "../connection.js";
import { secondsOf } from "../base/duration.js";
import type { OwnHold } from "../hold.js";
import type { Report } from "../observation.js";
import { notOpen, OwnPermit } from "../calls/own_permit.js";
import type { Permit, PermitOrder, Reconciled } from "../permit.js";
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
  /** The platform has answered the call. The permit may have ended. */
  observe(permit: SessionPermit, report: Report): void;
}

/** A permit that a node granted in a session. */
export class SessionPermit extends OwnPermit implements Permit {
  readonly #listener: PermitListener;
  #state: "held" | "done" | "given back" = "held";
  #hasStarted = false;
  /** The running or successful `giveBack`. Unset after a failure, so that the caller can retry. */
  #givenBack: Promise<void> | undefined;
  /** Whether the start of the call was reported to the node. */
  isStartReported = false;
  /** When a caller got the permit to end it itself, by the monotonic clock. */
  heldFrom: bigint | undefined;
  /** When the call has started, by the same clock. Only set if the node uses its duration. */
  timedFrom: bigint | undefined;
  /** How the call has ended. Not set if the permit was dropped or handed on. */
  outcome: "returned" | "failed" | undefined;
  /** The whole wait of its call, if that has not taken exactly one request. */
  waitedNanos: bigint | undefined;

  constructor(
    listener: PermitListener,
    /** Number of the session in which it was granted, unless it was detached from that session. */
    public session: number | undefined,
    /** The id by which the node knows the request. */
    readonly id: string,
    readonly grant: ParsedGrant,
    hold: OwnHold | undefined,
    readonly requestId = id,
  ) {
    super(hold);
    this.#listener = listener;
  }

  get waitedSeconds(): number {
    return secondsOf(this.waitedNanos ?? this.grant.waitedNanos);
  }

  get order(): PermitOrder {
    return this.grant.order;
  }

  get startWithinSeconds(): number {
    const left = timeToStart(this.grant, clock.nanos());
    if (left === undefined) return Infinity;
    return left > 0n ? secondsOf(left) : 0;
  }

  override get wantsReadings(): boolean {
    return this.grant.wantsReadings;
  }

  get isHeld(): boolean {
    return this.#state === "held";
  }

  start(): void {
    if (this.#hasStarted || !this.isHeld) return;
    this.#hasStarted = true;
    if (this.grant.reportWithin !== undefined) this.timedFrom = clock.nanos();
    this.#listener.start(this);
  }

  override done(): void {
    this.outcome ??= "returned";
    super.done();
  }

  /** Ends a permit that its caller has dropped. The caller may still have the hold. */
  abandon(): void {
    if (!this.isHeld) return;
    // The end reports that the call has started, so it waits for the latest possible start.
    const leftNanos = timeToStart(this.grant, clock.nanos()) ?? 0n;
    clock.setTimeout(() => this.finish(), Math.max(Number(leftNanos) / 1e6, 0)).unref();
  }

  protected override report(report: Report): void {
    this.#listener.observe(this, report);
  }

  protected override finish(): boolean {
    if (this.#state !== "held") return false;
    this.#state = "done";
    this.#listener.done(this);
    return true;
  }

  async giveBack(): Promise<void> {
    this.checkNotHandedOn();
    if (this.#state === "done") throw notOpen("the permit has ended: its slot stays used");
    this.#state = "given back";
    this.#givenBack ??= this.#endHoldBy(() => this.#listener.giveBack(this)).catch(
      (error: unknown) => {
        this.#givenBack = undefined;
        throw error;
      },
    );
    await this.#givenBack;
  }

  protected override get isGivenBack(): boolean {
    return this.#state === "given back";
  }

  protected override async correct(usage: Usage): Promise<Reconciled> {
    const reconciled = this.#endHoldBy(() => this.#listener.reconcile(this, usage));
    // A caller that knows the used tokens has the answer of its platform.
    this.done();
    return await reconciled;
  }

  #endHoldBy<T>(request: () => Promise<T>): Promise<T> {
    return this.hold?.endBy(request) ?? request();
  }
}
