/** A sandboxed processor of BullMQ. Its fake client has no room for the first run of a job. */
import type { SandboxedJob } from "bullmq";

import { withTurnstile } from "../../src/bullmq/index.js";
import { FakeTurnstile } from "../../src/testing/index.js";

const rateLimit = { requestCount: 1, windowSeconds: 3600 };
const github = { platform: "github", connection: "acme", rateLimit };
const fake = new FakeTurnstile();
await fake.acquire(github);

const processor = withTurnstile(async (job: SandboxedJob<unknown>) => {
  return await fake.throttle(github, () => job.data, { deferAfterSeconds: 2 });
});

// The second run may be in another sandbox, which has a fake of its own.
export default async (job: SandboxedJob<unknown>, token?: string) => {
  if (job.attemptsStarted > 1) await fake.advance(rateLimit.windowSeconds);
  return await processor(job, token);
};
