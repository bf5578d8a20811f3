/**
 * Repeats a test whose activity task Temporal's dev server has lost.
 *
 * An overloaded server can record the start of a task and never deliver it. Only a time-out brings
 * such a task back, as a further attempt, which tests that count attempts cannot allow.
 */
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "@temporalio/client";
import type { ActivityInterceptorsFactory } from "@temporalio/worker";

import { until } from "./processes.js";
import { outages } from "./temporal_server.js";

const MAX_RUNS = 4;

/** A task is lost if no worker has it at two successive checks. */
const CHECK_MS = 6000;

/** The states `STARTED` and `CANCEL_REQUESTED` of a pending activity. */
const STARTED = [2, 3];

/** Compares the tasks that the server has started with those that workers have received. */
class TaskWatch {
  readonly workflows = new Map<string, Client>();
  readonly received = new Set<string>();

  readonly interceptor: ActivityInterceptorsFactory = ({ info }) => {
    this.received.add([info.workflowExecution?.workflowId, info.activityId, info.attempt].join());
    return {};
  };

  /** Resolves when a task is lost, or when `signal` is aborted. */
  async loss(signal: AbortSignal): Promise<void> {
    let suspects: string[] = [];
    while (await sleep(CHECK_MS, true, { signal }).catch(() => false)) {
      const missing = await this.#missing().catch((): string[] => []);
      if (missing.some((task) => suspects.includes(task))) return;
      suspects = missing;
    }
  }

  /** Ends the activities of a run that is given up, so that its workers can stop. */
  async terminate(): Promise<void> {
    await Promise.allSettled(
      [...this.workflows].map(([id, client]) => client.workflow.getHandle(id).terminate()),
    );
  }

  async #missing(): Promise<string[]> {
    const started: string[] = [];
    for (const [id, client] of this.workflows) {
      const { raw } = await client.workflow.getHandle(id).describe();
      for (const { workflowId } of raw.pendingChildren ?? [])
        if (workflowId) this.workflows.set(workflowId, client);
      for (const { state, activityId, attempt } of raw.pendingActivities ?? [])
        if (STARTED.includes(state ?? 0)) started.push([id, activityId, attempt].join());
    }
    return started.filter((task) => !this.received.has(task));
  }
}

/** The watch of the current run of each test. */
export const watches = new WeakMap<TestContext, TaskWatch>();

/** Runs `body`, and runs it anew if the server loses a task or ends, but after no other failure. */
export async function despiteLostTasks(
  t: TestContext,
  body: (t: TestContext) => Promise<void>,
): Promise<void> {
  for (let run = 1; run <= MAX_RUNS; run++) {
    const [watch, over] = [new TaskWatch(), new AbortController()];
    await until("Temporal is ready", () => !outages.isDown);
    const outagesBefore = outages.count;
    watches.set(t, watch);
    try {
      if (await Promise.race([body(t).then(() => true), watch.loss(over.signal)])) return;
    } catch (error) {
      // An activity with a short time-out can end before the watch has missed its task.
      const isLost = watch.workflows.size > 0 && watch.received.size === 0;
      if (!isLost && outages.count === outagesBefore) throw error;
    } finally {
      over.abort();
    }
    t.diagnostic(`the server has lost a task in run ${run}`);
    await watch.terminate();
  }
  throw new Error(`no worker has received a task in each of ${MAX_RUNS} runs`);
}
