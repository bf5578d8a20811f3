/** A worker of Temporal. An activity's result is the heartbeat details that it has begun with. */
import { fileURLToPath } from "node:url";

import { activityInfo, heartbeat } from "@temporalio/activity";
import { NativeConnection, Worker } from "@temporalio/worker";
import { withTurnstile } from "@turnstile/client/temporal";

import { call, settings } from "./call.mjs";

// Temporal would store the paths of this machine with each deferral.
Error.stackTraceLimit = 0;

async function work(name) {
  const { attempt, heartbeatDetails } = activityInfo();
  if (attempt === 1) heartbeat(`saved by ${name}`);
  await call(name, { deferAfterSeconds: settings.deferAfter });
  return heartbeatDetails;
}

const worker = await Worker.create(
  withTurnstile({
    connection: await NativeConnection.connect({ address: settings.server }),
    taskQueue: settings.system,
    workflowsPath: fileURLToPath(new URL("temporal_workflows.mjs", import.meta.url)),
    activities: { work },
    // The next worker would otherwise wait for the timeout of this worker's sticky queue.
    maxCachedWorkflows: 0,
  }),
);
await worker.run();
process.exit();
