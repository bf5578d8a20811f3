import { proxyActivities } from "@temporalio/workflow";

const { work } = proxyActivities({ startToCloseTimeout: "1 day", heartbeatTimeout: "1 day" });

export async function job(name) {
  return await work(name);
}
