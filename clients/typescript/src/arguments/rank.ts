/** The option of a call that carries its rank. It is not public. */
export const RANK = Symbol("rank");

/**
 * Lets the requests of one call share a position in the queue. A client notes where the first
 * request with a rank has arrived, and queues the later ones there.
 */
export class Rank {
  /** Work that outlives the call must not stay ahead of other calls. */
  isOver = false;
}
