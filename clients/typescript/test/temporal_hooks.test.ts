/** The private hook into Temporal's SDK. It is installed once, so this file has its own process. */
import assert from "node:assert/strict";
import { test } from "node:test";

import type { PayloadCodec } from "@temporalio/common";

import type { ActivityContext } from "../src/temporal/heartbeats.js";
import { withTurnstile } from "../src/temporal/index.js";
import sdk from "../src/temporal/sdk.cjs";

const plain = { taskQueue: "imports" };
const withCodec = { ...plain, dataConverter: { payloadCodecs: [{} as PayloadCodec] } };

test("a worker that has the SDK's public options needs no private hook", (t) => {
  const { mock } = t.mock.method(sdk, "codecRunnerPrototype");
  withTurnstile(plain);
  withTurnstile({ ...withCodec, codecHeaders: true });
  assert.equal(mock.callCount(), 0);
});

test("if the hook is gone, a worker with a codec is refused with the remedy", (t) => {
  t.mock.method(sdk, "codecRunnerPrototype", () => undefined);
  assert.throws(() => withTurnstile(withCodec), /set the worker's option codecHeaders/);
});

test("an activity whose context cannot be changed does not run", () => {
  const [intercept] = withTurnstile(plain).interceptors?.activity ?? [];
  const context = Object.freeze({ info: {} }) as ActivityContext;
  assert.throws(() => intercept?.(context), /upgrade @turnstile\/client/);
});
