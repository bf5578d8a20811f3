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
  assert.equal(withTurnstile(plain).maxEagerActivityReservationsPerWorkflowTask, 0);
  withTurnstile({ ...withCodec, codecHeaders: true });
  assert.equal(mock.callCount(), 0);
});

test("if the hook is gone, an older SDK lends no slot, and warnings name the remedies", (t) => {
  t.mock.method(sdk, "codecRunnerPrototype", () => undefined);
  t.mock.method(sdk, "sdkVersion", () => "1.21.0");
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  assert.equal(withTurnstile(withCodec).tuner, undefined);
  assert.match(mock.calls.map((call) => call.arguments[0]).join(), /install 1.22.*codecHeaders/);
});

test("an activity whose context cannot be changed runs without the integration", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const [intercept] = withTurnstile(plain).interceptors?.activity ?? [];
  assert.deepEqual(intercept?.(Object.freeze({ info: {} }) as never), {});
  assert.match(String(mock.calls[0]?.arguments[0]), /upgrade @turnstile\/client/);
});
