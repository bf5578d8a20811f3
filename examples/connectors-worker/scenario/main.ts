/**
 * Starts urgent work behind a backlog, kills a pod later, and prints what a user would see. It
 * fails unless every page is stored, each call has its own customer's key, the platform refuses
 * nothing, and urgent work goes first. Only the long form measures times.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";

import { crm } from "../src/connections.js";
import { pageCount, pageOf } from "./lists.js";
import type { Call } from "./platform.js";
import { IS_STRICT, until } from "./processes.js";
import { startService } from "./service.js";

// The short form must pass on any machine. There, a pod that stalls can lose its turn for two
// windows. Without priorities, a call of each list would go before the urgent ones.
// The first urgent lists fit into the slots that the backlog leaves, even in a single pod.
const FORMS = {
  long: { slots: 25, lists: 150, firstUrgent: 5, countsAt: "arrival", maxOvertakers: 0 },
  short: { slots: 10, lists: 21, firstUrgent: 2, countsAt: "sending", maxOvertakers: 20 },
} as const;
const [BUSY, IDLE, OTHERS] = ["acme", "globex", ["initech", "umbrella"]];
const MAX_URGENT_SECONDS = 10;
const { requestCount, windowSeconds } = crm(BUSY).rateLimit;

const form = process.argv[2] ?? "long";
if (form !== "long" && form !== "short") {
  console.error(`the form is "${form}": it must be long or short`);
  process.exit(2);
}
const temporal = process.env["TEMPORAL_CLI"] ?? "";
if (!existsSync(temporal)) {
  console.error(`skipped: Temporal's dev server is not at "${temporal}"; set TEMPORAL_CLI`);
  process.exit(form === "short" && !IS_STRICT ? 0 : 1);
}
const { slots, lists, firstUrgent, countsAt, maxOvertakers } = FORMS[form];

console.log(
  `Starting 4 pods with ${slots} slots each; ${requestCount} calls per ${windowSeconds} s.`,
);
const customers = [BUSY, IDLE, ...OTHERS];
const service = await startService(temporal, { customers, slots, countsAt });
const { client } = service;
const options = { taskQueue: "connectors", workflowExecutionTimeout: "10 minutes" } as const;
/** The records of each page that the started workflows must store. */
const expected: Record<string, string[]> = {};

// During the pause the first requests reach the queue, so their order does not depend on any speed.
console.log(`Collecting garbage in ${lists} lists, while the connection is paused.`);
await service.operate("pause", BUSY);
const garbage = idsFrom(0, lists);
const garbagePages = expect(BUSY, "records", garbage);
const backlog = await client.workflow.start("collectGarbage", {
  ...options,
  workflowId: "garbage",
  args: [BUSY, garbage],
});
await until("the backlog waits", async () => (await service.waiting(BUSY, 10)) > 0);

console.log("Fetching new data behind it, and for two other customers.");
const urgent = [fetchNewData(BUSY, 0, firstUrgent)];
await until("the urgent calls wait", async () => (await service.waiting(BUSY, 0)) >= firstUrgent);
urgent.push(...OTHERS.map((customer) => fetchNewData(customer, 0, requestCount)));
await service.operate("resume", BUSY);
await Promise.all(urgent);
const figures = form === "long" ? await timeUrgentWork() : {};

await until("half of the garbage is collected", () => garbageCalls() >= garbagePages / 2);
console.log("Killing a pod.");
const beforeKill = callsOf(BUSY);
service.pods[0]?.kill();
await backlog.result();
await until("the platform has reported all calls", () => {
  return service.calls().length >= Object.keys(service.stored()).length;
});

