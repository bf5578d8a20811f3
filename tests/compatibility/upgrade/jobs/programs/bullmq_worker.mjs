/** A worker of BullMQ. The result of a job is the data that its processor has got. */
import { withTurnstile } from "@turnstile/client/bullmq";
import { Worker } from "bullmq";

import { call, settings } from "./call.mjs";

async function run({ data }) {
  await call(data.name);
  return data;
}

const processor = withTurnstile(run, {
  deferAfterSeconds: settings.deferAfter,
  scoping: ({ data }) => ({ fairnessKey: data.tenant }),
});
const worker = new Worker("jobs", processor, {
  connection: { url: settings.server },
  concurrency: 16,
});
process.once("SIGTERM", () => worker.close().then(() => process.exit()));
