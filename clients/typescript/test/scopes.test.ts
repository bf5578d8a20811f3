/** Checks scopes and fairness keys with a node and with the fake. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";

import {
  NotNowError,
  throttledFetch,
  type AcquireOptions,
  type Connection,
  type Throttler,
} from "../src/index.js";
import { parseRequest } from "../src/arguments/request.js";
import { parseJobScoping } from "../src/arguments/scoping.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { client, connection } from "./support/client.js";
import { jobWith } from "./support/job.js";
import { startNode } from "./support/processes.js";

const HOUR = 3600;
const named = (...names: string[]) => names.map((name) => ({ name }));
const perWindow = (name: string, windowSeconds: number) => ({
  name,
  rateLimit: { requestCount: 1, windowSeconds },
});

/** Returns the scope that blocks a call, `"connection"`, or `undefined` if the call has room. */
async function blocker(throttler: Throttler, app: Connection, ...names: string[]) {
  try {
    await throttler.throttle(app, () => 0, { maxWaitSeconds: 30, scopes: named(...names) });
    return undefined;
  } catch (error) {
    assert.ok(error instanceof NotNowError, String(error));
    assert.ok(error.scope === undefined || error.message.includes(`"${error.scope}"`));
    return error.scope ?? "connection";
  }
}

/** Makes calls together, and returns their names and times in the order of their grants. */
async function served(fake: FakeTurnstile, app: Connection, calls: [string, AcquireOptions][]) {
  const order: [string, number][] = [];
  for (const [name, options] of calls)
    void fake.throttle(app, () => order.push([name, fake.nowSeconds]), options);
  await fake.advance(HOUR);
  return order;
}

test("bad input names its field and its rule", () => {
  const cases: [fields: object, options: AcquireOptions, message: RegExp][] = [
    [{ scopes: named("a", "b", "c", "d", "e") }, {}, /scopes has 5 scopes: it must have at most 4/],
    [{ scopes: named("a", "b") }, { scopes: named("c", "d", "e") }, /scopes has 5 scopes/],
    [{ scopes: named("a") }, { scopes: named("a") }, /scopes\[1\].name is "a", like an earlier/],
    [{ scopes: { name: "a" } }, {}, /scopes is an object: it must be an array/],
    [{ scopes: [{ name: "a", cost: 0 }] }, {}, /scopes\[0\].cost is 0: it must be/],
    [{ scopes: [{ name: "a", rateLimits: [{}] }] }, {}, /scopes\[0\].rateLimits\[0\].requestCount/],
    [{ scopes: [{ name: "a", limit: 1 }] }, {}, /scopes\[0\].limit is unknown/],
    [{ fairnessKey: "a", fairnessWeight: 0 }, {}, /fairnessWeight is 0: .* from 1 to 1000000/],
    [{}, { fairnessWeight: 2 }, /fairnessWeight is 2, but fairnessKey is not set/],
  ];
  for (const [fields, options, message] of cases)
    assert.throws(() => parseRequest({ ...connection(1, 1), ...fields }, options), message);
});

test("scopes of OAuth are ignored with a warning", async () => {
  const warned = once(process, "warning");
  const account = { ...connection(1, 1), ...({ scopes: ["read"] } as object) };
  assert.equal(parseRequest(account).scoping, undefined);
  assert.match(String(await warned), /"scopes" .* is ignored/);
});

test("a job adds the last scopes, and the tenant of calls without one", async () => {
  const [fake, app] = [new FakeTurnstile(), connection(9, HOUR)];
  const scoping = parseJobScoping("scoping", {
    fairnessKey: "job",
    scopes: { slack: named("site") },
  });
  await jobWith({ scoping }).run(async () => {
    await fake.acquire({ ...app, scopes: named("project") }, { scopes: named("issue") });
    await fake.tryAcquire({ ...app, platform: "other", fairnessKey: "own" });
    await fake.penalize(app, 600);
  });
  assert.deepEqual(
    fake.grants.map(({ scopes, fairnessKey }) => [scopes, fairnessKey]),
    [
      [["issue", "project", "site"], "job"],
      [undefined, "own"],
    ],
  );
  assert.deepEqual(
    [await blocker(fake, app, "site"), await blocker(fake, app)],
    ["site", undefined],
  );
});

test("a pause concerns the first scope unless it names more", async (t) => {
  for (const throttler of [new FakeTurnstile(), client(t, (await startNode(t)).address)]) {
    const app = connection(100, HOUR);
    const scoped = { ...app, scopes: named("a", "site") };
    const blockers = async () => [
      await blocker(throttler, app, "a", "site"),
      await blocker(throttler, app, "b", "site"),
      await blocker(throttler, app),
    ];
    await throttler.penalize(scoped, 900);
    assert.deepEqual(await blockers(), ["a", undefined, undefined]);
    await throttler.penalize(scoped, 600, { scope: "site" });
    assert.deepEqual(await blockers(), ["a", "site", undefined]);
    await throttler.penalize(scoped, 300, { wholeConnection: true });
    assert.equal(await blocker(throttler, app), "connection");
  }
});

