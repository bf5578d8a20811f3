/** Limits that follow the budget of their platform. */
import assert from "node:assert/strict";

import { assertFits, browserTests, button, connectionUrl, rows } from "./support/browser.js";
import { acquire, enqueue, get, HOURLY, observe, post } from "./support/callers.js";
import { startNode, until } from "./support/processes.js";

const test = browserTests();
const FOLLOWING = { requestCount: 10, windowSeconds: 3600, follow: {} };
const ACME = { platform: "github", connection: "acme", rateLimit: FOLLOWING };

/** Waits until an element has all of the texts. */
async function assertShows(locator, ...texts) {
  let shown = "";
  const missing = () => texts.filter((text) => !shown.includes(text));
  await until("the texts appear", async () => {
    shown = await locator.textContent();
    return missing().length === 0;
  }).catch(() => {
    assert.deepEqual(missing(), [], `missing in: ${shown}`);
  });
}

/** Where the parts of a bar end, in percent of its width. */
function partsOf(meter) {
  return meter.evaluate((bar) => {
    const end = (part, name) => parseFloat(bar.querySelector(part)?.getAttribute(name) ?? "0");
    return {
      ours: end(".filled", "width"),
      others: end(".others", "x2"),
      mark: end(".leave", "x1"),
    };
  });
}

test("a budget shows our share, that of others and the rest", async (t, open) => {
  const node = await startNode(t);
  const grant = await acquire(node, ACME);
  const page = await open(connectionUrl(node, ACME));
  const limits = page.getByRole("region", { name: "Limits" });
  await assertShows(limits, "1 of 10 used", "No reading yet", "Stated 10", "Limit 10");
  assert.equal(await limits.locator(".budget .meter").count(), 0);

  await observe(node, grant, { limit: 200, remaining: 149, resetSeconds: 3000 });
  await assertShows(limits, "200 per 1 h", "Stated 10, reported 200", "Limit 200");
  const latest = await acquire(node, { ...ACME, cost: 29 });
  await assertShows(limits, "30 of 200 used", "We used 30", "at least 50 (estimate)", "Left 120");
  assert.match(
    await limits.textContent(),
    /last 4 are for others.*Read .+ ago.*resets it in \d+ min/,
  );
  const meter = limits.locator(".budget .meter");
  assert.deepEqual(await partsOf(meter), { ours: 15, others: 40, mark: 98 });
  await limits.getByRole("img", { name: "30 of 200 per 1 h used" }).waitFor();
  assert.equal(await limits.locator(".badge").count(), 0);
  await assertFits(page);

  // What is left belongs to other programs, so the limit is full although its count has room.
  await observe(node, latest, { limit: 200, remaining: 4, resetSeconds: 3000 });
  await assertShows(limits, "Full", "30 of 200 used", "at least 166", "Left 4");
  enqueue(node, ACME);
  const cause = "BudgetThe platform has not reported room for the limit of 200 per 3600s";
  await assertShows(rows(page, "Waiting requests"), cause);
  assert.match(await page.getByRole("timer").textContent(), /^in \d+ min/);
  await assertFits(page);
});

test("a reading that is too old has no bar, and its count stays", async (t, open) => {
  const node = await startNode(t);
  const request = { ...ACME, rateLimit: FOLLOWING };
  await observe(node, await acquire(node, request), { limit: 50, remaining: 0, resetSeconds: 1 });
  const page = await open(connectionUrl(node, ACME));
  const limits = page.getByRole("region", { name: "Limits" });
  await assertShows(limits, "Reading too old", "1 of 50 used", "Stated 10, reported 50");
  assert.doesNotMatch(await limits.textContent(), /Full|Left|Others/);
  assert.equal(await limits.locator(".budget .meter").count(), 0);
});

test("a limit shows what it has ignored, and is not full after free calls", async (t, open) => {
  const node = await startNode(t);
  const headers = { "x-ratelimit-limit": "3", "x-ratelimit-remaining": "2" };
  await post(node, "/v1/observe", { permit: (await acquire(node, ACME)).permit, headers });
  const page = await open(connectionUrl(node, ACME));
  const limits = page.getByRole("region", { name: "Limits" });
  await assertShows(limits, "Ignored", "a budget of 3, because it is not the stated count");
  // Calls count as free only once the platform has shown that its remainder does not lag.
  await observe(node, await acquire(node, ACME), { limit: 10, remaining: 8 });
  await observe(node, await acquire(node, { ...ACME, cost: 8 }), { limit: 10, remaining: 8 });
  await assertShows(limits, "Left 8");
  assert.equal(await limits.locator(".badge").count(), 0);
  await assertFits(page);
});

