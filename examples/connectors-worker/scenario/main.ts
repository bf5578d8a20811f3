/**
 * Starts an urgent workflow behind a backlog, kills a pod later, and prints what a user would see.
 * It fails if a record is lost. The long form also fails if the urgent workflow does not overtake
 * the backlog; the short backlog can be gone before a busy machine has started that workflow.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";

import { crm } from "../src/connections.js";
import { until } from "./processes.js";
import { startService, type Call } from "./service.js";

const FORMS = {
  long: { slots: 25, garbage: 300, urgent: 20 },
  short: { slots: 5, garbage: 50, urgent: 10 },
};
const [BUSY, IDLE] = ["acme", "globex"];
const { requestCount, windowSeconds } = crm(BUSY).rateLimit;

const form = process.argv[2] ?? "long";
if (form !== "long" && form !== "short") {
  console.error(`the form is "${form}": it must be long or short`);
  process.exit(2);
}
const temporal = process.env["TEMPORAL_CLI"] ?? "";
if (!existsSync(temporal)) {
  console.error(`skipped: Temporal's dev server is not at "${temporal}"; set TEMPORAL_CLI`);
  process.exit(form === "short" ? 0 : 1);
}
const { slots, garbage, urgent } = FORMS[form];

console.log(
  `Starting 4 pods with ${slots} slots each; ${requestCount} calls per ${windowSeconds} s.`,
);
const service = await startService(temporal, { customers: [BUSY, IDLE], slots });
const { client } = service;
const options = { taskQueue: "connectors", workflowExecutionTimeout: "5 minutes" } as const;

console.log(`Collecting garbage with ${garbage} calls.`);
const backlog = await client.workflow.start("collectGarbage", {
  ...options,
  workflowId: "garbage",
  args: [BUSY, garbage],
  memo: { niceness: 10 },
});
await until("the limit is reached", () => service.calls(BUSY).length > requestCount);

console.log(`Fetching new data with ${urgent} calls, and one record of another customer.`);
const began = Date.now();
const [urgentEnded] = await Promise.all([fetchNewData(BUSY, urgent), fetchNewData(IDLE, 1)]);
const garbageLeft = garbage - idsOf("check").size;

await until("half of the garbage is collected", () => idsOf("check").size >= garbage / 2);
console.log("Killing a pod.");
const beforeKill = service.calls(BUSY);
service.pods[0]?.kill();
await backlog.result();

const calls = service.calls(BUSY);
console.log(`
urgent workflow            ${secondsSince(began, urgentEnded)} s
call on an idle connection ${secondsSince(began, service.calls(IDLE)[0]?.at ?? NaN)} s
refused calls              ${await service.refused()}
share of the limit used    ${shareOf(beforeKill)} % until the kill, ${shareOf(calls)} % in all`);
assert.ok(form === "short" || garbageLeft > 0, "the urgent workflow has not overtaken the backlog");
await until("every record is done", () => {
  return idsOf("check").size === garbage && idsOf("fetch").size === urgent;
});
process.exit(0);

/** Runs the urgent workflow, and returns the time of its end. */
async function fetchNewData(customer: string, count: number): Promise<number> {
  const own = { workflowId: `fetch-${customer}`, args: [customer, count], memo: { niceness: 0 } };
  await client.workflow.execute("fetchNewData", { ...options, ...own });
  return Date.now();
}

function idsOf(action: Call["action"]): Set<number> {
  const calls = service.calls(BUSY).filter((call) => call.action === action);
  return new Set(calls.map(({ id }) => id));
}

function secondsSince(start: number, end: number): string {
  return ((end - start) / 1000).toFixed(2);
}

/** At 100 %, each call follows the one that had its slot before by exactly one window. */
function shareOf(calls: Call[]): string {
  const gaps = calls.slice(requestCount).map(({ at }, index) => at - (calls[index]?.at ?? NaN));
  const meanSeconds = gaps.reduce((sum, gap) => sum + gap, 0) / gaps.length / 1000;
  return ((100 * windowSeconds) / meanSeconds).toFixed(1);
}
