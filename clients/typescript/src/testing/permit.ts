import type { Usage } from "../connection.js";
import { OwnPermit } from "../deprecated.js";
import { NotOpenError } from "../errors.js";
import type { Permit, PermitOrder, Reconciled } from "../permit.js";
import { parseUsage } from "../request.js";

/** The effects of a permit on its fake client. */
export interface FakePermitEffects {
  readonly giveBack: () => void;
  /** Returns whether there is an estimate and its window has not passed. */
  readonly isEstimateOpen: () => boolean;
  readonly reconcile: (usage: Usage) => Reconciled;
}

/** A permit of a fake client. It never expires, because the fake clock stands still. */
export class FakePermit extends OwnPermit implements Permit {
  readonly startWithinSeconds = Infinity;
  #state: "held" | "done" | "given back" = "held";
  #reconciled: Reconciled | undefined;

  constructor(
    readonly requestId: string,
    readonly waitedSeconds: number,
    readonly order: PermitOrder,
    readonly effects: FakePermitEffects,
  ) {
    super();
  }

  start(): void {
    // Fake slots count from their grants, because no time passes between grant and start.
  }

  done(): void {
    if (this.#state === "held") this.#state = "done";
  }

  async giveBack(): Promise<void> {
    if (this.#state === "done") throw notOpen("the permit has ended: its slot stays used");
    if (this.#state === "held") {
      this.#state = "given back";
      this.effects.giveBack();
    }
    await Promise.resolve();
  }

  async reconcile(usage: Usage): Promise<Reconciled> {
    const parsed = parseUsage(usage);
    if (this.#state === "given back")
      throw notOpen("the permit was given back: it has no tokens to reconcile");
    this.done();
    if (!this.effects.isEstimateOpen()) {
      throw notOpen(
        "the permit has no estimate: no limit counts tokens, or the estimate's window has passed",
      );
    }
    // Only the first call counts.
    this.#reconciled ??= this.effects.reconcile(parsed);
    return await Promise.resolve(this.#reconciled);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.done();
    await Promise.resolve();
  }
}

function notOpen(message: string): NotOpenError {
  return new NotOpenError(message, { code: "NOT_FOUND", reason: "NOT_OPEN" });
}
