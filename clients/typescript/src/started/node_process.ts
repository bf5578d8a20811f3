import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import type { Socket } from "node:net";
import { createInterface } from "node:readline";

import { clock } from "../base/clock.js";
import { detached } from "../base/context.js";
import type { ClientLog } from "../base/log.js";
import { STOP_TIMEOUT_MS, stopBeforeEnd } from "./process_end.js";

/** A running node, which stops when this process ends. */
export interface NodeProcess {
  /** `host:port`. */
  readonly address: string;
  readonly pid: number;
  readonly hasEnded: boolean;
  /** Ends the node, which first hands over its connections. Resolves when its process has ended. */
  close(): Promise<void>;
}

export interface NodeProcessOptions {
  readonly binary: string;
  /** The flags of `turnstile node`. */
  readonly flags: readonly string[];
  /** Further flags, which stay off the command line, because every user can read that. */
  readonly privateFlags?: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Whether its log goes to the standard error of this process. Otherwise, errors have its end. */
  readonly logs: boolean;
  /** Gets the reason if the node waits for its cluster. */
  readonly log?: ClientLog;
  /** Whether this process waits at its end until the node has handed over. Default: no. */
  readonly handsOver?: boolean;
  /** Maximum time for the start. Default: any. */
  readonly timeoutSeconds?: number | undefined;
}

/** Starts a node, and waits until it serves. Rejects with its last messages if it does not. */
export async function startNodeProcess(options: NodeProcessOptions): Promise<NodeProcess> {
  return await detached(() => start(options));
}

async function start(options: NodeProcessOptions): Promise<NodeProcess> {
  const { binary, flags, privateFlags = [], env, logs, timeoutSeconds } = options;
  // The node stops when its standard input ends, which happens however this process ends. In a
  // group of its own, it gets no Ctrl-C.
  const child = spawn(binary, ["node", ...flags, "--until-input-ends"], {
    stdio: ["pipe", "pipe", logs ? "inherit" : "pipe"],
    env: { ...env, _TURNSTILE_ARGUMENTS: JSON.stringify(privateFlags) },
    detached: true,
  });
  try {
    const address = await readyAddress(child, binary, timeoutSeconds);
    if (options.handsOver === true && child.exitCode === null && child.signalCode === null) {
      stopBeforeEnd(child);
    }
    // The node must not keep this process alive.
    child.unref();
    child.stdout?.resume();
    child.stderr?.resume();
    // In Bun, the pipes are no sockets, but those that are read have the same method.
    for (const stream of child.stdio) (stream as Partial<Socket> | null)?.unref?.();
    return {
      address,
      pid: child.pid ?? 0,
      get hasEnded() {
        return child.exitCode !== null || child.signalCode !== null;
      },
      close: () => stop(child),
    };
  } catch (error) {
    await stop(child);
    throw error;
  }
}

async function readyAddress(
  child: ChildProcess,
  binary: string,
  timeoutSeconds: number | undefined,
): Promise<string> {
  let log = "";
  child.stderr?.on("data", (chunk: Buffer) => (log = (log + chunk.toString()).slice(-4096)));
  if (child.stdout === null) throw new TypeError("standard output must be a pipe");
  const lines = createInterface({ input: child.stdout });
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<string>((resolve, reject) => {
      if (timeoutSeconds !== undefined) {
        timer = clock.setTimeout(() => {
          reject(new Error(`the node did not serve within ${timeoutSeconds} s: ${log.trim()}`));
        }, timeoutSeconds * 1000);
      }
      child.once("error", (error) => {
        reject(
          new Error(`cannot start ${JSON.stringify(binary)}: ${error.message}`, { cause: error }),
        );
      });
      child.once("close", (code) => {
        const cause = log === "" ? "" : `: ${log.trim()}`;
        reject(new Error(`the node ended with exit code ${String(code)}${cause}`));
      });
      lines.once("line", (line) => {
        try {
          resolve(addressIn(line));
        } catch (error) {
          reject(
            new Error(`the node printed ${JSON.stringify(line)} instead of its address`, {
              cause: error,
            }),
          );
        }
      });
    });
  } finally {
    clock.clearTimeout(timer);
    lines.close();
  }
}

/** Returns the address in the line that a node prints, with `https://` if it has TLS. */
export function addressIn(line: string): string {
  const ready: unknown = JSON.parse(line);
  if (
    typeof ready === "object" &&
    ready !== null &&
    "listening" in ready &&
    typeof ready.listening === "string"
  ) {
    return "tls" in ready && ready.tls === true ? `https://${ready.listening}` : ready.listening;
  }
  throw new TypeError("listening is missing");
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, "exit");
  child.ref();
  child.kill("SIGTERM");
  const timer = clock.setTimeout(() => child.kill("SIGKILL"), STOP_TIMEOUT_MS);
  await ended;
  clock.clearTimeout(timer);
}
