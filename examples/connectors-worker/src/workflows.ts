import { proxyActivities } from "@temporalio/workflow";

import type * as activities from "./activities.js";

const { importList } = proxyActivities<typeof activities>({
  startToCloseTimeout: "10 minutes",
  heartbeatTimeout: "10 seconds",
});

/** Imports the lists of changes that a user waits for. */
export async function fetchNewData(customer: string, ids: number[]): Promise<void> {
  await Promise.all(ids.map((id) => importList(customer, `changes-${id}`)));
}

/** Imports whole lists, which show the stored records that no longer exist. */
export async function collectGarbage(customer: string, ids: number[]): Promise<void> {
  await Promise.all(ids.map((id) => importList(customer, `records-${id}`)));
}
