// Measures the default guard with Octokit, whose throttling plugin sends ten requests at a time.
// The other calls have started, but wait in its queue before they arrive at the platform.
// It needs the built TypeScript client, and TURNSTILE_BIN. It fails if too many calls are refused.
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout } from "node:timers";

import { Octokit } from "octokit";

import { Turnstile } from "../../../../clients/typescript/dist/index.js";

const CALLS = 160;
const LIMIT = { requestCount: 80, windowSeconds: 10 };
const WINDOW_MS = LIMIT.windowSeconds * 1000;
const MAX_REFUSED_SHARE = 0.002;

/** The answers of the first window are slower, so its calls wait longer in Octokit's queue. */
const ANSWER_MS = { cold: 400, warm: 100 };

/** @type {number[]} The times at which the platform has accepted a call. */
const accepted = [];
/** @type {number[]} The start of each call, by its number. */
const starts = [];
/** @type {number[]} The time from the start of each call to its arrival. */
const delays = [];

const platform = createServer((request, response) => {
  const now = performance.now();
  delays.push(now - starts[Number(request.url.split("/").at(-1))]);
  const fits = accepted.filter((at) => at > now - WINDOW_MS).length < LIMIT.requestCount;
  if (fits) accepted.push(now);
  response.writeHead(fits ? 200 : 429, { "content-type": "application/json" });
  const isCold = delays.length <= LIMIT.requestCount;
  setTimeout(() => response.end("{}"), isCold ? ANSWER_MS.cold : ANSWER_MS.warm);
}).listen(0, "127.0.0.1");
await once(platform, "listening");

// A retry would be a call without a slot.
const baseUrl = `http://127.0.0.1:${platform.address().port}`;
const octokit = new Octokit({ baseUrl, auth: "a", retry: { enabled: false } });
const turnstile = await Turnstile.embedded({ memory: true, log: "error" });
const github = { platform: "github", connection: "acme", rateLimit: LIMIT };

/** @param {number} number */
async function call(number) {
  try {
    await turnstile.throttle(github, () => {
      starts[number] = performance.now();
      return octokit.request(`GET /items/${number}`);
    });
  } catch (error) {
    if (error.status !== 429) throw error;
  }
}

await Promise.all(Array.from({ length: CALLS }, (_, number) => call(number)));
await turnstile.close();
platform.close().closeAllConnections();

// At full utilisation, each slot is used again exactly one window later.
starts.sort((a, b) => a - b);
const cycles = starts.slice(LIMIT.requestCount).map((at, index) => at - starts[index]);
const utilisation = (WINDOW_MS * cycles.length) / cycles.reduce((sum, ms) => sum + ms);
const refused = CALLS - accepted.length;
console.log(
  `Octokit's queue at ${LIMIT.requestCount}/${LIMIT.windowSeconds}s: ` +
    `${refused} of ${CALLS} calls refused, ${(100 * utilisation).toFixed(1)} % of the limit used, ` +
    `calls arrived up to ${(Math.max(...delays) / 1000).toFixed(2)} s after their start`,
);
if (refused > MAX_REFUSED_SHARE * CALLS) process.exitCode = 1;