test("a refusal pauses the first scope unless it concerns more", async () => {
  const [fake, app] = [new FakeTurnstile(), connection(9, HOUR)];
  const fetch = () =>
    Promise.resolve(new Response("", { status: 429, headers: { "retry-after": "600" } }));
  const connectionOf = (url: string) => ({ ...app, scopes: named(url.slice(-1), "site") });
  await throttledFetch(fake, connectionOf, { fetch })("http://127.0.0.1/a");
  assert.deepEqual(
    [await blocker(fake, app, "a", "site"), await blocker(fake, app, "b", "site")],
    ["a", undefined],
  );
  const init = { status: 403, headers: { "retry-after": "600" } };
  const ofAccount = () => Promise.resolve(new Response("secondary rate limit", init));
  await throttledFetch(fake, connectionOf, { fetch: ofAccount })("http://127.0.0.1/b");
  assert.deepEqual(
    [await blocker(fake, app, "c", "site"), await blocker(fake, app, "c")],
    ["site", undefined],
  );
  const headers = { "retry-after": "900", "ratelimit-reason": "jira-quota-global-based" };
  const ofApp = () => Promise.resolve(new Response("", { status: 429, headers }));
  await throttledFetch(fake, { ...app, scopes: named("c") }, { fetch: ofApp })("http://127.0.0.1/");
  assert.equal(await blocker(fake, app), "connection");
});

test("tenants of the fake take turns by cost over weight", async () => {
  const [fake, app] = [new FakeTurnstile(), connection(2, 1, 1)];
  await fake.penalize(app, 1);
  const tenants = Object.entries({ a: { cost: 2 }, b: {}, c: { fairnessWeight: 2 } });
  const calls = tenants.flatMap(([key, more]) =>
    Array<[string, AcquireOptions]>(20).fill([key, { fairnessKey: key, ...more }]),
  );
  const order = (await served(fake, app, [...calls, ["urgent", { niceness: 0 }]])).map(
    ([name]) => name,
  );
  assert.equal(order[0], "urgent");
  const counts = tenants.map(([key]) => order.slice(1, 29).filter((name) => name === key).length);
  assert.deepEqual(counts, [4, 8, 16]);
});

test("a request of the fake keeps no room at a limit that it has not waited for", async () => {
  const [fake, app] = [new FakeTurnstile(), connection(100, HOUR)];
  const [short, long] = [perWindow("short", 10), perWindow("long", 60)];
  await fake.acquire(app, { scopes: [long] });
  const order = await served(fake, app, [
    ["both", { scopes: [short, long] }],
    ["later", { scopes: [short] }],
    ["free", {}],
  ]);
  assert.deepEqual(order, [
    ["later", 0],
    ["free", 0],
    ["both", 60],
  ]);
});

test("a request of the fake keeps the room of a longer window that it has waited for", async () => {
  const [fake, app] = [new FakeTurnstile(), connection(100, HOUR)];
  const [short, long] = [perWindow("short", 50), perWindow("long", 60)];
  await fake.acquire(app, { scopes: [long] });
  const order = await served(fake, app, [
    ["both", { scopes: [short, long] }],
    ["later", { scopes: [long] }],
    ["short", { scopes: [short] }],
    ["short", { scopes: [short] }],
  ]);
  assert.deepEqual(order, [
    ["short", 0],
    ["short", 50],
    ["both", 100],
    ["later", 160],
  ]);
});

for (const state of ["paused", "exhausted"]) {
  test(`a customer of the fake that is ${state} keeps no room in a shared scope`, async () => {
    const [fake, app] = [new FakeTurnstile(), connection(100, HOUR)];
    const [shared, first] = [perWindow("shared", 10), perWindow("first", 60)];
    if (state === "paused") await fake.penalize(app, 60, { scope: "first" });
    else await fake.acquire(app, { scopes: [first] });
    const order = await served(fake, app, [
      ["first", { scopes: [shared, first] }],
      ["second", { scopes: [shared, perWindow("second", 60)] }],
    ]);
    assert.deepEqual(order, [
      ["second", 0],
      ["first", 60],
    ]);
  });
}

test("the fake serves scopes in opposite orders by arrival", async () => {
  const [x, y] = [perWindow("x", 10), perWindow("y", 10)];
  const order = await served(new FakeTurnstile(), connection(100, HOUR), [
    ["a", { scopes: [x, y] }],
    ["b", { scopes: [y, x] }],
    ["c", { scopes: [x, y] }],
  ]);
  assert.deepEqual(order, [
    ["a", 0],
    ["b", 10],
    ["c", 20],
  ]);
});

test("a backlog at the fake leaves a shared scope to a newcomer", async () => {
  const shared = { name: "shared", rateLimit: { requestCount: 6, windowSeconds: 10 } };
  const backlog = Array<[string, AcquireOptions]>(10).fill([
    "busy",
    { scopes: [shared, perWindow("busy", 10)] },
  ]);
  const order = await served(new FakeTurnstile(), connection(100, HOUR), [
    ...backlog,
    ["new", { scopes: [shared, { name: "new" }], maxWaitSeconds: 1 }],
  ]);
  assert.deepEqual(order.slice(0, 3), [
    ["busy", 0],
    ["new", 0],
    ["busy", 10],
  ]);
  assert.deepEqual(order.at(-1), ["busy", 90]);
});

test("a pace of the fake gets the refund of an earlier call back", async () => {
  const fake = new FakeTurnstile();
  const rateLimit = { requestCount: 10, windowSeconds: 100, headroom: { pace: true } };
  const paced = { platform: "test", connection: "paced", niceness: 1, rateLimit };
  const first = await fake.acquire(paced);
  await fake.advance(10);
  await fake.acquire(paced, { cost: 3 });
  await first.giveBack();
  assert.deepEqual(await served(fake, paced, [["next", {}]]), [["next", 30]]);
});
