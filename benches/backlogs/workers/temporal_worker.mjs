/** A worker process of Temporal in TypeScript. The SDK stops it gracefully on SIGTERM. */
import { closeClient, connectionOf, load, record, Refused, runJob, settings } from "./job.mjs";

const { ApplicationFailure } = load("@temporalio/common");
const { NativeConnection, Worker } = load("@temporalio/worker");

const connection = await NativeConnection.connect({ address: settings.server });

async function job(message) {
  await runJob(message).catch((error) => {
    if (!(error instanceof Refused)) throw error;
    const nextRetryDelay = 1000 * error.retryAfterSeconds;
    throw ApplicationFailure.create({ message: error.message, nextRetryDelay, category: "BENIGN" });
  });
}

function countDeliveries() {
  const execute = (input, next) => {
    record("delivered", input.args[0].id);
    return next(input);
  };
  return { inbound: { execute } };
}

function create(taskQueue, slots, more) {
  let options = {
    connection,
    taskQueue,
    activities: { job },
    maxConcurrentActivityTaskExecutions: slots,
    shutdownGraceTime: 1000 * settings.graceSeconds,
    ...more,
  };
  if (settings.mode === "integration") {
    options = load("@turnstile/client/temporal").withTurnstile(options, {
      connectionOf: ([message]) => connectionOf(message),
    });
  }
  // The first interceptor also sees the attempts that the integration ends before the job's code.
  const activity = [countDeliveries, ...(options.interceptors?.activity ?? [])];
  return Worker.create({ ...options, interceptors: { ...options.interceptors, activity } });
}

const workers = await Promise.all([
  create("jobs", settings.slots, { workflowBundle: { codePath: "workflows.bundle.js" } }),
  ...Object.entries(settings.customerQueues).map(([name, { slots }]) => create(name, slots)),
]);
const running = workers.map((worker) => worker.run());
record("ready", process.pid);
await Promise.all(running);
await closeClient();
process.exit();
