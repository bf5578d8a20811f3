/** A sandboxed processor of BullMQ that skips failed items. Each run has room for one call. */
import type { SandboxedJob } from "bullmq";

import { withTurnstile } from "../../src/bullmq/index.js";
import { FakeTurnstile } from "../../src/testing/index.js";

const rateLimit = { requestCount: 1, windowSeconds: 3600 };
const github = { platform: "github", connection: "acme", rateLimit };
const fake = new FakeTurnstile();

export default withTurnstile(
  async (job: SandboxedJob<{ next: number; done: number[] }>) => {
    const { done } = job.data;
    for (let { next } = job.data; next <= 2; next++) {
      await fake.throttle(github, () => done.push(next)).catch(() => 0);
      await job.updateData({ next: next + 1, done });
    }
    await fake.advance(rateLimit.windowSeconds);
  },
  { deferEagerly: true },
);
