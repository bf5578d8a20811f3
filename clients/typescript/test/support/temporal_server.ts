/** Runs Temporal's dev server on loopback. */
import { join } from "node:path";
import type { TestContext } from "node:test";

import { environment, folder, freePorts, kill, start, until, type Child } from "./processes.js";

export const TEMPORAL_CLI = process.env["TEMPORAL_CLI"] ?? "";

const MAX_RESTARTS = 5;

/** How often a server of this process has ended by itself, and whether it is away now. */
export const outages = { count: 0, isDown: false };

/**
 * Starts the server, and returns its address. On an overloaded machine, the server can end by
 * itself. It then starts again, with its data.
 */
export async function startServer(t: TestContext): Promise<string> {
  let child: Child | undefined;
  t.after(async () => {
    if (child) await kill(child.off("exit", restart), "SIGKILL");
  });
  const [[port = 0], data] = [await freePorts(1), await folder(t)];
  const launch = () => {
    outages.isDown = true;
    const args = ["server", "start-dev", ...flagsOf(port, join(data, "temporal.db"))];
    const env = environment({ TEMPORAL_VERSION_CHECK_DISABLED: "1" });
    child = start(t, TEMPORAL_CLI, args, { env }).once("exit", restart);
    // The server accepts connections before it is ready, and prints its address after that.
    child.stdout.on("data", () => (outages.isDown = false));
  };
  function restart(code: number | null): void {
    t.diagnostic(`Temporal's dev server has ended with the exit code ${String(code)}`);
    if (++outages.count <= MAX_RESTARTS) launch();
  }
  launch();
  await until("Temporal is ready", () => !outages.isDown);
  return `127.0.0.1:${port}`;
}

function flagsOf(port: number, file: string): string[] {
  const settings = [
    "frontend.enableServerVersionCheck=false",
    // Each partition of a new task queue costs writes, and an overloaded server loses tasks.
    "matching.numTaskqueueReadPartitions=1",
    "matching.numTaskqueueWritePartitions=1",
  ];
  return [
    ...["--headless", "--ip", "127.0.0.1", "--port", String(port), "--log-level", "never"],
    ...["--db-filename", file, "--sqlite-pragma", "journal_mode=WAL"],
    ...["--sqlite-pragma", "synchronous=OFF"],
    ...settings.flatMap((setting) => ["--dynamic-config-value", setting]),
  ];
}