const stored = service.stored();
const answered = (status: number) => service.calls().filter((call) => call.status === status);
const overtakers = garbageBeforeUrgentCalls();
const slowest = Math.max(...service.calls().map(({ latency }) => latency));
const share = `${shareOf(beforeKill)} % until the kill, ${shareOf(callsOf(BUSY))} % in all`;
print({
  "stored pages": `${Object.keys(stored).length} of ${Object.keys(expected).length}`,
  "calls with a wrong key": answered(401).length,
  "refused calls": answered(429).length,
  "longest way to the platform": `${slowest.toFixed(2)} s`,
  "garbage before urgent calls": overtakers,
  ...figures,
  ...(form === "long" && { "share of the limit used": share }),
});
assert.deepEqual(stored, expected, "the stored pages are not those of the platform");
assert.deepEqual(answered(401), [], "calls lacked the key of their customer");
assert.deepEqual(answered(429), [], "the platform has refused calls");
assert.ok(overtakers <= maxOvertakers, "garbage went before urgent calls that waited");
process.exit(0);

/** Runs the urgent workflow for `count` lists. */
async function fetchNewData(customer: string, firstId: number, count: number): Promise<void> {
  const ids = idsFrom(firstId, count);
  expect(customer, "changes", ids);
  const own = { workflowId: `fetch-${customer}`, args: [customer, ids] };
  await client.workflow.execute("fetchNewData", { ...options, ...own });
}

/** Measures urgent work that arrives while the backlog uses the whole limit. */
async function timeUrgentWork(): Promise<Record<string, string>> {
  await until("the backlog has the limit again", () => garbageCalls() >= requestCount);
  console.log("Fetching new data again, and for a customer with an idle connection.");
  const now = () => Number(process.hrtime.bigint()) / 1e9;
  const began = now();
  const [ended] = await Promise.all([
    fetchNewData(BUSY, requestCount, requestCount).then(now),
    fetchNewData(IDLE, 0, 1),
  ]);
  assert.ok(garbageCalls() < garbagePages, "the urgent workflow has not overtaken the backlog");
  assert.ok(ended - began <= MAX_URGENT_SECONDS, `the urgent workflow took ${ended - began} s`);
  const since = (end = NaN) => `${(end - began).toFixed(2)} s`;
  return {
    "urgent workflow": since(ended),
    "call on an idle connection": since(callsOf(IDLE)[0]?.at),
  };
}

/** Adds the pages of some lists to the expected ones, and returns their number. */
function expect(customer: string, kind: string, ids: number[]): number {
  const pages = ids
    .map((id) => `${kind}-${id}`)
    .flatMap((list) => idsFrom(1, pageCount(list)).map((page) => ({ list, page })));
  for (const { list, page } of pages) {
    expected[`${customer}.${list}.${page}`] = pageOf(customer, list, page).records;
  }
  return pages.length;
}

function idsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index);
}

function callsOf(customer: string): Call[] {
  return service.calls().filter((call) => call.customer === customer);
}

function isGarbage({ list }: Call): boolean {
  return list.startsWith("records");
}

function garbageCalls(): number {
  return callsOf(BUSY).filter(isGarbage).length;
}

/** Counts the garbage calls before the last of the urgent calls that waited during the pause. */
function garbageBeforeUrgentCalls(): number {
  const calls = callsOf(BUSY);
  const turns = idsFrom(0, firstUrgent).map((id) => {
    return calls.findIndex(({ list }) => list === `changes-${id}`);
  });
  return calls.slice(0, Math.max(...turns)).filter(isGarbage).length;
}

/** At 100 %, each call follows the one that had its slot before by exactly one window. */
function shareOf(calls: Call[]): string {
  const gaps = calls.slice(requestCount).map(({ at }, index) => at - (calls[index]?.at ?? NaN));
  const meanSeconds = gaps.reduce((sum, gap) => sum + gap, 0) / gaps.length;
  return ((100 * windowSeconds) / meanSeconds).toFixed(1);
}

function print(rows: Record<string, string | number>): void {
  console.log();
  for (const [name, value] of Object.entries(rows)) console.log(`${name.padEnd(28)}${value}`);
}
