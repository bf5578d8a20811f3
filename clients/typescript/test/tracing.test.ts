/** The span of a wait, with OpenTelemetry's SDK, its OTLP exporter and a node. */
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test, type TestContext } from "node:test";
import { setImmediate } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { context, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-http";
import {
  AlwaysOffSampler,
  BatchSpanProcessor,
  TracerProvider,
  type TracerProviderOptions,
} from "@opentelemetry/sdk-trace";
import axios from "axios";

import {
  DeadlineExceededError,
  throttledAdapter,
  throttledFetch,
  type AnyConnection,
} from "../src/index.js";
import { SessionClient } from "../src/session/session_client.js";
import loader from "../src/tracing/api.cjs";
import { lookUpCause } from "../src/tracing/causes.js";
import { following, having, observe } from "./support/budgets.js";
import { client, connection } from "./support/client.js";
import { jobWith } from "./support/job.js";
import { startReceiver, type ReceivedSpan } from "./support/otlp_receiver.js";
import { impatiently } from "./support/patience.js";
import { environment, freeAddresses, run, startNode, until } from "./support/processes.js";
import "./support/mockable_clock.js";

const HOUR = 3600;
/** The numbers of OTLP. */
const [KIND_INTERNAL, STATUS_ERROR] = [1, 2];

context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());

/** Registers a provider for one test. The result returns the spans since its last call. */
async function record(t: TestContext, options: TracerProviderOptions = {}) {
  const { url, spans } = await startReceiver(t);
  const exporter = new OTLPTraceExporter({ url: `${url}/v1/traces` });
  const spanProcessors = [new BatchSpanProcessor({ exporter })];
  const provider = new TracerProvider({ spanProcessors, ...options });
  trace.setGlobalTracerProvider(provider);
  t.after(() => {
    trace.disable();
  });
  return async (): Promise<ReceivedSpan[]> => {
    await provider.forceFlush();
    return spans.splice(0);
  };
}

function inSpan<T>(name: string, fn: () => T): Promise<Awaited<T>> {
  return trace.getTracer("test").startActiveSpan(name, async (span): Promise<Awaited<T>> => {
    try {
      return await fn();
    } finally {
      span.end();
    }
  });
}

function named(spans: ReceivedSpan[], name = "turnstile.wait"): ReceivedSpan[] {
  return spans.filter((span) => span.name === name);
}

