/** No error, warning, log record, label or span of the client shows a secret of the program. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";

import { trace } from "@opentelemetry/api";
import {
  InMemorySpanExporter,
  SimpleSpanProcessor,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import axios from "axios";

import { Turnstile, throttledAxios, throttledFetch } from "../src/index.js";
import { FakeTurnstile } from "../src/testing/index.js";
import { hourly, redirect, startPlatform } from "./support/http_platform.js";
import { labelsOf, operate, startNode, until, waitersOf } from "./support/processes.js";

const SECRET = "planted-secret";

function assertHidden(shown: unknown): void {
  assert.doesNotMatch(inspect(shown, { depth: 10 }), new RegExp(SECRET));
}

const [fake, one] = [new FakeTurnstile(), hourly()];
const URL_WITH_KEY = `http://127.0.0.1/bot${SECRET}/send`;

const MISTAKES: Record<string, () => unknown> = {
  "a token as the credentials": () =>
    new Turnstile({ nodes: ["a:1"], credentials: SECRET as never }),
  "a token as an unknown option": () => new Turnstile({ nodes: ["a:1"], token: SECRET } as never),
  "a damaged token": () => new Turnstile({ nodes: ["a:1"], credentials: { token: `${SECRET}\n` } }),
  "a password in an address": () => new Turnstile({ nodes: [`https://me:${SECRET}@a:1`] }),
  "a token before a host": () => new Turnstile({ nodes: [`https://${SECRET}@a:1`] }),
  "a key in the query of an address": () => new Turnstile({ nodes: [`a:1?key=${SECRET}`] }),
  "a key in the path of an address": () => new Turnstile({ nodes: [`http://a:1/${SECRET}`] }),
  "a URL as the connection": () => throttledFetch(fake, (url) => url as never)(URL_WITH_KEY),
  "a URL as the function": () => fake.throttle(one, URL_WITH_KEY as never),
  "a token as the options": () => throttledFetch(fake, one, SECRET as never),
  "a token as the signer": () => throttledFetch(fake, one, { sign: SECRET as never }),
  "a signer's damaged header": () =>
    throttledFetch(fake, one, { sign: () => ({ authorization: `a\n${SECRET}` }) })(URL_WITH_KEY),
};

for (const [name, mistake] of Object.entries(MISTAKES)) {
  test(`the error for ${name} hides the secret`, async () => {
    await assert.rejects(Promise.try(mistake), (error) => {
      assertHidden(error);
      return error instanceof TypeError || error instanceof RangeError;
    });
  });
}

test("requests that wait, are refused and fail leave no secret behind", async (t) => {
  const exporter = new InMemorySpanExporter();
  const spanProcessors = [new SimpleSpanProcessor({ exporter })];
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors }));
  const { mock: warnings } = t.mock.method(process, "emitWarning", () => undefined);
  const shown: unknown[] = [];
  const record = (it: unknown) => shown.push(it);
  const { address } = await startNode(t);
  const logger = { info: record, warn: record };
  const turnstile = new Turnstile({ nodes: [address], credentials: { token: SECRET }, logger });
  t.after(() => turnstile.close());

  const { url, port, answers } = await startPlatform(t);
  const target = `${url}/bot${SECRET}/send?key=${SECRET}`;
  const headers = { authorization: `Bearer ${SECRET}`, cookie: `session=${SECRET}` };
  const auth = { username: "me", password: SECRET };
  const proxy = { protocol: "http", host: "127.0.0.1", port, auth };
  for (const library of ["fetch", "axios"]) {
    const connection = hourly();
    const post = (options: object) =>
      library === "fetch"
        ? throttledFetch(turnstile, connection, options)(target, { headers })
        : throttledAxios(turnstile, connection, axios, options).get(target, { headers, proxy });
    const refusal = { "retry-after": "9000", "set-cookie": `session=${SECRET}` };
    answers.push(redirect(307, target), { status: 429, headers: refusal, body: SECRET });
    await turnstile.penalize(connection, 3600);
    // The library's own error for the refusal has the request, as without Turnstile.
    const refused = post({}).catch(() => undefined);
    await until("it waits", async () => (await waitersOf(address, connection)) === 1);
    record(await labelsOf(address, connection));
    await operate(address, "resume", connection);
    await refused;
    await assert.rejects(post({ maxWaitSeconds: 1 }), (error) => record(error) > 0);
  }

  const spans = await until("the waits have spans", () => {
    const ended = exporter.getFinishedSpans();
    return ended.length >= 6 && ended;
  });
  assert.ok(warnings.callCount() >= 2);
  assertHidden(warnings.calls.map((call) => call.arguments));
  assertHidden(
    spans.map(({ name, attributes, status, events }) => [name, attributes, status, events]),
  );
  assertHidden(shown);
});
