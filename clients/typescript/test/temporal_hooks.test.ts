/** The private hook into Temporal's SDK. It is installed once, so this file has its own process. */
import assert from "node:assert/strict";
import { test } from "node:test";

import type { PayloadCodec } from "@temporalio/common";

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

test("if the hook is gone, a warning names the remedy", (t) => {
  t.mock.method(sdk, "codecRunnerPrototype", () => undefined);
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  withTurnstile(withCodec);
  assert.match(String(mock.calls[0]?.arguments[0]), /set the worker's option codecHeaders/);
});

test("an activity whose context cannot be changed runs without the integration", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const [intercept] = withTurnstile(plain).interceptors?.activity ?? [];
  assert.deepEqual(intercept?.(Object.freeze({ info: {} }) as never), {});
  assert.match(String(mock.calls[0]?.arguments[0]), /upgrade @turnstile\/client/);
});
