/** Limits that follow a platform on loopback, at a real node. */
import assert from "node:assert/strict";
import { test } from "node:test";

import { NotNowError, type AnyConnection } from "../src/index.js";
import { NodeChannel } from "../src/session/node_channel.js";
import { budget, following, having, observe } from "./support/budgets.js";
import { client, keepSessionsOpen } from "./support/client.js";
import { LIBRARIES, startPlatform } from "./support/http_platform.js";
import { kill, PATIENCE_MS, sessionsOf, startNode, until } from "./support/processes.js";

interface Budget {
  readonly limit: number;
  readonly remaining: number;
  readonly resetSeconds?: number;
}

const PATIENT = { timeoutSeconds: PATIENCE_MS / 1000 };

test("limits follow their platform at a node", async (suite) => {
  const node = await startNode(suite);
  const budgetOf = async ({ platform, connection }: AnyConnection) =>
    await until("the node has a budget", async () => {
      const response = await fetch(`${node.url}/v1/connections/${platform}/${connection}`);
      return ((await response.json()) as { limits?: { budget?: Budget }[] }).limits?.[0]?.budget;
    });

  for (const [name, library] of LIBRARIES.slice(0, 2)) {
    await suite.test(`${name} makes more calls than stated if the platform allows`, async (t) => {
      const answers = [1, 2, 3, 4, 5].map((used) => ({ headers: budget(100, 100 - used) }));
      const { url, seen } = await startPlatform(t, ...answers);
      const one = having(following(1));
      const call = library(client(t, node.address), one);
      await Promise.all(answers.map(() => call(url)));
      assert.deepEqual([seen.length, (await budgetOf(one)).limit], [5, 100]);
    });
  }

  await suite.test("an empty budget stops calls, for at most the longest pause", async (t) => {
    keepSessionsOpen(t);
    const unary = t.mock.method(NodeChannel.prototype, "observe");
    const headers = { ...budget(100, 0), "x-ratelimit-reset-after": "3000" };
    const { url } = await startPlatform(t, { headers });
    const turnstile = client(t, node.address);
    const one = having(following(100, { source: "common", upTo: 500 }));
    await turnstile.throttle(one, async (permit) => {
      observe(permit, await fetch(url), { maxPauseSeconds: 1000 });
    });
    assert.equal((await budgetOf(one)).remaining, 0);
    const error = await turnstile.acquire(one, { maxWaitSeconds: 0 }).catch((it: unknown) => it);
    assert.ok(error instanceof NotNowError);
    assert.match(error.message, /100 per 3600 s \(following common up to 500 and leaving 0 %\)/);
    assert.ok(Math.abs((error.retryAfterSeconds ?? 0) - 800) < 201, error.message);
    assert.equal(unary.mock.callCount(), 0);
  });

  await suite.test("a reading of a body arrives after its permit and session", async (t) => {
    const turnstile = client(t, node.address);
    const one = having({ ...following(10), dimension: "tokens" as const });
    const permit = await turnstile.throttle(one, (it) => it, { tokens: 500, ...PATIENT });
    await until("the session has ended", async () => (await sessionsOf(node.address)) === 0);
    const reading = { limit: 2000, remaining: 70, resetSeconds: 3000 };
    observe(permit, { readings: [{ ...reading, dimension: "tokens" }] });
    await turnstile.close();
    const { limit, remaining, resetSeconds = 0 } = await budgetOf(one);
    assert.deepEqual([limit, remaining, resetSeconds > 2000], [2000, 70, true]);
  });

  await suite.test("a misnamed figure gets a warning, and an error has both counts", async (t) => {
    const [turnstile, one] = [client(t, node.address), having(following(10))];
    const warn = t.mock.method(process, "emitWarning", () => undefined);
    const reading = { limit: 30, remaining: 0, reset: 3000 };
    observe(await turnstile.acquire(one), { readings: [reading] });
    assert.match(String(warn.mock.calls[0]?.arguments[0]), /"reset" .* mean resetSeconds/);
    await budgetOf(one);
    const refused = turnstile.acquire(one, { maxWaitSeconds: 0 });
    await assert.rejects(refused, /limit of 30 per 3600 s .* \(stated as 10\)/);
  });

  await suite.test("odd figures change nothing, and the session goes on", async (t) => {
    keepSessionsOpen(t);
    const [turnstile, one] = [client(t, node.address), having(following(10))];
    const permit = await turnstile.acquire(one);
    const readings = [NaN, -1, Infinity, undefined].map((it) => ({ limit: it, remaining: it }));
    observe(permit, { status: -1, headers: { "x-ratelimit-limit": "\ud800" }, readings });
    observe(await turnstile.acquire(one), { headers: budget(30, 20) });
    assert.equal((await budgetOf(one)).limit, 30);
  });

  await suite.test("a report without a node is tried once, and fails nothing", async (t) => {
    const turnstile = client(t, node.address);
    const permit = await turnstile.acquire(having(following(10)));
    await until("the session has ended", async () => (await sessionsOf(node.address)) === 0);
    await kill(node.child, "SIGKILL");
    const unary = t.mock.method(NodeChannel.prototype, "observe");
    observe(permit, { status: 200 });
    await turnstile.close();
    observe(permit, { status: 200 });
    await assert.rejects(async () => await unary.mock.calls[0]?.result);
    assert.equal(unary.mock.callCount(), 1);
  });
});
