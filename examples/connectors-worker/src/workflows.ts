import { proxyActivities } from "@temporalio/workflow";

import type * as activities from "./activities.js";
import { crm } from "./connections.js";

const { importList } = proxyActivities<typeof activities>({
  startToCloseTimeout: "10 minutes",
  heartbeatTimeout: "10 seconds",
});

/** Imports the lists of changes that a user waits for. */
export async function fetchNewData(customer: string, ids: number[]): Promise<void> {
  const connection = { ...crm(customer), niceness: 0 };
  await Promise.all(ids.map((id) => importList(connection, `changes-${id}`)));
}

/** Imports whole lists, which show the stored records that no longer exist. */
export async function collectGarbage(customer: string, ids: number[]): Promise<void> {
  const connection = { ...crm(customer), niceness: 10 };
  await Promise.all(ids.map((id) => importList(connection, `records-${id}`)));
}
