/**
 * Starts nodes and other processes for the tests of the client, the page and the examples. Each
 * ends with its test.
 */
import { execFile, spawn, type ChildProcessByStdio } from "node:child_process";
import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import "./patience.js";

/** The binary under test. */
export const TURNSTILE = process.env["TURNSTILE_BIN"] ?? "turnstile";

/** Whether the long forms of the tests run. */
export const IS_LONG = process.env["TURNSTILE_TEST_LONG"] === "1";

/** Whether a skipped test fails. */
export const IS_STRICT = process.env["TURNSTILE_TEST_STRICT"] === "1";

/** How long a test waits for a condition. A machine that also compiles can be very slow. */
export const PATIENCE_MS = 120_000;

const MAX_POLL_MS = 50;

/** Makes a node end with its test, even if the test is killed. */
const UNTIL_INPUT_ENDS = "--until-input-ends";

/** Returns this process's environment without settings of nodes, plus the `extra` variables. */
export function environment(extra: Record<string, string> = {}): NodeJS.ProcessEnv {
  const rest = Object.entries(process.env).filter(
    ([name]) => !/^(TURNSTILE|NODE_TEST)_/.test(name),
  );
  return { ...Object.fromEntries(rest), ...extra };
}

export type Child = ChildProcessByStdio<Writable, Readable, null>;

export interface StartOptions {
  cwd?: string;
  env?: NodeJS.ProcessEnv;
  /** Whether the process writes its errors to our standard error. Default: it writes none. */
  inheritStderr?: boolean;
  /** The signal that ends the process after the test. Default: SIGKILL. */
  endsBy?: NodeJS.Signals;
}

/** Starts a process. It is killed at the end of the test. */
export function start(
  t: TestContext,
  program: string,
  args: string[],
  options: StartOptions = {},
): Child {
  const { cwd, env = environment(), inheritStderr = false, endsBy = "SIGKILL" } = options;
  const child = spawn(program, args, {
    stdio: ["pipe", "pipe", inheritStderr ? "inherit" : "ignore"],
    cwd,
    env,
  });
  t.after(async () => {
    await kill(child, endsBy);
  });
  return child;
}

/** Sends a signal to a process, and waits until it has ended. */
export async function kill(child: Child, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null || child.pid === undefined) return;
  const ended = once(child, "exit");
  child.kill(signal);
  await ended;
}

/** Returns the first line of a process's output. */
export async function firstLine(child: Child): Promise<string> {
  const lines = createInterface({ input: child.stdout });
  const ended = once(child, "exit").then(() => {
    throw new Error(
      `the process ended with exit code ${String(child.exitCode)} and without output`,
    );
  });
  ended.catch(() => undefined);
  const [line] = (await Promise.race([once(lines, "line"), ended])) as [string];
  lines.close();
  child.stdout.resume();
  return line;
}

export interface TestNode {
  readonly child: Child;
  readonly id: string;
  readonly address: string;
  readonly url: string;
}

/** Starts a single node, by default at a free port. */
export async function startNode(
  t: TestContext,
  listen?: string,
  flags: string[] = [],
): Promise<TestNode> {
  return await launch(t, ["--memory", ...flags], listen);
}

/** Starts a cluster of three nodes. */
export async function startCluster(t: TestContext): Promise<TestNode[]> {
  const peers = await freeAddresses(3);
  const flags = ["--peers", peers.join(","), "--expect", "3", "--cold-start-hold", "0s"];
  const nodes = peers.map(async (peer) => {
    const own = ["--data", await folder(t), "--peer-listen", peer];
    return await launch(t, [...own, ...flags, "--enable-fault-injection"]);
  });
  return await Promise.all(nodes);
}

/** Returns the node that owns a connection. */
export async function ownerOf(
  nodes: TestNode[],
  platform: string,
  connection: string,
): Promise<TestNode> {
  const args = ["owner", "--platform", platform, "--connection", connection];
  args.push("--node", nodes[0]?.address ?? "");
  return await until(`a node owns ${platform}/${connection}`, async () => {
    // The command fails during an election.
    const { stdout } = await run(TURNSTILE, args).catch(() => ({ stdout: "" }));
    return nodes.find((node) => stdout.includes(node.id));
  });
}

