/** Starts processes for tests. Each ends with its test. */
import { execFile, spawn, type ChildProcessByStdio } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import type { TestContext } from "node:test";
import { promisify } from "node:util";

/** The binary under test. */
export const TURNSTILE = process.env["TURNSTILE_BIN"] ?? "turnstile";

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
}

/** Starts a process. It is killed at the end of the test. */
export function start(
  t: TestContext,
  program: string,
  args: string[],
  options: StartOptions = {},
): Child {
  const { cwd, env = environment(), inheritStderr = false } = options;
  const child = spawn(program, args, {
    stdio: ["pipe", "pipe", inheritStderr ? "inherit" : "ignore"],
    cwd,
    env,
  });
  t.after(async () => {
    await kill(child, "SIGKILL");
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
}

/** Starts a single node, by default at a free port. */
export async function startNode(
  t: TestContext,
  listen = "127.0.0.1:0",
  flags: string[] = [],
): Promise<TestNode> {
  return await ready(
    start(t, TURNSTILE, ["node", "--memory", "--listen", listen, UNTIL_INPUT_ENDS, ...flags]),
  );
}

/** Starts a cluster of three nodes. */
export async function startCluster(t: TestContext): Promise<TestNode[]> {
  const peers = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const nodes = peers.map(async (peer) => {
    const data = await folder(t);
    const args = [
      "node",
      "--data",
      data,
      "--listen",
      "127.0.0.1:0",
      "--peer-listen",
      peer,
      UNTIL_INPUT_ENDS,
    ];
    return await ready(
      start(t, TURNSTILE, [
        ...args,
        "--peers",
        peers.join(","),
        "--expect",
        "3",
        "--cold-start-hold",
        "0s",
        "--enable-fault-injection",
      ]),
    );
  });
  return await Promise.all(nodes);
}

/** Returns the node that owns a connection. */
export async function ownerOf(
  nodes: TestNode[],
  platform: string,
  connection: string,
): Promise<TestNode> {
  const [first] = nodes;
  const { stdout } = await run(TURNSTILE, [
    "owner",
    "--platform",
    platform,
    "--connection",
    connection,
    "--node",
    first?.address ?? "",
  ]);
  const owner = nodes.find((node) => stdout.includes(node.id));
  if (owner === undefined) throw new Error(`no node owns ${platform}/${connection}: ${stdout}`);
  return owner;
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

/** Returns the number of acquires that clients made at a node, and that were granted. */
export async function acquiresOf(address: string): Promise<number> {
  const response = await fetch(`http://${address}/metrics`);
  const found = /^turnstile_requests_total{result="granted"} (\d+)/m.exec(await response.text());
  return Number(found?.[1] ?? 0);
}

/** Returns the number of requests that wait for a connection. */
export async function waitersOf(
  address: string,
  { platform, connection }: { platform: string; connection: string },
): Promise<number> {
  const response = await fetch(`http://${address}/v1/connections/${platform}/${connection}`);
  const { waiting } = (await response.json()) as { waiting: { count: number }[] };
  return waiting.reduce((sum, { count }) => sum + count, 0);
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
    await rm(path, { recursive: true, force: true });
  });
  return path;
}

/** Returns free ports of this machine. */
export async function freePorts(count: number): Promise<number[]> {
  const servers = await Promise.all(
    Array.from({ length: count }, async () => {
      const server = createServer().listen(0, "127.0.0.1");
      await once(server, "listening");
      return server;
    }),
  );
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => promisify(server.close.bind(server))()));
  return ports;
}

/** Waits until a condition holds. `what` describes it in the error. */
export async function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  withinMs = 20_000,
): Promise<void> {
  const end = Date.now() + withinMs;
  while (!(await condition())) {
    if (Date.now() > end) throw new Error(`not within ${withinMs} ms: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

async function ready(child: Child): Promise<TestNode> {
  const { node, listening } = JSON.parse(await firstLine(child)) as {
    node: string;
    listening: string;
  };
  return { child, id: node, address: listening };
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
