import { proxyActivities, workflowInfo } from "@temporalio/workflow";

import type * as activities from "./activities.js";

function importList(customer: string, list: string): Promise<void> {
  return proxyActivities<typeof activities>({
    startToCloseTimeout: "10 minutes",
    // With a heartbeat timeout, a waiting activity lends its slot. The scenario also tries without.
    ...(workflowInfo().memo?.["keepsSlots"] !== true && { heartbeatTimeout: "10 seconds" }),
  }).importList(customer, list);
}

/** Imports the lists of changes that a user waits for. */
export async function fetchNewData(customer: string, ids: number[]): Promise<void> {
  await Promise.all(ids.map((id) => importList(customer, `changes-${id}`)));
}

/** Imports whole lists, which show the stored records that no longer exist. */
export async function collectGarbage(customer: string, ids: number[]): Promise<void> {
  await Promise.all(ids.map((id) => importList(customer, `records-${id}`)));
}
