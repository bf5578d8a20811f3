/** Runs Temporal's dev server on loopback, and workers for it. */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import type { TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { ApplicationFailure, type DataConverter } from "@temporalio/common";
import { Client, type WorkflowHandle, type WorkflowOptions } from "@temporalio/client";
import {
  bundleWorkflowCode,
  DefaultLogger,
  NativeConnection,
  Runtime,
  Worker,
  type ActivityInterceptorsFactory,
  type WorkerOptions,
} from "@temporalio/worker";
import type { ActivityOptions } from "@temporalio/workflow";

import {
  withTurnstile,
  workflowInterceptorModule,
  type TemporalOptions,
} from "../../src/temporal/index.js";
import { environment, freePorts, start, until } from "./processes.js";

const TEMPORAL_CLI = process.env["TEMPORAL_CLI"] ?? "";

/** The option `skip` of a test that needs the server. */
export const skip = !existsSync(TEMPORAL_CLI) && "TEMPORAL_CLI does not name Temporal's dev server";

export const workflowsPath = fileURLToPath(new URL("temporal_workflows.js", import.meta.url));

type StartOptions = Partial<Pick<WorkflowOptions, "memo" | "priority" | "workflowId">> & {
  workflow?: "each" | "parent" | "local";
  activity?: ActivityOptions;
};

/** A task queue of one test. */
export interface TaskQueue {
  readonly name: string;
  /** The address of the server. */
  readonly address: string;
  /** The code of the workflows, for a worker in another process. */
  readonly bundle: string;
  /** Runs a worker until the test ends. A function takes the place of `withTurnstile`. */
  work(
    work: (name: string) => Promise<unknown>,
    worker?: Partial<WorkerOptions>,
    options?: TemporalOptions | ((worker: WorkerOptions) => WorkerOptions),
  ): Promise<Worker>;
  /** Starts a workflow with one activity for each name. */
  start(names: string[], options?: StartOptions): Promise<WorkflowHandle>;
}

/** Starts the server. The returned function creates a task queue. */
export async function startTemporal(
  suite: TestContext,
): Promise<(t: TestContext, dataConverter?: DataConverter) => TaskQueue> {
  const logger = new DefaultLogger("ERROR");
  Runtime.install({ logger, telemetryOptions: { logging: { filter: "OFF" } } });
  const [port] = await freePorts(1);
  const flags = ["--headless", "--ip", "127.0.0.1", "--port", String(port), "--log-level", "never"];
  flags.push("--dynamic-config-value", "frontend.enableServerVersionCheck=false");
  // Each partition of a new task queue costs writes, and an overloaded server loses tasks.
  for (const kind of ["Read", "Write"])
    flags.push("--dynamic-config-value", `matching.numTaskqueue${kind}Partitions=1`);
  const env = environment({ TEMPORAL_VERSION_CHECK_DISABLED: "1" });
  start(suite, TEMPORAL_CLI, ["server", "start-dev", ...flags], { env });
  const workflowBundle = await bundleWorkflowCode({
    workflowsPath,
    workflowInterceptorModules: [workflowInterceptorModule],
    logger,
  });
  const address = `127.0.0.1:${String(port)}`;
  const connection = await connect(address);
  suite.after(() => connection.close());

  return (t, dataConverter = {}) => {
    const taskQueue = randomUUID();
    const client = new Client({ connection, dataConverter });
    return {
      name: taskQueue,
      address,
      bundle: workflowBundle.code,
      async work(work, more, options) {
        const workflows = more?.workflowsPath === undefined && { workflowBundle };
        const activities = { work };
        const all = { connection, taskQueue, dataConverter, ...workflows, activities, ...more };
        const worker = await Worker.create(
          typeof options === "function" ? options(all) : withTurnstile(all, options),
        );
        const running = worker.run();
        t.after(async () => {
          if (worker.getState() === "RUNNING") worker.shutdown();
          await running;
        });
        return worker;
      },
      async start(names, { workflow = "each", activity = {}, ...options } = {}) {
        const all = { taskQueue, workflowId: randomUUID(), args: [names, activity], ...options };
        return await client.workflow.start(workflow, all);
      },
    };
  };
}

/** Makes a worker retry a deferred activity immediately, so that no test waits for a window. */
export function promoting(
  worker: WorkerOptions,
  onDeferral?: (workflowId: string | undefined) => unknown,
): WorkerOptions {
  const promote: ActivityInterceptorsFactory = ({ info }) => ({
    inbound: {
      execute: (input, next) =>
        next(input).catch(async (error: unknown) => {
          if (!(error instanceof ApplicationFailure) || error.type !== "TurnstileDeferred")
            throw error;
          await onDeferral?.(info.workflowExecution?.workflowId);
          throw Object.assign(error, { nextRetryDelay: 1 });
        }),
    },
  });
  const activity = [promote, ...(worker.interceptors?.activity ?? [])];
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
  await until(`the activity has sent ${count} heartbeats`, hasEnough, 60_000);
}

async function connect(address: string): Promise<NativeConnection> {
  const end = Date.now() + 60_000;
  for (;;) {
    try {
      return await NativeConnection.connect({ address });
    } catch (error) {
      if (Date.now() > end) throw error;
      await setTimeout(100);
    }
  }
}
