/**
 * The holds of a client. They belong to no session, and are renewed and ended by their permits at
 * any node. They go on after `close`, because their calls do.
 */
import { detached } from "../base/context.js";
import { GrpcError } from "../grpc/status.js";
import { FLUSH_MS, notHeld, type Ending } from "../hold.js";
import type { NodeCalls } from "../session/node_calls.js";
import { UnconfirmedSends } from "../session/unconfirmed_sends.js";
import { Ends } from "./ends.js";
import type { HoldNodes } from "./hold_nodes.js";
import { LeasedHold, nowMs, type HoldListener, type Lease } from "./leased_hold.js";
import { Renewals, resultOf, UNANSWERED } from "./renewals.js";

export class Holds implements HoldListener {
  readonly #nodes: HoldNodes;
  readonly #renewals: Renewals;
  readonly #ends: Ends;
  readonly #unconfirmed = new UnconfirmedSends();
  #isClosed = false;

  constructor(nodes: HoldNodes) {
    this.#nodes = nodes;
    this.#renewals = new Renewals(nodes);
    this.#ends = new Ends(nodes, () => {
      this.#disconnectIfOver();
    });
  }

  /** Begins to renew the hold of a permit. */
  add(token: Uint8Array, lease: Lease): LeasedHold {
    const hold = new LeasedHold(this, token, lease);
    this.#renewals.add(hold);
    return hold;
  }

  /** Ends the hold of a grant that starts no call. */
  endUnused(token: Uint8Array, lease: Lease): void {
    this.free(new LeasedHold(this, token, lease));
  }

  /** Renews the hold of another client's permit, and keeps renewing it. */
  async takeOver(token: Uint8Array, calls: NodeCalls): Promise<LeasedHold> {
    const result = await calls.make(async (node, withinMs) => {
      const sentAtMs = nowMs();
      const result = resultOf((await node.renew([token], withinMs))[0], sentAtMs);
      if (result === "unanswered") throw GrpcError.unavailable(UNANSWERED);
      return result;
    });
    if (result === "not held") throw notHeld();
    return this.add(token, result);
  }

  stopRenewing(hold: LeasedHold): void {
    this.#renewals.remove(hold);
    this.#disconnectIfOver();
  }

  free(hold: LeasedHold): Ending {
    const ending = detached(() => this.#ends.add(hold));
    this.#unconfirmed.add(ending.confirmed);
    return ending;
  }

  /** Resolves when the nodes have confirmed all ends, or after `FLUSH_MS`. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#unconfirmed.settled(FLUSH_MS);
    this.#disconnectIfOver();
  }

  #disconnectIfOver(): void {
    if (this.#isClosed && this.#renewals.isEmpty && this.#ends.isEmpty) this.#nodes.close();
  }
}
