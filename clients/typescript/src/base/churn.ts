/**
 * A map and a set that live long, while each call adds an entry and soon removes it.
 *
 * V8 replaces the table of such a collection again and again. Once a table is in the old
 * generation, all its successors are created there. The abandoned tables still refer to their
 * entries, so the objects of every call would be copied twice and stay until a full collection.
 * A copy of the collection begins in the young generation again.
 *
 * An iterator must not be used after a removal, because it may belong to an earlier copy.
 */

const MIN_REMOVALS = 1000;

/** Large collections are copied less often, so that a removal takes constant time on average. */
const REMOVALS_PER_ENTRY = 4;

function isCopyDue(removals: number, size: number): boolean {
  return removals > MIN_REMOVALS + REMOVALS_PER_ENTRY * size;
}

/** A `Map` whose removed entries are cheap to collect. */
export class ChurnMap<K, V> {
  #entries = new Map<K, V>();
  #removals = 0;

  get size(): number {
    return this.#entries.size;
  }

  has(key: K): boolean {
    return this.#entries.has(key);
  }

  get(key: K): V | undefined {
    return this.#entries.get(key);
  }

  set(key: K, value: V): void {
    this.#entries.set(key, value);
  }

  delete(key: K): boolean {
    if (!this.#entries.delete(key)) return false;
    this.#removals += 1;
    if (isCopyDue(this.#removals, this.size)) {
      this.#entries = new Map(this.#entries);
      this.#removals = 0;
    }
    return true;
  }

  clear(): void {
    this.#entries = new Map();
  }

  keys(): IterableIterator<K> {
    return this.#entries.keys();
  }

  values(): IterableIterator<V> {
    return this.#entries.values();
  }

  [Symbol.iterator](): IterableIterator<[K, V]> {
    return this.#entries.entries();
  }
}

/** A `Set` whose removed items are cheap to collect. */
export class ChurnSet<T> {
  #items = new Set<T>();
  #removals = 0;

  get size(): number {
    return this.#items.size;
  }

  has(item: T): boolean {
    return this.#items.has(item);
  }

  add(item: T): void {
    this.#items.add(item);
  }

  delete(item: T): boolean {
    if (!this.#items.delete(item)) return false;
    this.#removals += 1;
    if (isCopyDue(this.#removals, this.size)) {
      this.#items = new Set(this.#items);
      this.#removals = 0;
    }
    return true;
  }

  clear(): void {
    this.#items = new Set();
  }

  [Symbol.iterator](): IterableIterator<T> {
    return this.#items.values();
  }
}
