/** Runs workers and workflows on Temporal's dev server. */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import type { TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { ApplicationFailure, type DataConverter } from "@temporalio/common";
import { Client, type WorkflowHandle, type WorkflowOptions } from "@temporalio/client";
import {
  DefaultLogger,
  NativeConnection,
  Runtime,
  Worker,
  type ActivityInterceptorsFactory,
  type WorkerOptions,
} from "@temporalio/worker";
import type { ActivityOptions } from "@temporalio/workflow";

import { withTurnstile, type TemporalOptions } from "../../src/temporal/index.js";
import { watches } from "./lost_tasks.js";
import { until } from "./processes.js";
import { startServer, TEMPORAL_CLI } from "./temporal_server.js";

/** The option `skip` of a test that needs the server. */
export const skip = !existsSync(TEMPORAL_CLI) && "TEMPORAL_CLI does not name Temporal's dev server";

export const workflowsPath = fileURLToPath(new URL("temporal_workflows.js", import.meta.url));

/** The bundle of these workflows, which `npm run build:bundle` writes. */
export const bundlePath = fileURLToPath(new URL("temporal_workflows.bundle.js", import.meta.url));

type StartOptions = Partial<Pick<WorkflowOptions, "memo" | "priority" | "workflowId">> & {
  workflow?: "each" | "parent" | "local";
  activity?: ActivityOptions;
};

interface QueueOptions {
  readonly dataConverter?: DataConverter;
  /** Another queue that runs the workflow `each`. A worker without workflows starts much sooner. */
  readonly workflowQueue?: string;
}

/** A task queue of one test. */
export interface TaskQueue {
  readonly name: string;
  /** The address of the server. */
  readonly address: string;
  readonly client: Client;
  /** Runs a worker until the test ends. A function takes the place of `withTurnstile`. */
  // eslint-disable-next-line @typescript-eslint/no-unnecessary-type-parameters -- It has a default.
  work<Input = string>(
    work: (input: Input) => Promise<unknown>,
    worker?: Partial<WorkerOptions>,
    options?: TemporalOptions | ((worker: WorkerOptions) => WorkerOptions),
  ): Promise<Worker>;
  /** Starts a workflow with one activity for each input. */
  start(inputs: unknown[], options?: StartOptions): Promise<WorkflowHandle>;
}

/** Starts the server. The returned function creates a task queue. */
export async function startTemporal(
  suite: TestContext,
): Promise<(t: TestContext, options?: QueueOptions) => TaskQueue> {
  const logger = new DefaultLogger("ERROR");
  Runtime.install({ logger, telemetryOptions: { logging: { filter: "OFF" } } });
  const address = await startServer(suite);
  const connection = await until("Temporal serves", () =>
    NativeConnection.connect({ address }).catch(() => undefined),
  );
  const workflowBundle = { codePath: bundlePath };
  suite.after(() => connection.close());

  return (t, { dataConverter = {}, workflowQueue } = {}) => {
    const taskQueue = randomUUID();
    const client = new Client({ connection, dataConverter });
    const watch = watches.get(t);
    return {
      name: taskQueue,
      address,
      client,
      async work(work, more, options) {
        const workflows = (more?.workflowsPath ?? workflowQueue) === undefined && {
          workflowBundle,
        };
        const activities = { work };
        const all = { connection, taskQueue, dataConverter, ...workflows, activities, ...more };
        const own = typeof options === "function" ? options(all) : withTurnstile(all, options);
        const worker = await Worker.create(watch ? intercepted(own, watch.interceptor) : own);
        const running = worker.run();
        t.after(async () => {
          if (worker.getState() === "RUNNING") worker.shutdown();
          await running;
        });
        return worker;
      },
      async start(inputs, { workflow = "each", activity = {}, ...options } = {}) {
        const args = [inputs, { taskQueue, ...activity }];
        const all = {
          taskQueue: workflowQueue ?? taskQueue,
          workflowId: randomUUID(),
          args,
          ...options,
        };
        const handle = await client.workflow.start(workflow, all);
        watch?.workflows.set(handle.workflowId, client);
        return handle;
      },
    };
  };
}

/** Makes a worker retry a deferred activity immediately, so that no test waits for a window. */
export function promoting(
  worker: WorkerOptions,
  onDeferral?: (workflowId: string | undefined, failure: ApplicationFailure) => unknown,
): WorkerOptions {
  const promote: ActivityInterceptorsFactory = ({ info }) => ({
    inbound: {
      execute: (input, next) =>
        next(input).catch(async (error: unknown) => {
          if (!(error instanceof ApplicationFailure) || error.type !== "TurnstileDeferred")
            throw error;
          await onDeferral?.(info.workflowExecution?.workflowId, error);
          throw Object.assign(error, { nextRetryDelay: 1 });
        }),
    },
  });
  return intercepted(worker, promote);
}

/** Adds an interceptor of activities around all others. */
function intercepted(worker: WorkerOptions, outermost: ActivityInterceptorsFactory): WorkerOptions {
  const activity = [outermost, ...(worker.interceptors?.activity ?? [])];
  return { ...worker, interceptors: { ...worker.interceptors, activity } };
}

/** Waits until the server has recorded `count` further heartbeats of a workflow's activity. */
export async function heartbeatsOf(workflow: WorkflowHandle, count: number): Promise<void> {
  const times = new Set<string>();
  const hasEnough = async () => {
    await setTimeout(50);
    const [activity] = (await workflow.describe()).raw.pendingActivities ?? [];
    return times.add(JSON.stringify(activity?.lastHeartbeatTime)).size > count;
  };
  await until(`the activity has sent ${count} heartbeats`, hasEnough);
}
