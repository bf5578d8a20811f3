/** Sessions with nodes that cannot serve, or that send malformed answers. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { create, toBinary } from "@bufbuild/protobuf";

import { StatusSchema } from "../src/gen/error_details_pb.js";
import { UnavailableError } from "../src/index.js";
import { acquireOf, fail, grant } from "./support/answers.js";
import { client, connection } from "./support/client.js";
import { until } from "./support/processes.js";
import { startProxy } from "./support/proxy.js";
import { startScriptedNode } from "./support/scripted_node.js";

/** A text of five bytes in field 1, of which four are missing. */
const TRUNCATED = Uint8Array.of(0x0a, 5, 0x61);

test("a client fails over from a node that cannot serve with the same acquire", async (t) => {
  const receivers: string[] = [];
  const attempts: bigint[] = [];
  const unable = await startScriptedNode(t, (request, respond) => {
    if (request.message.case !== "acquire") return;
    receivers.push("unable");
    attempts.push(request.message.value.attempt);
    fail(respond, request.message.value, 14);
  });
  const able = await startScriptedNode(t, (request, respond) => {
    if (request.message.case !== "acquire") return;
    receivers.push("able");
    attempts.push(request.message.value.attempt);
    assert.ok(request.message.value.waited !== undefined, "the acquire carries its age");
    grant(respond, request);
  });
  await client(t, unable, able).throttle(connection(1, 1), () => 0);
  assert.deepEqual(receivers, ["unable", "able"]);
  assert.equal(attempts[0], attempts[1]);
});

test("an owner that does not answer only fails requests for its connections", async (t) => {
  const lost = connection(1, 1);
  const connections: string[] = [];
  const held: (() => void)[] = [];
  const address = await startScriptedNode(t, (request, respond) => {
    if (request.message.case !== "acquire" && request.message.case !== "tryAcquire") return;
    const acquire = request.message.value;
    connections.push(acquire.key?.connection ?? "");
    if (acquire.key?.connection === lost.connection)
      fail(respond, acquire, 14, "OWNER_UNAVAILABLE");
    else
      held.push(() => {
        grant(respond, request);
      });
  });
  const turnstile = client(t, address);
  const other = connection(1, 1);
  const waits = turnstile.throttle(other, () => "ran");
  const error = { name: UnavailableError.name, reason: "OWNER_UNAVAILABLE" };
  await assert.rejects(turnstile.acquire(lost, { timeoutSeconds: 1 }), error);
  assert.equal(await turnstile.tryThrottle(lost, () => "ran"), null);
  assert.equal(await turnstile.tryThrottle(lost, () => "ran", { onUnreachable: "open" }), "ran");
  for (const send of held) send();
  assert.equal(await waits, "ran");
  assert.deepEqual(connections, [
    other.connection,
    lost.connection,
    lost.connection,
    lost.connection,
  ]);
});

test("a client fails over from a node that sends a malformed message", async (t) => {
  const broken = await startScriptedNode(t, (_request, respond) => {
    respond(TRUNCATED);
  });
  const sound = await startScriptedNode(t, (request, respond) => {
    if (request.message.case === "acquire") grant(respond, request);
  });
  assert.equal(await client(t, broken, sound).throttle(connection(1, 1), () => "ran"), "ran");
});

test("calls with short timeouts do not keep a client at a silent node", async (t) => {
  const sound = await startScriptedNode(t, (request, respond) => {
    if (request.message.case === "acquire") grant(respond, request);
  });
  const silent = await startProxy(t, sound);
  silent.mute();
  const turnstile = client(t, silent.address, sound);
  const call = () => turnstile.throttle(connection(1, 1), () => true, { timeoutSeconds: 0.2 });
  const served = async () => {
    // Long enough for the client to find its session idle.
    await sleep(200);
    return await call().catch(() => false);
  };
  await until("the next node serves", served, 8000);
});

test("an error with a malformed detail keeps its code and message", async (t) => {
  const details = [{ typeUrl: "type.googleapis.com/google.rpc.ErrorInfo", value: TRUNCATED }];
  const statusDetails = toBinary(StatusSchema, create(StatusSchema, { details }));
  const address = await startScriptedNode(t, (request, respond) => {
    const value = { code: 3, message: "scripted", statusDetails };
    respond({ requestId: acquireOf(request).requestId, message: { case: "failed", value } });
  });
  const error = { code: "INVALID_ARGUMENT", message: "scripted" };
  await assert.rejects(client(t, address).acquire(connection(1, 1)), error);
});
