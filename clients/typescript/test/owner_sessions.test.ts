/** A busy client with two scripted nodes. The second one owns all connections. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import type { SessionRequest } from "../src/gen/turnstile/v1/throttle_pb.js";
import type { ConnectionWithLimit } from "../src/index.js";
import { acquireOf, fail, grant } from "./support/answers.js";
import { client, connection, keepSessionsOpen } from "./support/client.js";
import { stopClocks } from "./support/clock.js";
import { until } from "./support/processes.js";
import { startProxy } from "./support/proxy.js";
import { startScriptedNode, type Respond } from "./support/scripted_node.js";

const [FIRST, OWNER] = [1n, 2n];

/** Requests with this cost or more are never granted. */
const WAITING_COST = 2;

/** The owner answers requests for this connection as a node that cannot serve. */
const FAILING = connection(1_000_000, 1);

/** Starts the nodes, and a client that is busy until it has used the owner. */
async function busyClient(t: TestContext) {
  // A client counts its detours for a second, and a busy machine makes few calls in that time.
  const advance = stopClocks(t);
  const arrivals: { node: bigint; cost: number }[] = [];
  const endedSessions: bigint[] = [];
  const start = (node: bigint) => {
    const onRequest = (request: SessionRequest, respond: Respond) => {
      if (request.message.case !== "acquire" && request.message.case !== "tryAcquire") return;
      const cost = acquireOf(request).cost ?? 1;
      arrivals.push({ node, cost });
      if (cost >= WAITING_COST) return;
      if (node === OWNER && acquireOf(request).key?.connection === FAILING.connection) {
        fail(respond, acquireOf(request), 14);
        return;
      }
      grant(respond, request, { deliveryMs: 60_000n, ownerNode: node === OWNER ? 0n : OWNER });
    };
    return startScriptedNode(t, onRequest, { id: node, onEnd: () => endedSessions.push(node) });
  };
  const owner = await startProxy(t, await start(OWNER));
  const first = await startProxy(t, await start(FIRST));
  const turnstile = client(t, first.address, owner.address);
  const useOwner = async (of: ConnectionWithLimit) => {
    await until("the client uses the owner", async () => {
      await Promise.all(Array.from({ length: 60 }, () => turnstile.throttle(of, () => 0)));
      return arrivals.some(({ node }) => node === OWNER);
    });
    arrivals.length = endedSessions.length = 0;
  };
  const one = connection(1_000_000, 1);
  await useOwner(one);
  return { turnstile, one, first, owner, arrivals, endedSessions, useOwner, advance };
}

test("a client that is no longer busy does not depend on the former owner", async (t) => {
  const letSessionsEnd = keepSessionsOpen(t);
  const { turnstile, one, owner, endedSessions } = await busyClient(t);
  letSessionsEnd();
  await turnstile.throttle(one, () => 0);
  await until("the idle session has ended", () => endedSessions.includes(OWNER));
  owner.mute();
  assert.equal(await turnstile.tryThrottle(one, () => "ran"), "ran");
});

test("a request for the owner does not overtake those that are not sent yet", async (t) => {
  keepSessionsOpen(t);
  const { turnstile, arrivals } = await busyClient(t);
  const wait = (of: ConnectionWithLimit, cost: number) =>
    void turnstile.throttle(of, () => 0, { cost }).catch(() => undefined);
  const [other, earlier, LAST_COST] = [connection(1_000_000, 1), 5000, WAITING_COST + 1];
  const learnsOwner = turnstile.throttle(other, () => 0);
  for (let sent = 0; sent < earlier; sent++) wait(other, WAITING_COST);
  await learnsOwner;
  wait(other, LAST_COST);
  await until("the last request arrives", () => arrivals.some(({ cost }) => cost === LAST_COST));
  const position = arrivals.findIndex(({ cost }) => cost === LAST_COST);
  assert.equal(arrivals[position]?.node, OWNER);
  // It may still pass those that are on their way.
  assert.ok(position > earlier / 2, `it arrived as number ${position}`);
});

test("sessions that were replaced leave no connection open", async (t) => {
  const { turnstile, first, useOwner, advance } = await busyClient(t);
  // Each time, a session moves from the owner to the first node, and is replaced later.
  for (let failures = 0; failures < 3; failures++) {
    await useOwner(FAILING);
    advance(10_000);
  }
  await turnstile.close();
  await until("no connection is open", async () => (await first.connections()) === 0);
});
