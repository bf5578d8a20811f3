/** Starts the processes of the scenario. All of them end with this one. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, openSync, readFileSync, writeSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";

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

/** Returns addresses with free ports on loopback. */
export async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return ports.map((port) => `127.0.0.1:${port}`);
}

/** Repeats `attempt` until it has a result, for at most two minutes. */
export async function until<T>(
  what: string,
  attempt: () => T | false | undefined | Promise<T | false | undefined>,
): Promise<T> {
  const end = Date.now() + 120_000;
  while (Date.now() < end) {
    const result = await attempt();
    if (result !== false && result !== undefined) return result;
    await setTimeout(50);
  }
  throw new Error(`not within two minutes: ${what}`);
}
