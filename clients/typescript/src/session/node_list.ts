import type { Identity } from "../credentials.js";
import { NodeFaults } from "../wire/faults.js";
import { GrpcError } from "../grpc/status.js";
import { NodeLog, type ClientLog } from "../base/log.js";
import { findAddress, isStartedHere } from "../started/started_nodes.js";
import { NodeChannel } from "./node_channel.js";
import { ClusterDown } from "./wire_error.js";

/** Delay before the next node is tried. It prevents a busy loop if all nodes are down. */
const NEXT_NODE_DELAY_MS = 20;

/** Delay after all nodes have failed. */
const NEXT_ROUND_DELAY_MS = 200;

/** The nodes of a session. It uses one at a time. */
export class NodeList {
  readonly faults = new NodeFaults();
  readonly #addresses: readonly string[];
  readonly #identity: Identity;
  readonly #first: number;
  #index: number;
  /** Number of failures since a node has served a request. */
  #failures = 0;
  #lastError: string | undefined;
  /** Why the cluster is down. It explains more than the errors of its dead nodes. */
  #outage: string | undefined;
  readonly #log: NodeLog;
  #channel: NodeChannel | undefined;
  #finding: Promise<void> | undefined;

  /** Begins with the address at the index `first`. */
  constructor(addresses: readonly string[], identity: Identity, first: number, log: ClientLog) {
    this.#log = new NodeLog(log);
    this.#addresses = addresses;
    this.#identity = identity;
    this.#first = first;
    this.#index = first;
  }

  get length(): number {
    return this.#addresses.length;
  }

  get hasSeveral(): boolean {
    return this.#addresses.length > 1;
  }

  /** Address of the current node. */
  get address(): string {
    return this.#addresses[this.#index] ?? "";
  }

  /** Whether the current node is the first one. */
  get isAtFirst(): boolean {
    return this.#index === this.#first;
  }

  /**
   * Finds the current node if this package starts it. Await the result, if there is one, before
   * `current`. It rejects with a `GrpcError`.
   */
  find(): Promise<void> | undefined {
    const address = this.#addresses[this.#index] ?? "";
    if (this.#channel !== undefined || !isStartedHere(address)) return undefined;
    this.#finding ??= this.#find(address);
    return this.#finding;
  }

  current(): NodeChannel {
    this.#channel ??= new NodeChannel(this.#addresses[this.#index] ?? "", this.#identity);
    return this.#channel;
  }

  /** The error of the last node that failed; `undefined` once a node has answered. */
  get lastError(): string | undefined {
    return this.#lastError;
  }

  /** The current node accepted a session. */
  onAccepted(): void {
    this.faults.onAccepted();
    this.#lastError = undefined;
    this.#outage = undefined;
    this.#log.onServed(this.address);
  }

  /** The current node granted or refused a request, so it can serve. */
  onServed(): void {
    this.faults.onServed();
    this.#failures = 0;
  }

  /**
   * Moves on to the next node. Returns the delay before it may be tried, in milliseconds, and
   * whether the failure confirms a fault.
   */
  next(failure: Error): { delayMs: number; isFaultConfirmed: boolean } {
    const address = this.#addresses[this.#index] ?? "";
    const isFaultConfirmed = this.faults.onFailure(address, failure);
    this.#failures += 1;
    const error = `${address}: ${failure.message}`;
    if (failure instanceof ClusterDown) this.#outage = `the cluster is down: ${error}`;
    this.#lastError = isFaultConfirmed ? error : (this.#outage ?? error);
    if (this.faults.error() === undefined) this.#log.onFailure(address, failure.message);
    this.#index = (this.#index + 1) % this.#addresses.length;
    this.close();
    const isRoundOver = this.#failures % this.#addresses.length === 0;
    return { delayMs: isRoundOver ? NEXT_ROUND_DELAY_MS : NEXT_NODE_DELAY_MS, isFaultConfirmed };
  }

  async #find(address: string): Promise<void> {
    const index = this.#index;
    try {
      const found = await findAddress(address);
      if (this.#index === index) this.#channel ??= new NodeChannel(found, this.#identity);
    } catch (error) {
      throw GrpcError.unavailable((error as Error).message);
    } finally {
      this.#finding = undefined;
    }
  }

  close(): void {
    this.#channel?.close();
    this.#channel = undefined;
  }
}

/**
 * Parses the addresses of nodes: each `host:port`, `https://host:port` with TLS, or `local`.
 *
 * @throws RangeError if there is no address, or a malformed one. The message names `field`.
 */
export function parseAddresses(field: string, list: readonly string[]): string[] {
  const addresses = list.map(usualForm).filter((address) => address !== "");
  if (addresses.length === 0) {
    throw new RangeError(`${field} is empty: it must have at least one HOST:PORT`);
  }
  for (const address of addresses) {
    if (isStartedHere(address)) continue;
    const port = /^(?:https?:\/\/)?(?:\[[0-9a-f:.]+\]|[^\s:/[\],@?#]+):(\d{1,5})$/i.exec(
      address,
    )?.[1];
    if (port === undefined || Number(port) < 1 || Number(port) > 0xffff) {
      const rule = "it must be HOST:PORT with a port from 1 to 65535";
      throw new RangeError(`${field} has ${JSON.stringify(withoutSecrets(address))}: ${rule}`);
    }
  }
  return addresses;
}

/** The user, the path and the query of a URL may contain a password or a key. */
function withoutSecrets(address: string): string {
  const [, scheme = "", rest = ""] = /^(\w+:\/\/)?(.*)$/s.exec(address) ?? [];
  return scheme + rest.replace(/^.*@/s, "…@").replace(/([/?#]).+/s, "$1…");
}

/** An address may be copied from a browser. */
function usualForm(address: string): string {
  const asUrl = (_: string, scheme: string, rest: string) => scheme.toLowerCase() + rest;
  return address.trim().replace(/^(https?:\/\/)(.*?)\/?$/i, asUrl);
}
