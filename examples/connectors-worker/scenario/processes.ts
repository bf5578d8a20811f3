/** Starts the processes of the scenario. All of them end with this one. */
import { spawn } from "node:child_process";
import { existsSync, openSync, readFileSync, writeSync } from "node:fs";
import { createInterface } from "node:readline";

import type * as launcher from "../../../clients/typescript/build/test/support/processes.js";

// The compiled file is one folder deeper than this one, so a static import cannot reach the module.
const LAUNCHER = "../../../../clients/typescript/build/test/support/processes.js";
export const { freeAddresses, IS_STRICT, until } = (await import(LAUNCHER)) as typeof launcher;

/** A program and the processes that it has started. */
export interface Pod {
  /** The lines of JSON in its output so far. */
  readonly lines: readonly string[];
  /** Ends all of its processes without a warning. */
  kill(): void;
}

const running = new Set<Pod>();

process.on("exit", () => {
  for (const pod of running) pod.kill();
});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.exit(1));

/** Starts a program. Everything that it prints but JSON goes to the file `log`. */
export function start(command: string[], log: string, variables: Record<string, string> = {}): Pod {
  const [program = "", ...args] = command;
  // Settings for other clusters must not reach the nodes of this one.
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^TURNSTILE_(?!BIN$)/.test(name),
  );
  const file = openSync(log, "w");
  const child = spawn(program, args, {
    env: { ...Object.fromEntries(inherited), ...variables },
    stdio: ["pipe", "pipe", file],
  });
  const lines: string[] = [];
  const onLine = (line: string) =>
    line.startsWith("{") ? lines.push(line) : writeSync(file, `${line}\n`);
  if (child.stdout) createInterface(child.stdout).on("line", onLine);
  const pod = {
    lines,
    kill() {
      if (!running.delete(pod) || child.pid === undefined) return;
      for (const pid of [...childrenOf(child.pid), child.pid]) process.kill(pid, "SIGKILL");
    },
  };
  running.add(pod);
  child.on("exit", () => {
    if (running.delete(pod)) throw new Error(`${command.join(" ")} has ended; see ${log}`);
  });
  return pod;
}

/** Works on Linux. Elsewhere, the node of a killed worker notices its end and leaves in order. */
function childrenOf(pid: number): number[] {
  const file = `/proc/${pid}/task/${pid}/children`;
  return existsSync(file) ? (readFileSync(file, "utf8").match(/\d+/g) ?? []).map(Number) : [];
}
