/**
 * Runs test files side by side, the slowest first: `node run.js FILE…`. With
 * TURNSTILE_TEST_STRICT=1, a skipped test fails the run, unless tests/allowed_skips.txt allows it.
 */
import { readFileSync } from "node:fs";
import { basename, resolve } from "node:path";
import { finished } from "node:stream/promises";
import { run } from "node:test";
import { spec } from "node:test/reporters";

import { IS_LONG, IS_STRICT } from "./processes.js";

/** Tests mostly wait, so more files run together than there are cores. */
const CONCURRENCY = 6;

/** `node --test` would start the files in alphabetical order. */
const SLOWEST = [
  "temporal",
  "temporal_door",
  "package",
  "holds",
  "cluster",
  "bullmq_backlog",
  "bullmq",
  "context",
];

/** These files have bounds that need idle CPU time, so each runs alone after the others. */
const TIMED = IS_LONG ? ["bullmq_backlog"] : [];

/** A test that hangs fails its file after this time. */
const FILE_TIMEOUT_MS = IS_LONG ? Infinity : 900_000;

const ALLOWED_SKIPS = new URL("../../../../../tests/allowed_skips.txt", import.meta.url);

const files = process.argv.slice(2).map((file) => resolve(file));
if (files.length === 0) throw new RangeError("no test file is named");
files.sort((a, b) => rankOf(a) - rankOf(b));

const timed = files.filter((file) => TIMED.includes(basename(file, ".test.js")));
const untimed = files.filter((file) => !timed.includes(file));
if (untimed.length > 0) await runTogether(untimed);
for (const file of timed) await runTogether([file]);

async function runTogether(group: string[]): Promise<void> {
  const report = run({ files: group, concurrency: CONCURRENCY, timeout: FILE_TIMEOUT_MS })
    .on("test:fail", () => (process.exitCode = 1))
    .on("test:pass", ({ name, skip = false }) => {
      if (!IS_STRICT || skip === false || isAllowed(String(skip))) return;
      console.error(`"${name}" is skipped, which TURNSTILE_TEST_STRICT forbids: ${String(skip)}`);
      process.exitCode = 1;
    })
    .compose(new spec());
  report.pipe(process.stdout);
  await finished(report, { writable: false });
}

function rankOf(file: string): number {
  const rank = SLOWEST.indexOf(basename(file, ".test.js"));
  return rank < 0 ? SLOWEST.length : rank;
}

function isAllowed(reason: string): boolean {
  return readFileSync(ALLOWED_SKIPS, "utf8")
    .split("\n")
    .map((line) => line.replace(/#.*/, "").trim())
    .some((line) => line !== "" && reason.includes(line));
}
