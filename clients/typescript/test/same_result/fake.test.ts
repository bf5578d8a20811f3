import assert from "node:assert/strict";
import { test } from "node:test";

import { throttle } from "../../src/index.js";
import { installFake } from "../../src/testing/index.js";
import { until } from "../support/processes.js";
import { PROGRAMS, unlimited } from "./programs.js";
import { assertSameResult, startMockPlatform } from "./support.js";
import { runFreely, tightLimit } from "./tight_limit.js";

for (const program of PROGRAMS) {
  test(`with a fake: ${program.name}`, async (t) => {
    const without = await runFreely(t, program.route, (url) => program.run(url, unlimited));
    using installed = installFake();
    const { fake } = installed;
    const { connection, maxConcurrent, requestCount } = tightLimit(program.calls, 60);
    const platform = await startMockPlatform(t, program.route);
    await fake.throttle(connection, () => 0, { cost: requestCount });
    let isOver = false;
    const running = program
      .run(platform.url, (fn, signal) => throttle(connection, fn, { signal }))
      .finally(() => (isOver = true));
    const advanced = async () => {
      // The calls are real, and take no time by the fake clock.
      if (fake.inFlight === 0) await fake.advance(60);
      return isOver;
    };
    const [result] = await Promise.all([running, until("the program ends", advanced)]);
    assertSameResult(without, { result, calls: platform.calls }, program);
    const windows = Math.ceil(program.calls / requestCount);
    assert.ok((fake.grants.at(-1)?.atSeconds ?? 0) >= windows * 60);
    assert.ok(platform.peak <= maxConcurrent, `${platform.peak} calls were in flight`);
  });
}
