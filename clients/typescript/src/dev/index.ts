/** Starts a node on this machine, for development and tests. */
/// <reference types="node" preserve="true" />
import { findBinary } from "../started/binary.js";
import { startNodeProcess } from "../started/node_process.js";

/** The options of a local node. */
export interface LocalNodeOptions {
  /**
   * Path of the `turnstile` binary, or its name in `PATH`. Default: the environment variable
   * `TURNSTILE_BIN`, the binary of the package for this platform, or `"turnstile"`.
   */
  binary?: string | undefined;
  /** Address to listen on, `host:port`. Port 0 selects a free port. Default: `"127.0.0.1:0"`. */
  listen?: string | undefined;
  /** Maximum time for the start, in seconds. Default: 10. */
  timeoutSeconds?: number | undefined;
}

/**
 * A node that keeps its data in memory. It stops on `close`, at the end of an `await using` block,
 * or when this process ends.
 */
export interface LocalNode extends AsyncDisposable {
  /** Address of the node, `host:port`. */
  readonly address: string;
  /** Process id of the node. */
  readonly pid: number;
  /** Stops the node. Resolves when its process has ended. */
  close(): Promise<void>;
}

/**
 * Starts `turnstile node --memory` and waits until it serves. The node does not get the environment
 * variables `TURNSTILE_*`.
 *
 * @throws Error if the binary is missing, or if the node does not serve in time. The message
 * contains the node's log.
 */
export async function startLocalNode(options: LocalNodeOptions = {}): Promise<LocalNode> {
  const { binary, listen = "127.0.0.1:0", timeoutSeconds = 10 } = options;
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !name.startsWith("TURNSTILE_")),
  );
  const node = await startNodeProcess({
    binary: findBinary(binary),
    flags: ["--memory", "--listen", listen],
    env,
    logs: false,
    timeoutSeconds,
  });
  const close = () => node.close();
  return { address: node.address, pid: node.pid, close, [Symbol.asyncDispose]: close };
}
