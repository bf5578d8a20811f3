import type { TestContext } from "node:test";

import { Turnstile, type ConnectionWithLimit } from "../../src/index.js";
import { NodeLink } from "../../src/session/node_link.js";
import { impatiently } from "./patience.js";

let connections = 0;

/** Creates a connection that no other test uses. */
export function connection(
  requestCount: number,
  windowSeconds: number,
  niceness = 0,
): ConnectionWithLimit {
  connections += 1;
  return {
    platform: "slack",
    connection: `acme-${connections}`,
    niceness,
    rateLimit: { requestCount, windowSeconds },
  };
}

/** Creates a client that is closed after the test. It uses the first node first. */
export function client(t: TestContext, ...nodes: string[]): Turnstile {
  // A client begins with a random node.
  const random = t.mock.method(Math, "random", () => 0);
  const turnstile = new Turnstile({ nodes });
  random.mock.restore();
  t.after(async () => {
    // Some nodes of tests never confirm the end of a session.
    await impatiently(() => turnstile.close());
  });
  return turnstile;
}

/**
 * Keeps sessions open while no request waits, until the end of the test or a call of the returned
 * function. They would end after 100 ms, which is less than a stall on a busy machine.
 */
export function keepSessionsOpen(t: TestContext): () => void {
  const { mock } = t.mock.method(NodeLink.prototype, "disconnectWhenIdle", () => undefined);
  return () => {
    mock.restore();
  };
}
