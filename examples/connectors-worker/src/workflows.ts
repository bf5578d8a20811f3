import { proxyActivities } from "@temporalio/workflow";

import type * as activities from "./activities.js";

const { fetchRecord, checkRecord } = proxyActivities<typeof activities>({
  startToCloseTimeout: "10 minutes",
  heartbeatTimeout: "10 seconds",
});

/** Fetches the records that a user waits for. */
export async function fetchNewData(customer: string, count: number): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, id) => fetchRecord(customer, id)));
}

/** Checks which of the stored records still exist. */
export async function collectGarbage(customer: string, count: number): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, id) => checkRecord(customer, id)));
}
