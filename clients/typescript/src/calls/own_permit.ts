import type { Usage } from "../connection.js";
import { InvalidRequestError, NotOpenError, ThrottleError } from "../errors.js";
import type { OwnHold } from "../hold.js";
import type { Places } from "../nesting/outer_call.js";
import { reportFor, type Observation, type ObserveOptions, type Report } from "../observation.js";
import type { Reconciled, ReconcileOptions } from "../permit.js";
import { parseOptions, parseUsage } from "../arguments/request.js";
import { boolean } from "../arguments/values.js";

/** The base of this package's permits, which ties the end of a hold to that of its permit. */
export abstract class OwnPermit {
  /** Set by an adaptor, which ends the hold itself when the body of the response has ended. */
  keepsHold = false;
  /** Set if it has a hold. */
  places: Places | undefined;

  constructor(readonly hold: OwnHold | undefined) {}

  abstract readonly wantsReadings: boolean;

  /** Passes a report on, without waiting for anything. */
  protected abstract report(report: Report): void;

  /** Ends the permit without its hold. Returns whether the permit was open. */
  protected abstract finish(): boolean;

  protected abstract get isGivenBack(): boolean;

  /** Ends the permit, and replaces its estimate. Rejects if that has changed nothing. */
  protected abstract correct(usage: Usage): Promise<Reconciled>;

  async reconcile(usage: Usage, options: ReconcileOptions = {}): Promise<Reconciled> {
    const parsed = parseUsage(usage);
    const isStrict = boolean("strict", parseOptions(options, ["strict"])["strict"] ?? false);
    this.checkNotHandedOn();
    if (this.isGivenBack) throw notOpen("the permit was given back: it has no tokens to reconcile");
    try {
      return await this.correct(parsed);
    } catch (error) {
      // The call is paid for, so its caller must not lose the answer to our bookkeeping.
      const isBookkeeping =
        error instanceof ThrottleError && !(error instanceof InvalidRequestError);
      if (isStrict || !isBookkeeping) throw error;
      const none = { tokens: 0, inputTokens: 0, outputTokens: 0 };
      return { refunded: none, overage: { ...none } };
    }
  }

  done(): void {
    if (this.finish() && !this.keepsHold) void this.hold?.end();
  }

  handOn(): string | undefined {
    const text = this.hold?.handOn();
    this.finish();
    return text;
  }

  observe(observation?: Observation, options?: ObserveOptions): void {
    const report = reportFor(this, observation, options);
    if (report !== undefined) this.report(report);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.done();
    await this.hold?.endSent();
  }

  /** A give-back or a reconcile would free the places of the next holder. */
  protected checkNotHandedOn(): void {
    if (this.hold?.isHandedOn === true) throw notOpen("the hold of the permit was handed on");
  }
}

/** Creates the error for a permit that cannot be given back or reconciled. */
export function notOpen(message: string): NotOpenError {
  return new NotOpenError(message, { code: "NOT_FOUND", reason: "NOT_OPEN" });
}