/** Pauses or resumes a connection, as an operator would. */
export async function operate(
  address: string,
  command: "pause" | "resume",
  { platform, connection }: { platform: string; connection: string },
): Promise<void> {
  const url = `http://${address}/v1/connections/${platform}/${connection}/${command}`;
  // A node refuses commands during an election.
  await until(`the ${command} is accepted`, async () => (await fetch(url, { method: "POST" })).ok);
}

/** Returns the number of sessions of a node. */
export async function sessionsOf(address: string): Promise<number> {
  const response = await fetch(`http://${address}/metrics`);
  const found = /^turnstile_sessions (\d+)/m.exec(await response.text());
  return Number(found?.[1]);
}

/** Returns the number of slots that a node has granted for the connections that it owns. */
export async function grantsOf(address: string): Promise<number> {
  const response = await fetch(`http://${address}/metrics`);
  return Number(/^turnstile_grants_total (\d+)/m.exec(await response.text())?.[1] ?? 0);
}

/** Returns the number of requests that wait for a connection, or NaN if its owner is silent. */
export async function waitersOf(
  address: string,
  { platform, connection }: { platform: string; connection: string },
): Promise<number> {
  const response = await fetch(`http://${address}/v1/connections/${platform}/${connection}`);
  const { waiting } = (await response.json()) as { waiting?: { count: number }[] };
  return waiting?.reduce((sum, { count }) => sum + count, 0) ?? NaN;
}

/** Returns the label of each request in the queue of a connection. */
export async function labelsOf(
  address: string,
  { platform, connection }: { platform: string; connection: string },
): Promise<string[]> {
  const url = `http://${address}/v1/connections/${platform}/${connection}/waiters`;
  const { waiters } = (await (await fetch(url)).json()) as { waiters: { label?: string }[] };
  return waiters.map(({ label }) => label ?? "");
}

/** Runs a program to its end. */
export async function run(
  program: string,
  args: string[],
  options: { cwd?: string; env?: NodeJS.ProcessEnv; timeout?: number } = {},
) {
  return await promisify(execFile)(program, args, { env: environment(), ...options });
}

/** Creates a folder that is deleted after the test. */
export async function folder(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "turnstile-client-"));
  t.after(async () => {
    // A node that a later hook ends may still write to it.
    await rm(path, { recursive: true, force: true, maxRetries: 10 });
  });
  return path;
}

/**
 * Returns ports below the range that systems use for port 0, so that they stay free until the test
 * uses them. No launcher of any language returns them again while this process runs.
 */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = randomInt(10_000, 32_768);
    if (await claim(port)) ports.push(port);
  }
  return ports;
}

/** Returns addresses on loopback with the ports of `freePorts`. */
export async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count)).map((port) => `127.0.0.1:${port}`);
}

/** Repeats `attempt` until it has a result, and returns that. `what` describes it in the error. */
export async function until<T>(
  what: string,
  attempt: () => T | false | undefined | Promise<T | false | undefined>,
  withinMs = PATIENCE_MS,
): Promise<T> {
  const end = Date.now() + withinMs;
  for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, MAX_POLL_MS)) {
    const result = await attempt();
    if (result !== false && result !== undefined) return result;
    if (Date.now() > end) throw new Error(`not within ${withinMs} ms: ${what}`);
    await sleep(pauseMs);
  }
}

/** The UDP port of the same number marks a port as taken until this process ends. */
async function claim(port: number): Promise<boolean> {
  const [socket, server] = [createSocket("udp4").unref(), createServer()];
  try {
    const bound = once(socket, "listening");
    socket.bind(port, "127.0.0.1");
    await bound;
    await once(server.listen(port, "127.0.0.1"), "listening");
  } catch {
    socket.close();
    return false;
  }
  await once(server.close(), "close");
  return true;
}

async function launch(t: TestContext, flags: string[], listen?: string): Promise<TestNode> {
  const address = listen ?? (await freeAddresses(1)).join();
  const child = start(t, TURNSTILE, ["node", "--listen", address, UNTIL_INPUT_ENDS, ...flags]);
  const { node, listening } = JSON.parse(await firstLine(child)) as {
    node: string;
    listening: string;
  };
  return { child, id: node, address: listening, url: `http://${listening}` };
}

/** Sets variables of this process until the end of the test. */
export function setVariables(t: TestContext, variables: Record<string, string>): void {
  for (const [name, value] of Object.entries(variables)) {
    const former = process.env[name];
    process.env[name] = value;
    t.after(() => {
      if (former === undefined) Reflect.deleteProperty(process.env, name);
      else process.env[name] = former;
    });
  }
}
