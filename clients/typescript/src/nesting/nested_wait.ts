import { NestedCallError } from "../errors.js";
import type { FullLimit } from "./deadlock.js";
import { awaiting, type OuterCall } from "./outer_call.js";

/** What a client does for a nested request that waits. */
export interface WaitingRequest {
  /** Resolves with `undefined` if no limit on concurrent calls blocks it. Rejects if unknown. */
  fullLimit(): Promise<FullLimit | undefined>;
  /** Takes it out of the queue with an error. */
  fail(error: NestedCallError): void;
}

/** The wait of a call that is made inside calls with holds on the same connection. */
export class NestedWait {
  /** The outer calls that were waiting for it at the last `probe`. */
  awaitedBy: readonly OuterCall[] = [];
  readonly #outers: readonly OuterCall[];
  readonly #onEnd: () => void;
  #resume: (() => void) | undefined;
  #isOver = false;

  constructor(
    readonly request: WaitingRequest,
    outers: readonly OuterCall[],
    onEnd: () => void,
  ) {
    this.#outers = outers;
    this.#onEnd = onEnd;
  }

  /** Resolves after `end`. The caller must await it, because `probe` looks at what does. */
  async ended(): Promise<void> {
    while (!this.#isOver) {
      await new Promise<void>((resolve) => (this.#resume = resolve));
      this.#findAwaiting();
    }
  }

  /** Updates `awaitedBy` in the next microtask. */
  probe(): void {
    this.#resume?.();
  }

  /** The request has left the queue. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#onEnd();
    this.#resume?.();
  }

  #findAwaiting(): void {
    if (!this.#isOver) this.awaitedBy = awaiting(this.#outers);
  }
}

/** Creates the error of a call that waits for a place of `outer`. */
export function nestedCall(outer: OuterCall, full: FullLimit): NestedCallError {
  const { platform, connection, label, requestId } = outer.places;
  const { scope, maxConcurrent, reserve } = full;
  const call = [
    `connection ${JSON.stringify(`${platform}/${connection}`)}`,
    ...(scope === undefined ? [] : [`scope ${JSON.stringify(scope)}`]),
    ...(label === "" ? [] : [`label ${JSON.stringify(label)}`]),
    `request id ${JSON.stringify(requestId)}`,
    ...(outer.functionName === "" ? [] : [`function ${outer.functionName}`]),
  ];
  const limit =
    `${maxConcurrent} concurrent call${maxConcurrent === 1 ? "" : "s"}` +
    (reserve === 0 ? "" : `, less its reserve of ${reserve},`);
  const message =
    `this call can never get a place: it is made inside another call (${call.join(", ")}), and ` +
    `the limit of ${limit} is taken by calls that wait for calls inside them; make it before or ` +
    "after the outer call, or raise the limit";
  return new NestedCallError(message, {
    code: "FAILED_PRECONDITION",
    reason: "NESTED_CALL",
    scope,
  });
}