test("lists, scopes and causes measure a limit by its count in force", async (t, open) => {
  const node = await startNode(t);
  const use = async (connection, rateLimits, cost, reading) => {
    const request = { platform: "github", connection, rateLimits, cost };
    await observe(node, await acquire(node, request), reading);
    return request;
  };
  const daily = { requestCount: 100, windowSeconds: 86_400 };
  const capped = { ...FOLLOWING, follow: { upTo: 20 } };
  await use("raised", [FOLLOWING, daily], 10, { limit: 1000, remaining: 990 });
  await use("shared", [FOLLOWING, daily], 5, { limit: 1000, remaining: 300 });
  // After free calls, a platform counts fewer of our calls than the limit does.
  await use("capped", [capped], 4, { limit: 1000, remaining: 996 });
  const free = await use("capped", [capped], 6, { limit: 1000, remaining: 996 });
  const request = { ...free, cost: 10 };
  const page = await open(`${node.url}/ui#/connections`);
  await page.getByRole("searchbox").fill("github");
  await page.getByLabel("Sort by").selectOption("Fullest limit");
  const row = (index) => rows(page, "Connections").nth(index);
  await assertShows(row(0), "shared", "5 of 1,000 per 1 h", "300 left, others used at least 695");
  await assertShows(row(1), "capped", "10 of 20 per 1 h", "996 left");
  await assertShows(row(2), "raised", "10 of 100 per 1 d");
  assert.deepEqual(await partsOf(row(0).locator(".meter")), { ours: 0.5, others: 70, mark: 98 });
  assert.equal((await partsOf(row(1).locator(".meter"))).ours, 50);
  await assertFits(page);

  await page.goto(connectionUrl(node, request));
  const limits = page.getByRole("region", { name: "Limits" });
  await assertShows(limits, "reported 1,000, capped at 20", "We used 4", "Others used none");
  await acquire(node, request);
  enqueue(node, request);
  await assertShows(rows(page, "Waiting requests"), "The limit of 20 per 3600s");

  const scopes = [{ name: "user/ada", rateLimit: FOLLOWING }];
  const scoped = { ...ACME, rateLimit: daily, scopes };
  await observe(node, await acquire(node, scoped), { limit: 60, remaining: 0, resetSeconds: 3000 });
  await until("the reading is in force", async () => {
    const path = `/v1/connections/github/acme?scope=${encodeURIComponent("user/ada")}`;
    return (await get(node, path)).limits[0].budget;
  });
  await page.goto(connectionUrl(node, scoped));
  enqueue(node, scoped);
  await assertShows(
    rows(page, "Scopes"),
    "1 of 60 per 1 h",
    "full: 0 left, others used at least 59",
  );
  await assertShows(rows(page, "Waiting requests"), "user/ada", "the limit of 60 per 3600s");
  await assertFits(page);
});

test("an operator keeps, changes, removes and sets how a limit follows", async (t, open) => {
  const node = await startNode(t);
  const follow = { leavePercent: 0, upTo: 500, source: "common" };
  const grant = await acquire(node, { ...ACME, rateLimit: { ...FOLLOWING, follow } });
  await observe(node, grant, { limit: 200, remaining: 100 });
  const page = await open(connectionUrl(node, ACME), { provoked: /status of 400/ });
  const dialog = page.getByRole("dialog");
  const field = (name) => dialog.getByLabel(name).first();
  const edit = async (shown) => {
    await page.getByText(shown, { exact: true }).waitFor();
    await button(page, "Set limits").click();
  };
  const assertSets = async (limit) => {
    await button(dialog, "Set limits").click();
    await dialog.waitFor({ state: "detached" });
    assert.deepEqual((await get(node, "/v1/limits/github/acme")).rateLimits, [limit]);
  };

  await edit("Stated 10, reported 200");
  await field("Count").fill("20");
  await assertShows(dialog, "becomes 20 per 1 h (following common up to 500 and leaving 0 %).");
  await assertShows(dialog, "the count in force is 200");
  await assertFits(page);
  await assertSets({ ...FOLLOWING, requestCount: 20, follow });

  await edit("Stated 20, reported 200");
  await field("Highest count").fill("19");
  await button(dialog, "Set limits").click();
  await dialog.getByRole("alert").getByText("upTo").waitFor();
  await field("Follow the platform").uncheck();
  await field("Highest count").waitFor({ state: "hidden" });
  await assertShows(dialog, "becomes 20 per 1 h.", "count of 200 from the last reading is dropped");
  await assertSets({ ...HOURLY, requestCount: 20 });

  await edit("1 of 20 used");
  await field("Follow the platform").check();
  await assertShows(dialog, "(following the platform).", "Without a highest count");
  await field("Leave to others").fill("5");
  await field("Highest count").fill("90");
  await field("Source").selectOption("ietf");
  const other = { leavePercent: 5, upTo: 90, source: "ietf" };
  await assertSets({ ...FOLLOWING, requestCount: 20, follow: other });

  await edit("No reading yet");
  await field("Kind").selectOption("concurrent calls");
  await field("Follow the platform").waitFor({ state: "hidden" });
  await assertShows(dialog, "becomes 20 at once.");
  await field("Kind").selectOption("rolling window");
  for (const name of ["Leave to others", "Highest count"]) await field(name).clear();
  await field("Source").selectOption("automatic");
  const offered = (await field("Source").locator("option").allTextContents()).slice(1);
  await assertSets({ ...FOLLOWING, requestCount: 20 });

  // The node names all its sources when it refuses one.
  const unknown = { ...ACME, rateLimit: { ...FOLLOWING, follow: { source: "unknown" } } };
  await assert.rejects(acquire(node, unknown), new RegExp(`one of ${offered.join(", ")}"`));
});
