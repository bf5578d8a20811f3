/** The workflows of the tests. Their activity `work` is whatever a test makes it. */
import {
  executeChild,
  proxyActivities,
  proxyLocalActivities,
  type ActivityOptions,
} from "@temporalio/workflow";

interface Activities {
  work: (name: string) => Promise<unknown>;
}

/** It is longer than all windows of the tests, so no activity is deferred by default. */
const startToCloseTimeout = "1 day";
/** Without one, an activity would keep its slot. */
const heartbeatTimeout = "1 day";

export async function each(names: string[], options: ActivityOptions = {}): Promise<unknown[]> {
  const { work } = proxyActivities<Activities>({
    startToCloseTimeout,
    heartbeatTimeout,
    ...options,
  });
  return await Promise.all(names.map((name) => work(name)));
}

export async function parent(names: string[]): Promise<unknown[]> {
  return await executeChild(each, { args: [names] });
}

export async function local(names: string[]): Promise<unknown[]> {
  const { work } = proxyLocalActivities<Activities>({ startToCloseTimeout });
  return await Promise.all(names.map((name) => work(name)));
}
