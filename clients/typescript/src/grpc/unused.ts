/**
 * Lets a new client close the connections that earlier clients of this process are not using.
 *
 * A development server loads modules again after each edit, and never closes their clients. A
 * client that is still needed connects again with its next call.
 */

/** All copies of this package share the set, so its type must not change. */
const KEY = Symbol.for("@turnstile/client/unused-connections");

export interface Unused {
  readonly address: string;
  close(): void;
}

/** The connections without streams. */
export const unused = ((globalThis as Record<symbol, Set<Unused> | undefined>)[KEY] ??=
  new Set<Unused>());

export function closeUnused(address: string): void {
  for (const connection of unused) if (connection.address === address) connection.close();
}