test("the spans of waits", async (suite) => {
  const { address } = await startNode(suite);
  const turnstile = client(suite, address);

  await suite.test("do not load the API without a provider", async (t) => {
    const loadApi = t.mock.method(loader, "loadApi");
    await turnstile.throttle(connection(1, HOUR), () => 0);
    assert.equal(loadApi.mock.callCount(), 0);
  });

  await suite.test("and their calls are children of the active span", async (t) => {
    const [take, one] = [await record(t), connection(9, HOUR, 3)];
    const options = { cost: 2, label: "sync", fairnessKey: "a" };
    const work = () => turnstile.throttle(one, () => inSpan("call", () => 0), options);
    await Promise.all([inSpan("parent", work), inSpan("parent", work)]);
    const spans = await take();
    const parents = named(spans, "parent").map(({ spanId }) => spanId);
    for (const children of [named(spans), named(spans, "call")])
      assert.deepEqual(children.map((it) => it.parentSpanId).sort(), parents.sort());
    const [wait] = named(spans);
    assert.equal(wait?.kind, KIND_INTERNAL);
    // A busy machine can make any wait long enough for a cause.
    const attributes = Object.entries(wait.attributes).filter(([key]) => !key.includes("cause"));
    assert.deepEqual(Object.fromEntries(attributes), {
      platform: one.platform,
      connection: one.connection,
      niceness: 3,
      cost: 2,
      label: "sync",
      tenant: "a",
      outcome: "granted",
    });
  });

  await suite.test("exist for every way to wait, and end before the call does", async (t) => {
    const [take, one] = [await record(t), connection(99, HOUR)];
    const url = `http://${address}/metrics`;
    const adapter = throttledAdapter(turnstile, one, axios.getAdapter("http"));
    const parent = await inSpan("parent", async () => {
      await turnstile.acquire(one);
      await turnstile.tryAcquire(one);
      await turnstile.tryThrottle(one, () => 0);
      await turnstile.wrap(one, () => 0)();
      await jobWith().run(() => turnstile.throttle(one, () => 0));
      await (await throttledFetch(turnstile, one)(url)).text();
      await axios.get(url, { adapter, proxy: false });
      return trace.getActiveSpan()?.spanContext().spanId;
    });
    assert.deepEqual(
      named(await take()).map((it) => [it.attributes["outcome"], it.parentSpanId]),
      Array(7).fill(["granted", parent]),
    );
    const during = await turnstile.throttle(one, () => setImmediate().then(take));
    assert.equal(named(during).length, 1);
  });

  await suite.test("are errors only for failures", async (t) => {
    const [take, one] = [await record(t), connection(1, HOUR)];
    await assert.rejects(turnstile.throttle(one, () => assert.fail("the call fails")));
    await turnstile.tryAcquire(one);
    for (const options of [{ deferAfterSeconds: 0 }, { timeoutSeconds: 0.01 }, { cost: 2 }])
      await assert.rejects(turnstile.acquire(one, options));
    await assert.rejects(turnstile.acquire(one, { signal: AbortSignal.timeout(1) }));
    const lost = client(t, ...(await freeAddresses(1)));
    await impatiently(() => lost.tryAcquire(one));
    await lost.close();
    await assert.rejects(lost.acquire(one));
    assert.deepEqual(
      (await take()).map((it) => [it.attributes["outcome"], it.status.code === STATUS_ERROR]),
      [
        ["granted", false],
        ["not_now", false],
        ["deferred", false],
        ["deadline_exceeded", true],
        ["cost_over_limit", true],
        ["cancelled", false],
        ["unavailable", true],
        ["closed", true],
      ],
    );
  });

  await suite.test("have the cause of a long wait", async (t) => {
    const take = await record(t);
    const causeOf = async (one: AnyConnection) => {
      let found: ReceivedSpan["attributes"] = {};
      // On a busy machine, the wait can end before the node has explained it.
      await until("a span has a cause", async () => {
        const waiting = turnstile.acquire(one, { timeoutSeconds: 0.3 });
        await assert.rejects(waiting, DeadlineExceededError);
        found = (await take()).at(-1)?.attributes ?? {};
        return "cause" in found;
      });
      return [found["cause"], found["cause.scope"], String(found["cause.text"]).includes("site")];
    };
    const rateLimit = { requestCount: 1, windowSeconds: HOUR };
    const scoped = { ...connection(9, HOUR), scopes: [{ name: "site", rateLimit }] };
    await turnstile.acquire(scoped);
    assert.deepEqual(await causeOf(scoped), ["limit", "site", true]);
    const paused = connection(1, HOUR);
    await turnstile.penalize(paused, 600);
    assert.deepEqual(await causeOf(paused), ["pause", undefined, false]);
    const spent = having(following(9));
    const readings = [{ limit: 9, remaining: 0, resetSeconds: HOUR }];
    observe(await turnstile.acquire(spent), { readings });
    assert.deepEqual(await causeOf(spent), ["budget", undefined, false]);
  });

  await suite.test("need no cause if they are not sampled, and keep the context", async (t) => {
    await record(t, { sampler: new AlwaysOffSampler() });
    const [explain, one] = [t.mock.method(SessionClient.prototype, "explain"), connection(1, HOUR)];
    await inSpan("parent", async () => {
      assert.equal(await turnstile.throttle(one, trace.getActiveSpan), trace.getActiveSpan());
    });
    await assert.rejects(turnstile.acquire(one, { timeoutSeconds: 0.15 }));
    assert.equal(explain.mock.callCount(), 0);
  });

  for (const hook of ["onStart", "onEnd"]) {
    await suite.test(`do not fail the call if ${hook} of a processor throws`, async (t) => {
      const done = () => Promise.resolve();
      const quiet = { onStart: () => 0, onEnd: () => 0, forceFlush: done, shutdown: done };
      await record(t, { spanProcessors: [{ ...quiet, [hook]: () => assert.fail("broken") }] });
      assert.equal(await turnstile.throttle(connection(1, HOUR), () => 7), 7);
    });
  }

  await suite.test("are exported by the program of the page", async (t) => {
    const { url, spans } = await startReceiver(t);
    const page = await readFile(new URL("../../../../docs/tracing.md", import.meta.url), "utf8");
    const [, code = ""] = /^\/\/ traced\.mjs\n(.*?)^```/ms.exec(page) ?? [];
    const program = code.replace("@turnstile/client", "./src/index.js");
    const env = environment({ TURNSTILE_NODES: address, OTEL_EXPORTER_OTLP_ENDPOINT: url });
    const options = { cwd: fileURLToPath(new URL("..", import.meta.url)), env };
    const { stdout } = await run(process.execPath, ["--input-type=module", "-e", program], options);
    assert.equal(stdout, "sent\nsent\n");
    const parent = named(spans, "notify")[0]?.spanId;
    assert.deepEqual(
      named(spans).map((it) => [it.attributes["label"], it.parentSpanId]),
      [
        ["post to general", parent],
        ["post to sales", parent],
      ],
    );
  });
});

test("each long wait is explained once, and at most eight at a time", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const span = { explain: () => assert.fail("no node has answered") };
  const failures: ((error: Error) => void)[] = [];
  const explain = () => new Promise<undefined>((_, reject) => failures.push(reject));
  lookUpCause(span, () => assert.fail("the wait has ended"))();
  for (let wait = 0; wait < 20; wait++) lookUpCause(span, explain);
  t.mock.timers.tick(99);
  assert.equal(failures.length, 0);
  t.mock.timers.tick(1);
  assert.equal(failures.length, 8);
  for (const fail of failures.splice(0)) fail(new Error("no answer"));
  await setImmediate();

  let isSent = false;
  lookUpCause(span, () => (isSent ? explain() : undefined));
  t.mock.timers.tick(100);
  isSent = true;
  t.mock.timers.tick(10_000);
  assert.equal(failures.length, 1);
});
