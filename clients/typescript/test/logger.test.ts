/** What clients report to the logger that they are given. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";

import { AllocationClient, Turnstile, type Logger } from "../src/index.js";
import { ClientLog, NodeLog } from "../src/base/log.js";
import { NodeChannel } from "../src/session/node_channel.js";
import { connection } from "./support/client.js";
import { IS_LONG, kill, startNode, until, waitersOf } from "./support/processes.js";
import "./support/mockable_clock.js";

const credentials = { token: "not-for-any-log" };

/** A logger that records its messages, and then fails. */
function recorded(): { logger: Logger; lines: string[] } {
  const lines: string[] = [];
  const write = (level: string) => (message: string) => {
    lines.push(`${level}: ${message}`);
    throw new Error("the disk is full");
  };
  return { logger: { info: write("info"), warn: write("warn") }, lines };
}

test("many long waits are one warning", async (t) => {
  const count = IS_LONG ? 100_000 : 500;
  const { logger, lines } = recorded();
  const { address } = await startNode(t);
  const turnstile = new Turnstile({ nodes: [address], credentials, logger });
  t.after(() => turnstile.close());
  const hourly = connection(1, 3600);
  await turnstile.throttle(hourly, () => undefined);
  const waiters = Promise.allSettled(
    Array.from({ length: count }, () => turnstile.acquire(hourly)),
  );
  // The client parks the rest.
  const sent = Math.min(count, 9000);
  await until("all wait", async () => (await waitersOf(address, hourly)) >= sent, 120_000);
  const now = process.hrtime.bigint.bind(process.hrtime);
  t.mock.method(process.hrtime, "bigint", () => now() + 10_000_000_000n);
  await until("a warning", () => lines.length > 0);
  await turnstile.close();
  await waiters;
  const line = `warn: a call has waited \\d+ s for "slack/${hourly.connection}"; waiting: ${count}; the limit .*`;
  assert.match(lines.join("\n"), new RegExp(`^${line}$`));
});

for (const [times, ending] of [
  [1, /waiting: 1; the limit /],
  [2, /waiting: 1$/],
] as const) {
  test(`a long wait is reported after ${times} failed lookups of its cause`, async (t) => {
    const { logger, lines } = recorded();
    const { address } = await startNode(t);
    const turnstile = new Turnstile({ nodes: [address], logger });
    t.after(() => turnstile.close());
    const hourly = connection(1, 3600);
    await turnstile.throttle(hourly, () => undefined);
    const refuse = () => Promise.reject(new Error("NGHTTP2_REFUSED_STREAM"));
    t.mock.method(NodeChannel.prototype, "explain", refuse, { times });
    void Promise.allSettled([turnstile.acquire(hourly)]);
    await until("the call waits", async () => (await waitersOf(address, hourly)) === 1);
    const now = process.hrtime.bigint.bind(process.hrtime);
    t.mock.method(process.hrtime, "bigint", () => now() + 10_000_000_000n);
    const warning = () => lines.find((line) => line.includes("has waited"));
    await until("a warning", () => warning() !== undefined);
    assert.match(warning() ?? "", ending);
  });
}

