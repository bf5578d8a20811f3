/** Runs Temporal's dev server on loopback, and workers for it. */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import type { TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { Client, type WorkflowHandle, type WorkflowOptions } from "@temporalio/client";
import {
  bundleWorkflowCode,
  DefaultLogger,
  NativeConnection,
  Runtime,
  Worker,
  type WorkerOptions,
} from "@temporalio/worker";
import type { ActivityOptions } from "@temporalio/workflow";

import {
  withTurnstile,
  workflowInterceptorModule,
  type TemporalOptions,
} from "../../src/temporal/index.js";
import { environment, freePorts, start } from "./processes.js";

const TEMPORAL_CLI = process.env["TEMPORAL_CLI"] ?? "";

/** The option `skip` of a test that needs the server. */
export const skip = !existsSync(TEMPORAL_CLI) && "TEMPORAL_CLI does not name Temporal's dev server";

export const workflowsPath = fileURLToPath(new URL("temporal_workflows.js", import.meta.url));

type StartOptions = Pick<WorkflowOptions, "memo" | "priority"> & {
  workflow?: "each" | "parent" | "local";
  activity?: ActivityOptions;
};

/** A task queue of one test. */
export interface TaskQueue {
  /** Runs a worker until the test ends. */
  work(
    work: (name: string) => Promise<unknown>,
    worker?: Partial<WorkerOptions>,
    options?: TemporalOptions,
  ): Promise<Worker>;
  /** Starts a workflow with one activity for each name. */
  start(names: string[], options?: StartOptions): Promise<WorkflowHandle>;
}

/** Starts the server. The returned function creates a task queue. */
export async function startTemporal(suite: TestContext): Promise<(t: TestContext) => TaskQueue> {
  const logger = new DefaultLogger("ERROR");
  Runtime.install({ logger, telemetryOptions: { logging: { filter: "OFF" } } });
  const [port] = await freePorts(1);
  const flags = ["--headless", "--ip", "127.0.0.1", "--port", String(port), "--log-level", "never"];
  flags.push("--dynamic-config-value", "frontend.enableServerVersionCheck=false");
  const env = environment({ TEMPORAL_VERSION_CHECK_DISABLED: "1" });
  start(suite, TEMPORAL_CLI, ["server", "start-dev", ...flags], { env });
  const workflowBundle = await bundleWorkflowCode({
    workflowsPath,
    workflowInterceptorModules: [workflowInterceptorModule],
    logger,
  });
  const connection = await connect(`127.0.0.1:${String(port)}`);
  suite.after(() => connection.close());
  const client = new Client({ connection });

  return (t) => {
    const taskQueue = randomUUID();
    return {
      async work(work, more, options) {
        const workflows = more?.workflowsPath === undefined && { workflowBundle };
        const all = { connection, taskQueue, ...workflows, activities: { work }, ...more };
        const worker = await Worker.create(withTurnstile(all, options));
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
