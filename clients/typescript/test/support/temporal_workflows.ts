/** The workflows of the tests. Their activity `work` is whatever a test makes it. */
import {
  executeChild,
  proxyActivities,
  proxyLocalActivities,
  type ActivityOptions,
} from "@temporalio/workflow";

interface Activities {
  work: (input: unknown) => Promise<unknown>;
}

/** It is longer than all windows of the tests. */
const startToCloseTimeout = "1 day";
const heartbeatTimeout = "1 day";

export async function each(inputs: unknown[], options: ActivityOptions = {}): Promise<unknown[]> {
  const { work } = proxyActivities<Activities>({
    startToCloseTimeout,
    heartbeatTimeout,
    ...options,
  });
  return await Promise.all(inputs.map((input) => work(input)));
}

export async function parent(inputs: unknown[]): Promise<unknown[]> {
  return await executeChild(each, { args: [inputs] });
}

export async function local(inputs: unknown[]): Promise<unknown[]> {
  const { work } = proxyLocalActivities<Activities>({ startToCloseTimeout });
  return await Promise.all(inputs.map((input) => work(input)));
}
