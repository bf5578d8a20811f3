/** The embedded nodes of this process, for the plain functions. */

/** A client that uses the embedded node of its process. */
export interface Follower {
  /** The process has got its first embedded node. */
  nodeStarted(): void;
  /** The node that `embeddedNode` has returned so far stops when the result resolves. */
  nodeClosing(): Promise<void>;
}

export const NO_PEERS =
  "the embedded node has no peers, so each worker that starts one has limits of its own; to " +
  "share the limits, set peers, or use Turnstile.local() on one machine";

/** Oldest first. */
let names: readonly string[] = [];

export const followers = new Set<Follower>();

/**
 * Returns the name of the oldest open node. A second node does not replace the first, because it
 * may not know the first one's charges.
 */
export function embeddedNode(): string | undefined {
  return names[0];
}

export function addEmbedded(name: string): void {
  names = [...names, name];
  if (names.length === 1) for (const follower of followers) follower.nodeStarted();
}

/** Resolves when no follower needs the node any more. */
export async function removeEmbedded(name: string): Promise<void> {
  const isFollowed = name === embeddedNode();
  names = names.filter((other) => other !== name);
  if (isFollowed) await Promise.all([...followers].map((follower) => follower.nodeClosing()));
}
