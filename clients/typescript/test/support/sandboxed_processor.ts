/** A sandboxed processor of BullMQ. Its fake client has no room for the first run of a job. */
import type { SandboxedJob } from "bullmq";

import { withTurnstile } from "../../src/bullmq/index.js";
import { FakeTurnstile } from "../../src/testing/index.js";

const rateLimit = { requestCount: 1, windowSeconds: 3600 };
const github = { platform: "github", connection: "acme", rateLimit };
const fake = new FakeTurnstile();
await fake.acquire(github);

export default withTurnstile(async (job: SandboxedJob<unknown>) => {
  try {
    return await fake.throttle(github, () => job.data, { deferAfterSeconds: 2 });
  } finally {
    await fake.advance(rateLimit.windowSeconds);
  }
});
