/**
 * What the tests of backlogs share. Their windows are long, and an operator frees the slots, so
 * nothing depends on the speed of the machine.
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { TestContext } from "node:test";

import {
  Turnstile,
  type AnyConnection,
  type ConnectionWithLimit,
  type Permit,
} from "../../src/index.js";
import { operate, run, TURNSTILE, until, waitersOf } from "./processes.js";

export const HOUR = 3600;

/** Returns a new connection. */
export function limited(requestCount: number, windowSeconds = HOUR): ConnectionWithLimit {
  const rateLimit = { requestCount, windowSeconds };
  return { platform: "slack", connection: randomUUID(), rateLimit };
}

/** Operates the connections of a node, and takes their slots as another process would. */
export class Operator {
  readonly client: Turnstile;

  constructor(
    t: TestContext,
    readonly address: string,
  ) {
    this.client = new Turnstile({ nodes: [address] });
    t.after(() => this.client.close());
  }

  /** Returns a connection whose only slot is taken, until the test gives the permit back. */
  async blocked(): Promise<[ConnectionWithLimit, Permit]> {
    const one = limited(1);
    return [one, await this.client.acquire(one)];
  }

  /** Pauses a connection for an hour. */
  async paused(one: ConnectionWithLimit): Promise<ConnectionWithLimit> {
    await this.client.penalize(one, HOUR);
    return one;
  }

  async resume(one: ConnectionWithLimit): Promise<void> {
    await operate(this.address, "resume", one);
  }

  /** Sets a limit that no test reaches. */
  async raise({ platform, connection }: ConnectionWithLimit): Promise<void> {
    const pattern = `${platform}/${connection}`;
    const limit = ["--limit", "1000/h", "--replace-all"];
    await run(TURNSTILE, ["limits", "set", pattern, ...limit, "--node", this.address]);
  }

  /** Frees all slots, as the end of a window does. */
  async reset({ platform, connection }: ConnectionWithLimit): Promise<void> {
    const url = `http://${this.address}/v1/connections/${platform}/${connection}/reset`;
    assert.equal((await fetch(url, { method: "POST" })).status, 204);
  }

  async waiters(one: AnyConnection, count: number): Promise<void> {
    const areThere = async () => (await waitersOf(this.address, one)) === count;
    await until(`${count} requests wait`, areThere);
  }
}
