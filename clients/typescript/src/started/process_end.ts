/**
 * Keeps this process from ending before its embedded nodes. In a container, they would be killed
 * with it, before they have handed over their connections.
 *
 * The wait blocks: `exit` allows no other kind, and after SIGTERM the program must not go on.
 */
import type { ChildProcess } from "node:child_process";
import { readSync } from "node:fs";

import { GrpcConnection } from "../grpc/connection.js";
import { beforeDefaultSigterm } from "./default_sigterm.js";

/**
 * Time between SIGTERM and SIGKILL. A node needs at most 5 s to end its calls, 11 s to hand over,
 * and, as the last node of its cluster, 5 s to save a checkpoint.
 */
export const STOP_TIMEOUT_MS = 25_000;

const POLL_MS = 10;

const nodes = new Set<ChildProcess>();
let restoreSigterm: (() => void) | undefined;

/** Stops a running node before this process ends. Its standard output must be a pipe. */
export function stopBeforeEnd(node: ChildProcess): void {
  if (nodes.size === 0) {
    // A listener that throws or calls `process.exit` skips those after it.
    process.prependListener("exit", stopAll);
    restoreSigterm = beforeDefaultSigterm(stopAll);
  }
  nodes.add(node);
  node.once("exit", () => {
    nodes.delete(node);
    if (nodes.size > 0) return;
    process.off("exit", stopAll);
    restoreSigterm?.();
  });
}

function stopAll(): void {
  const running = () => [...nodes].filter(hasOpenOutput);
  const neverSet = new Int32Array(new SharedArrayBuffer(4));
  // A node would wait for seconds for clients that can no longer answer.
  GrpcConnection.dropAll();
  for (const node of nodes) node.kill("SIGTERM");
  const deadline = performance.now() + STOP_TIMEOUT_MS;
  while (running().length > 0 && performance.now() < deadline) {
    Atomics.wait(neverSet, 0, 0, POLL_MS);
  }
  for (const node of running()) node.kill("SIGKILL");
}

/** Only the event loop reaps a child, so its process id still exists when it has ended. */
function hasOpenOutput(node: ChildProcess): boolean {
  // Node.js has no public way to read a child's pipe without the event loop.
  const output = node.stdout as { _handle?: { fd?: number } | null } | null;
  const descriptor = output?._handle?.fd;
  if (descriptor === undefined) return false;
  try {
    return readSync(descriptor, Buffer.alloc(4096)) > 0;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EAGAIN";
  }
}
