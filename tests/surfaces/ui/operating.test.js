/** Roles, and the changes that an operator makes. */
import assert from "node:assert/strict";

import { assertFits, browserTests, button, connectionUrl, rows } from "./support/browser.js";
import { acquire, enqueue, get, HOURLY } from "./support/callers.js";
import { startGuardedNode, startNode } from "./support/processes.js";

const test = browserTests();
const ACME = { platform: "slack", connection: "acme", rateLimit: HOURLY };

test("without a token the page asks for one; a reader looks, an operator acts", async (t, open) => {
  const node = await startGuardedNode(t);
  await acquire(node, ACME);
  const page = await open(connectionUrl(node, ACME), { provoked: /status of 40[13]/ });
  const signIn = async (token) => {
    await page.getByLabel("Token").fill(token);
    await page.keyboard.press("Enter");
  };
  await page.getByLabel("Token").waitFor();
  await assertFits(page);
  await signIn("turnstile-mistyped");
  await page.locator("form").getByRole("alert").waitFor();
  await signIn(node.tokens.client);
  await page.locator("form").getByRole("alert").getByText("reader").waitFor();

  await signIn(node.tokens.reader);
  await page.getByText("Read-only").waitFor();
  await page.reload();
  await page.getByText("1 of 1 used").waitFor();
  assert.equal(await page.locator("main button").count(), 0);

  await button(page, "Forget token").click();
  await signIn(node.tokens.operator);
  await button(page, "Pause").click();
  await button(page.getByRole("dialog"), "Pause").click();
  await button(page, "Resume").waitFor();
});

test("an operator reads the effect, then pauses and resumes by keyboard", async (t, open) => {
  const node = await startNode(t);
  const isPaused = async () => (await get(node, "/v1/connections/slack/acme")).isPaused;
  await acquire(node, ACME);
  enqueue(node, ACME, 2);
  const page = await open(connectionUrl(node, ACME));
  const dialog = page.getByRole("dialog");
  await rows(page, "Waiting requests").nth(1).waitFor();

  // The change ends this, or its result would be hidden.
  await button(page, "Freeze view").press("Enter");
  await button(page, "Pause").press("Enter");
  assert.match(await dialog.textContent(), /No request of slack\/acme is granted.*2 requests now/);
  await page.keyboard.press("Escape");
  assert.equal(await isPaused(), false);

  const confirm = async () => {
    for (const key of ["Enter", "Tab", "Enter"]) await page.keyboard.press(key);
  };
  await confirm();
  await rows(page, "Waiting requests").last().getByText("paused").waitFor();
  assert.equal(await isPaused(), true);
  await page.locator("main button:focus", { hasText: "Resume" }).waitFor();
  await confirm();
  await button(page.getByRole("main"), "Pause").waitFor();
  assert.equal(await isPaused(), false);
});

test("an operator sets limits of every kind, and removes them", async (t, open) => {
  const node = await startNode(t);
  const policy = () => get(node, "/v1/limits/slack/acme");
  await acquire(node, ACME);
  const page = await open(connectionUrl(node, ACME), { provoked: /status of 400/ });
  const dialog = page.getByRole("dialog");
  const field = (limit, name) => dialog.locator("fieldset").nth(limit).getByLabel(name).first();
  const add = async (limit, kind, values) => {
    await button(dialog, "Add a limit").click();
    await field(limit, "Kind").selectOption(kind);
    for (const [name, value] of Object.entries(values)) await field(limit, name).fill(value);
  };

  await button(page, "Set limits").click();
  await field(0, "Count").fill("10");
  await dialog.getByText("becomes 10 per 1 h.").waitFor();
  await dialog.getByText("Headroom and margins").click();
  await field(0, "Reserve").fill("10");
  await field(0, "Guard").fill("0.5");
  await add(1, "token bucket", { Count: "50", "Window (s)": "2.5" });
  await field(1, "Counts").selectOption("tokens");
  await add(2, "calendar quota", { Count: "900", "Time zone": "Asia/Tokyo" });
  await add(3, "concurrent calls", { Count: "4", Lease: "60" });
  assert.match(await dialog.textContent(), /almost twice.*start of each day.*renew and end/);
  await assertFits(page);

  await button(dialog, "Set limits").click();
  await dialog.getByRole("alert").getByText("reserve").waitFor();
  await field(0, "Reserve").fill("2");
  await button(dialog, "Set limits").click();
  await page.getByText("Set by an operator for slack/acme").waitFor();
  const headroom = { reserve: 2, upToNiceness: 0, pace: false };
  const expected = new Set([
    { requestCount: 10, windowSeconds: 3600, guardSeconds: 0.5, headroom },
    { requestCount: 50, windowSeconds: 2.5, algorithm: "token_bucket", dimension: "tokens" },
    { requestCount: 900, per: "day", timeZone: "Asia/Tokyo" },
    { maxConcurrent: 4, leaseSeconds: 60 },
  ]);
  assert.deepEqual(new Set((await policy()).rateLimits), expected);

  // The form starts with all that is set, so submitting it unchanged loses nothing.
  await button(page, "Set limits").click();
  await button(dialog, "Set limits").click();
  await dialog.waitFor({ state: "detached" });
  assert.deepEqual(new Set((await policy()).rateLimits), expected);

  await button(page, "Remove override").click();
  await button(dialog, "Remove override").click();
  await dialog.waitFor({ state: "detached" });
  assert.equal((await policy()).status, 404);
});

test("a change of a scope leaves its connection alone", async (t, open) => {
  const node = await startNode(t);
  const scopes = [{ name: "user/ada", rateLimit: HOURLY }];
  const request = { ...ACME, rateLimit: { ...HOURLY, requestCount: 9 }, scopes };
  await acquire(node, request);
  enqueue(node, request);
  const page = await open(connectionUrl(node, ACME));
  await button(page, "Pause: scope user/ada").click();
  await button(page.getByRole("dialog"), "Pause").click();
  await button(page, "Resume: scope user/ada").waitFor();
  await button(page, "Set limits: scope user/ada").click();
  await button(page.getByRole("dialog"), "Set limits").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal((await get(node, "/v1/connections/slack/acme")).isPaused, false);
  assert.deepEqual((await get(node, "/v1/limits")).limits, [
    {
      platform: "slack",
      connection: "acme",
      scope: "user/ada",
      rateLimits: [HOURLY],
      isPartial: true,
    },
  ]);
});
