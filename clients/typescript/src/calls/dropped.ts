/**
 * Ends the permits and holds that their callers have dropped.
 *
 * The client refers to each open permit and hold, so callers get handles, and the garbage
 * collection of a handle ends what it stands for. A fake has no handles, because the results of a
 * test must not depend on the garbage collector.
 */
import { clock } from "../base/clock.js";
import type { Usage } from "../connection.js";
import type { Hold, OwnHold } from "../hold.js";
import { LeasedHold } from "../holds/leased_hold.js";
import type { Observation, ObserveOptions } from "../observation.js";
import type { Permit, PermitOrder, Reconciled, ReconcileOptions } from "../permit.js";
import { SessionPermit } from "../session/session_permit.js";

const droppedPermits = new FinalizationRegistry<SessionPermit>((permit) => {
  permit.abandon();
});

const droppedHolds = new FinalizationRegistry<OwnHold>((hold) => {
  // A listener of its signal relies on the hold, so a later collection looks again.
  if (hold.isWatched) droppedHolds.register({}, hold);
  else void hold.end();
});

/** Returns the permit for a caller that ends it itself. */
export function permitForCaller(permit: Permit): Permit {
  return permit instanceof SessionPermit ? new PermitHandle(permit) : permit;
}

/** Returns the hold for a caller that ends it itself. */
export function holdForCaller(hold: Hold): Hold {
  return hold instanceof LeasedHold ? new HoldHandle(hold) : hold;
}

class PermitHandle implements Permit {
  readonly requestId: string;
  readonly hold: Hold | undefined;
  readonly #permit: SessionPermit;

  constructor(permit: SessionPermit) {
    this.requestId = permit.requestId;
    this.hold = permit.hold && new HoldHandle(permit.hold);
    this.#permit = permit;
    permit.heldFrom = clock.nanos();
    droppedPermits.register(this, permit);
  }

  get waitedSeconds(): number {
    return this.#permit.waitedSeconds;
  }

  get order(): PermitOrder {
    return this.#permit.order;
  }

  get startWithinSeconds(): number {
    return this.#permit.startWithinSeconds;
  }

  get wantsReadings(): boolean {
    return this.#permit.wantsReadings;
  }

  start(): void {
    this.#permit.start();
  }

  done(): void {
    this.#permit.done();
  }

  handOn(): string | undefined {
    return this.#permit.handOn();
  }

  observe(observation?: Observation, options?: ObserveOptions): void {
    this.#permit.observe(observation, options);
  }

  async giveBack(): Promise<void> {
    await this.#permit.giveBack();
  }

  async reconcile(usage: Usage, options?: ReconcileOptions): Promise<Reconciled> {
    return await this.#permit.reconcile(usage, options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#permit[Symbol.asyncDispose]();
  }
}

class HoldHandle implements Hold {
  readonly #hold: OwnHold;

  constructor(hold: OwnHold) {
    this.#hold = hold;
    droppedHolds.register(this, hold);
  }

  get signal(): AbortSignal {
    return this.#hold.signal;
  }

  get isLost(): boolean {
    return this.#hold.isLost;
  }

  async end(): Promise<void> {
    await this.#hold.end();
  }

  handOn(): string {
    return this.#hold.handOn();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#hold.end();
  }
}