test("a failover, a lost cluster and its return are reported", async (t) => {
  const start = (listen?: string) => startNode(t, listen, ["--client-timeout=1s"]);
  const [first, second] = await Promise.all([start(), start()]);
  const [ofCalls, ofShares] = [recorded(), recorded()];
  const options = { nodes: [first.address, second.address], credentials };
  const random = t.mock.method(Math, "random", () => 0);
  const turnstile = new Turnstile({ ...options, logger: ofCalls.logger });
  const shares = new AllocationClient({ ...options, clientId: randomUUID(), ...ofShares });
  random.mock.restore();
  t.after(() => Promise.all([turnstile.close(), shares.stop()]));
  const body = JSON.stringify({ rate: 100 });
  const headers = { "Content-Type": "application/json" };
  // A client that fails over early would wait for ever at a node without the resource.
  for (const { address } of [first, second]) {
    const url = `http://${address}/v1/resources/resource/api`;
    await until(
      "the resource",
      async () => (await fetch(url, { method: "PUT", headers, body })).ok,
    );
  }
  await shares.resource("api").acquire();
  await turnstile.throttle(connection(1, 1), () => undefined);
  // A stall looks like a lost cluster, and a client may find a node while it starts. So there can
  // be more reports, and only the last one tells what a client believes.
  const reported = (what: string, isIt: (line: string) => boolean) =>
    until(what, async () => {
      // A new resource ends the pause before the next heartbeat.
      shares.resource(randomUUID());
      await turnstile.acquire(connection(1, 1), { timeoutSeconds: 0.5 }).catch(() => undefined);
      return [ofCalls, ofShares].every(({ lines }) => isIt(lines.at(-1) ?? ""));
    });
  const failover = `warn: failed over from ${first.address} to ${second.address}: `;
  const available = `info: node ${second.address} is available`;
  const loss = /^warn: no Turnstile node answers; .*: 127\.0\.0\.1:\d+: /;
  await kill(first.child, "SIGKILL");
  await reported("the failover", (line) => line.startsWith(failover) || line === available);
  await kill(second.child, "SIGKILL");
  await reported("the loss", (line) => loss.test(line));
  await start(second.address);
  await reported("the return", (line) => line === available);
  for (const { lines } of [ofCalls, ofShares]) {
    const hasStalled = lines.filter((line) => loss.test(line)).length > 1;
    const hasFailedOver = lines.some((line) => line.startsWith(failover));
    assert.ok(hasStalled || hasFailedOver, lines.join("\n"));
    assert.ok(!lines.join().includes(credentials.token));
  }
});

test("a logger without the two methods is refused", () => {
  const logger = { warn: console.warn } as Logger;
  assert.throws(() => new Turnstile({ nodes: ["a:1"], logger }), /the methods info and warn/);
});

test("the loss of the default node names the missing variable", (t) => {
  const { logger, lines } = recorded();
  const log = new NodeLog(new ClientLog(logger));
  const [named, later] = [process.env["TURNSTILE_NODES"], performance.now() + 60_000];
  process.env["TURNSTILE_NODES"] = "";
  t.after(() => (process.env["TURNSTILE_NODES"] = named ?? ""));
  log.onFailure("127.0.0.1:7878", "refused");
  t.mock.method(performance, "now", () => later);
  log.onFailure("127.0.0.1:7878", "refused");
  assert.match(lines.join("\n"), /refused; TURNSTILE_NODES is not set$/);
});

test("a backlog is mentioned once, and hides no urgent call", async (t) => {
  const { logger, lines } = recorded();
  const { address } = await startNode(t);
  const turnstile = new Turnstile({ nodes: [address], logger });
  t.after(() => turnstile.close());
  const hourly = { ...connection(1, 3600), connection: `${randomUUID()}\n\u2028forged` };
  const inUrl = { ...hourly, connection: encodeURIComponent(hourly.connection) };
  await turnstile.throttle(hourly, () => undefined);
  const now = process.hrtime.bigint.bind(process.hrtime);
  let skippedNanos = 0n;
  t.mock.method(process.hrtime, "bigint", () => now() + skippedNanos);
  const waits = () => lines.filter((line) => line.includes("has waited"));
  for (const [index, niceness] of [10, 0].entries()) {
    void Promise.allSettled([turnstile.acquire(hourly, { niceness })]);
    await until("the call waits", async () => (await waitersOf(address, inUrl)) === index + 1);
    skippedNanos += 11_000_000_000n;
    await until("a warning", () => waits().length > index);
  }
  assert.deepEqual(
    waits().map((line) => line.includes("headroom: true")),
    [false, true],
  );
  assert.doesNotMatch(lines.join(), /[\n\u2028]/);

  const log = new ClientLog(logger);
  lines.length = 0;
  for (const name of ["first", "a minute later"]) {
    log.longWait(name, 60, 1);
    skippedNanos += 61_000_000_000n;
  }
  assert.equal(lines.filter((line) => line.includes("60 s")).length, 1);
});
