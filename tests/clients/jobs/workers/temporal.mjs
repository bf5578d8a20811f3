/** A worker for the activities of Temporal. The test itself runs the workflows. */
import { clearInterval, setInterval } from "node:timers";

import { load, record, runJob, settings } from "./steps.mjs";

const { heartbeat } = load("@temporalio/activity");
const { NativeConnection, Worker } = load("@temporalio/worker");
const { withTurnstile } = load("@turnstile/client/temporal");

/** A program with a heartbeat timeout needs this timer, for its lock and for plain `throttle`. */
async function job(message) {
  const timer = settings.heartbeatTimeout && setInterval(heartbeat, 1000);
  await runJob(message).finally(() => clearInterval(timer));
}

const options = {
  connection: await NativeConnection.connect({ address: settings.server }),
  taskQueue: settings.name,
  activities: { job },
  maxConcurrentActivityTaskExecutions: settings.slots,
};
const own = settings.isPlain ? options : withTurnstile(options);
const execute = (input, next) => {
  record("delivered", input.args[0].id);
  return next(input);
};
// Only the first interceptor sees the attempts that make way.
const activity = [() => ({ inbound: { execute } }), ...(own.interceptors?.activity ?? [])];
const worker = await Worker.create({ ...own, interceptors: { activity } });
record("ready", process.pid);
await worker.run();
