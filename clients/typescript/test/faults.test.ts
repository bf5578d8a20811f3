/** Nodes that answer with errors, in contrast to nodes that are unreachable. */
import assert from "node:assert/strict";
import { type OutgoingHttpHeaders } from "node:http2";
import { test, type TestContext } from "node:test";

import { NodeFault, NodeFaults } from "../src/wire/faults.js";
import {
  AllocationClient,
  RequestIdReusedError,
  throttledFetch,
  type Turnstile,
} from "../src/index.js";
import { fail, grant } from "./support/answers.js";
import { client, connection } from "./support/client.js";
import { simulateTime } from "./support/clock.js";
import { until } from "./support/processes.js";
import { startProxy } from "./support/proxy.js";
import { endWith, respondWith, startHttp2Server, startWebServer } from "./support/raw_servers.js";
import { startScriptedNode } from "./support/scripted_node.js";
import "./support/mockable_clock.js";

type Start = (t: TestContext) => Promise<string>;

const ending =
  (code: number): Start =>
  (t) =>
    startHttp2Server(t, (stream) => {
      endWith(stream, code);
    });

const responding =
  (headers: OutgoingHttpHeaders): Start =>
  (t) =>
    startHttp2Server(t, (stream) => {
      respondWith(stream, headers);
    });

/** Faults that the clients treat differently. The conformance cases have the others. */
const FAULTY = {
  INVALID_ARGUMENT: ending(3),
  "no status": responding({}),
  "a malformed node id": responding({ "turnstile-node": "x" }),
} satisfies Record<string, Start>;

const startSound: Start = (t) =>
  startScriptedNode(t, (request, respond) => {
    const { case: kind } = request.message;
    if (kind === "acquire" || kind === "tryAcquire") grant(respond, request);
  });

async function tryOpen(turnstile: Turnstile): Promise<string | null> {
  const call = (permit: unknown) => (permit === null ? "unthrottled" : "granted");
  return await turnstile.tryThrottle(connection(1, 1), call, { onUnreachable: "open" });
}

async function wait(turnstile: Turnstile): Promise<string> {
  return await turnstile.throttle(connection(1, 1), () => "granted", { timeoutSeconds: 60 });
}

function faultOf(address: string): object {
  return { name: "ThrottleError", message: new RegExp(`^${address}: `) };
}

for (const [kind, start] of Object.entries(FAULTY)) {
  test(`calls reject with a fault, unless another node serves: ${kind}`, async (t) => {
    const bad = await start(t);
    const turnstile = client(t, bad);
    await assert.rejects(tryOpen(turnstile), faultOf(bad));
    await assert.rejects(wait(turnstile), faultOf(bad));
    assert.equal(await tryOpen(client(t, bad, await startSound(t))), "granted");
  });
}

test("adaptors reject with the code and the message of a fault", async (t) => {
  const bad = await FAULTY.INVALID_ARGUMENT(t);
  const fetch = throttledFetch(client(t, bad), connection(1, 1));
  await assert.rejects(fetch(`http://${bad}/`), { code: "INVALID_ARGUMENT", message: /scripted/ });
});

test("one faulty node among silent ones is not an unreachable cluster", async (t) => {
  const runTime = simulateTime(t);
  const [bad, silent] = [await ending(13)(t), await startProxy(t, await startSound(t))];
  silent.mute();
  await runTime(assert.rejects(tryOpen(client(t, bad, silent.address)), faultOf(bad)));
});

test("only a certain fault is confirmed at the end of a long session", (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  for (const isCertain of [true, false]) {
    const faults = new NodeFaults();
    const confirmed = [1, 2].map(() => {
      faults.onAccepted();
      now += 60_000;
      return faults.onFailure("node", new NodeFault("scripted", "INTERNAL", "", isCertain));
    });
    assert.deepEqual(confirmed, [false, isCertain]);
  }
});

test("a node that refuses each new id does not let a try run", async (t) => {
  const address = await startScriptedNode(t, (request, respond) => {
    if (request.message.case === "tryAcquire") fail(respond, request.message.value, 6);
  });
  await assert.rejects(tryOpen(client(t, address)), RequestIdReusedError);
});

const SHARES = JSON.stringify({
  token: "t",
  allocations: [{ rate: 100, burst: 100, expiresInSeconds: 60 }],
  heartbeatIntervalSeconds: 10,
});

function allocationClient(t: TestContext, ...nodes: string[]): AllocationClient {
  const random = t.mock.method(Math, "random", () => 0);
  const created = new AllocationClient({ nodes, clientId: "worker" });
  random.mock.restore();
  t.after(() => created.stop());
  return created;
}

for (const answer of [
  [200, "<html>"],
  [200, '{"token": "t"}'],
  [404, "<html>"],
  [404, "{}"],
  [400, "{}"],
  [403, '{"reason": "FORBIDDEN", "detail": "no"}'],
] as const) {
  const name = `an allocation rejects with a fault, unless another node serves: ${answer.join(" ")}`;
  test(name, async (t) => {
    const bad = await startWebServer(t, () => answer);
    const sound = await startWebServer(t, () => [200, SHARES]);
    await assert.rejects(allocationClient(t, bad).resource("api").acquire(), faultOf(bad));
    await allocationClient(t, bad, sound).resource("api").acquire();
  });
}

test("an allocation waits during an outage, and recovers from a fault", async (t) => {
  let answer: [number, string] = [502, "<html>"];
  let heartbeats = 0;
  const address = await startWebServer(t, () => {
    heartbeats += 1;
    return answer;
  });
  const resource = allocationClient(t, address).resource("api");
  const waited = assert.rejects(resource.acquire(), { code: "UNAUTHENTICATED" });
  await until("three heartbeats", () => heartbeats >= 3);
  answer = [401, "{}"];
  await waited;
  answer = [200, SHARES];
  await until("a share", () => resource.rate === 100);
  await resource.acquire();
});
