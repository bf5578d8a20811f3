/** Starts Temporal's dev server, an emulated platform and the pods, all on loopback. */
import { mkdirSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { Client, Connection } from "@temporalio/client";

import { crm } from "../src/connections.js";
import { freeAddresses, start, until, type Pod } from "./processes.js";

const PODS = 4;
const LOGS = fileURLToPath(new URL("../logs", import.meta.url));

/** A call that the platform has accepted, as a pod prints it. */
export interface Call {
  readonly action: "fetch" | "check";
  readonly customer: string;
  readonly id: number;
  /** Time of the answer, in milliseconds since 1970. */
  readonly at: number;
}

export interface Service {
  readonly client: Client;
  readonly pods: readonly Pod[];
  /** Returns the accepted calls of a customer so far, in order. */
  calls(customer: string): Call[];
  /** Returns the number of calls that the platform has refused. */
  refused(): Promise<number>;
}

export async function startService(
  temporal: string,
  { customers, slots }: { customers: string[]; slots: number },
): Promise<Service> {
  mkdirSync(LOGS, { recursive: true });
  const [address = "", ...peers] = await freeAddresses(1 + PODS);
  const [client, platformUrl] = await Promise.all([
    startTemporal(temporal, address),
    startPlatform(customers),
  ]);
  const worker = fileURLToPath(new URL("../src/worker.js", import.meta.url));
  const pods = peers.map((peer, index) =>
    start([process.execPath, worker], `${LOGS}/pod-${index + 1}.log`, {
      TURNSTILE_PEERS: peers.join(","),
      TURNSTILE_PEER_LISTEN: peer,
      // The platform is new, so no earlier call counts against its limits.
      TURNSTILE_COLD_START_HOLD: "0s",
      TEMPORAL_ADDRESS: address,
      PLATFORM_URL: platformUrl,
      ACTIVITY_SLOTS: String(slots),
    }),
  );
  await until("all pods are ready", () => pods.every(({ lines }) => lines.length > 0));
  return {
    client,
    pods,
    calls: (customer) =>
      pods
        .flatMap(({ lines }) => lines.map((line) => JSON.parse(line) as Call))
        .filter((call) => call.customer === customer)
        .sort((a, b) => a.at - b.at),
    async refused() {
      const response = await fetch(`${platformUrl}/_report`);
      const { connections } = (await response.json()) as { connections: { refused: number }[] };
      return connections.reduce((sum, { refused }) => sum + refused, 0);
    },
  };
}

async function startTemporal(program: string, address: string): Promise<Client> {
  const [ip = "", port = ""] = address.split(":");
  const flags = ["--headless", "--ip", ip, "--port", port];
  flags.push("--dynamic-config-value", "frontend.enableServerVersionCheck=false");
  start([program, "server", "start-dev", ...flags], `${LOGS}/temporal.log`, {
    TEMPORAL_VERSION_CHECK_DISABLED: "1",
  });
  const connect = () => Connection.connect({ address }).catch(() => undefined);
  return new Client({ connection: await until("Temporal serves", connect) });
}

/** Returns the URL of a platform that answers 429 to every call beyond a customer's limit. */
async function startPlatform(customers: string[]): Promise<string> {
  const entries = customers.map(crm).map(({ platform, connection, rateLimit }) => {
    const { requestCount, windowSeconds } = rateLimit;
    const limit = `{ requests = ${requestCount}, window_seconds = ${windowSeconds} }`;
    const names = `platform = "${platform}"\nconnection = "${connection}"`;
    return `[[connection]]\n${names}\nlimits = [${limit}]\n`;
  });
  const file = `${LOGS}/platform.toml`;
  writeFileSync(file, entries.join(""));
  const program = process.env["TURNSTILE_BIN"] ?? "turnstile";
  const { lines } = start([program, "platform", "--limits", file], `${LOGS}/platform.log`);
  const line = await until("the platform serves", () => lines[0]);
  return `http://${(JSON.parse(line) as { listening: string }).listening}`;
}
