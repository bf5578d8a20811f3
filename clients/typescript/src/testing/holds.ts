/**
 * The holds of a fake client. While the cluster is reachable, a hold is renewed at every moment, so
 * its lease runs from the start of an outage, or from the moment at which it is handed on.
 */
import { notHeld, OwnHold, type Ending } from "../hold.js";

/** What the nodes know of a hold. Times are by the fake clock, in nanoseconds. */
interface Held {
  readonly token: Uint8Array;
  readonly lease: bigint;
  readonly free: () => void;
  /** The objects that renew it. There are two if a hold was taken over twice. */
  readonly holders: Set<FakeHold>;
  /** Time of the last renewal. Not set while it is being renewed. */
  renewedAt: bigint | undefined;
}

class FakeHold extends OwnHold {
  readonly #onStop: () => void;
  readonly #onEnd: () => void;

  constructor(token: Uint8Array, effects: Record<"onStop" | "onEnd", () => void>) {
    super(token);
    this.#onStop = effects.onStop;
    this.#onEnd = effects.onEnd;
  }

  /** The fake clock stops at each loss. */
  protected override readonly isOverdue = false;

  protected override stopRenewing(): void {
    this.#onStop();
  }

  protected override free(): Ending {
    this.#onEnd();
    return { sent: Promise.resolve(), confirmed: Promise.resolve() };
  }
}

export class FakeHolds {
  readonly #now: () => bigint;
  readonly #held = new Map<string, Held>();
  #issued = 0;
  #isReachable = true;

  constructor(now: () => bigint) {
    this.#now = now;
  }

  /** Number of holds that have their places. */
  get size(): number {
    return this.#held.size;
  }

  /** Begins a hold. `free` is called once, when it ends or its lease runs out. */
  add(lease: bigint, free: () => void): OwnHold {
    this.#issued += 1;
    const token = Buffer.from(`fake-permit-${this.#issued}.`);
    const held = { token, lease, free, holders: new Set<FakeHold>(), renewedAt: undefined };
    this.#held.set(keyOf(token), held);
    return this.#holderOf(held);
  }

  /** @throws NotOpenError if the permit has no hold. */
  takeOver(token: Uint8Array): OwnHold {
    const held = this.#held.get(keyOf(token));
    if (held === undefined) throw notHeld();
    return this.#holderOf(held);
  }

  /** Frees the places of a permit, if it has any. */
  #end(token: Uint8Array): void {
    const held = this.#held.get(keyOf(token));
    if (held === undefined) return;
    this.#held.delete(keyOf(token));
    for (const holder of [...held.holders]) holder.lose("it has ended at the nodes");
    held.free();
  }

  setReachable(isReachable: boolean): void {
    this.#isReachable = isReachable;
    for (const held of this.#held.values()) this.#update(held);
  }

  /** The time of the next loss, or of the next end of a lease. */
  nextEventAt(): bigint | undefined {
    let next: bigint | undefined;
    for (const held of this.#held.values()) {
      const at = eventOf(held);
      if (at !== undefined && (next === undefined || at < next)) next = at;
    }
    return next;
  }

  /** Informs the holders whose holds are lost now, and ends the leases that have run out. */
  expire(): void {
    for (const held of [...this.#held.values()]) {
      const at = eventOf(held);
      if (at === undefined || at > this.#now()) continue;
      if (held.holders.size === 0) this.#end(held.token);
      for (const holder of [...held.holders]) holder.lose("its lease was not renewed in time");
    }
  }

  #holderOf(held: Held): FakeHold {
    const holder = new FakeHold(held.token, {
      onStop: () => {
        held.holders.delete(holder);
        this.#update(held);
      },
      onEnd: () => {
        this.#end(held.token);
      },
    });
    held.holders.add(holder);
    this.#update(held);
    return holder;
  }

  #update(held: Held): void {
    const isRenewed = this.#isReachable && held.holders.size > 0;
    held.renewedAt = isRenewed ? undefined : (held.renewedAt ?? this.#now());
  }
}

function keyOf(token: Uint8Array): string {
  return Buffer.from(token).toString("base64url");
}

function eventOf({ renewedAt, lease, holders }: Held): bigint | undefined {
  if (renewedAt === undefined) return undefined;
  return renewedAt + (holders.size > 0 ? (lease * 9n) / 10n : lease);
}
