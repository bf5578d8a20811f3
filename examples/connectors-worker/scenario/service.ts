/** Starts Temporal's dev server, an emulated platform and the pods, all on loopback. */
import { randomUUID } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { Client, Connection } from "@temporalio/client";

import { crm } from "../src/connections.js";
import type { Call, PlatformPlan } from "./platform.js";
import { freeAddresses, start, until, type Pod } from "./processes.js";

const PODS = 4;
const LOGS = fileURLToPath(new URL("../logs", import.meta.url));
const STORE = fileURLToPath(new URL("../store", import.meta.url));

export interface ServicePlan extends Pick<PlatformPlan, "countsAt"> {
  readonly customers: string[];
  /** The activity slots of each pod. */
  readonly slots: number;
}

export interface Service {
  readonly client: Client;
  readonly pods: readonly Pod[];
  /** Returns the calls that the platform has seen so far, in order. */
  calls(): Call[];
  /** Returns the records of each stored page, by its name. */
  stored(): Record<string, unknown>;
  /** Holds back the calls of a customer, or lets them go on, as an operator would. */
  operate(command: "pause" | "resume", customer: string): Promise<void>;
  /** Returns the number of a customer's requests with this niceness that wait in Turnstile. */
  waiting(customer: string, niceness: number): Promise<number>;
}

export async function startService(temporal: string, plan: ServicePlan): Promise<Service> {
  rmSync(STORE, { recursive: true, force: true });
  for (const folder of [LOGS, STORE]) mkdirSync(folder, { recursive: true });
  const keys = Object.fromEntries(plan.customers.map((customer) => [customer, randomUUID()]));
  const [address = "", api = "", ...peers] = await freeAddresses(2 + PODS);
  const [client, platform] = await Promise.all([
    startTemporal(temporal, address),
    startPlatform({ keys, countsAt: plan.countsAt }),
  ]);
  const worker = fileURLToPath(new URL("../src/worker.js", import.meta.url));
  const pods = peers.map((peer, index) =>
    start([process.execPath, worker], `${LOGS}/pod-${index + 1}.log`, {
      TURNSTILE_PEERS: peers.join(","),
      TURNSTILE_PEER_LISTEN: peer,
      ...(index === PODS - 1 && { TURNSTILE_LISTEN: api }),
      // The platform is new, so no earlier call counts against its limits.
      TURNSTILE_COLD_START_HOLD: "0s",
      TEMPORAL_ADDRESS: address,
      PLATFORM_URL: platform.url,
      CUSTOMER_KEYS: JSON.stringify(keys),
      STORE_FOLDER: STORE,
      ACTIVITY_SLOTS: String(plan.slots),
    }),
  );
  await until("all pods are ready", () => pods.every(({ lines }) => lines.length > 0));
  const urlOf = (customer: string) => {
    const { platform, connection } = crm(customer);
    return `http://${api}/v1/connections/${platform}/${connection}`;
  };
  return {
    client,
    pods,
    calls: platform.calls,
    stored: readStore,
    async operate(command, customer) {
      const send = async () =>
        (await fetch(`${urlOf(customer)}/${command}`, { method: "POST" })).ok;
      // An election on a busy machine makes a node refuse commands for a moment.
      await until(`a node accepts the ${command}`, send);
    },
    async waiting(customer, niceness) {
      const response = await fetch(urlOf(customer));
      const body = (await response.json()) as { waiting?: { niceness: number; count: number }[] };
      return body.waiting?.find((level) => level.niceness === niceness)?.count ?? 0;
    },
  };
}

function readStore(): Record<string, unknown> {
  const files = readdirSync(STORE).filter((file) => file.endsWith(".json"));
  const read = (file: string): unknown => JSON.parse(readFileSync(`${STORE}/${file}`, "utf8"));
  return Object.fromEntries(files.map((file) => [file.slice(0, -".json".length), read(file)]));
}

async function startTemporal(program: string, address: string): Promise<Client> {
  const [ip = "", port = ""] = address.split(":");
  const flags = ["--headless", "--ip", ip, "--port", port];
  flags.push("--dynamic-config-value", "frontend.enableServerVersionCheck=false");
  // Each partition of a task queue costs writes, and an overloaded server loses tasks.
  for (const kind of ["Read", "Write"])
    flags.push("--dynamic-config-value", `matching.numTaskqueue${kind}Partitions=1`);
  start([program, "server", "start-dev", ...flags], `${LOGS}/temporal.log`, {
    TEMPORAL_VERSION_CHECK_DISABLED: "1",
  });
  const connect = () => Connection.connect({ address }).catch(() => undefined);
  return new Client({ connection: await until("Temporal serves", connect) });
}

async function startPlatform(plan: PlatformPlan): Promise<{ url: string; calls: () => Call[] }> {
  const program = fileURLToPath(new URL("platform.js", import.meta.url));
  const { lines } = start(
    [process.execPath, program, JSON.stringify(plan)],
    `${LOGS}/platform.log`,
  );
  const { url } = JSON.parse(await until("the platform serves", () => lines[0])) as { url: string };
  const parse = (line: string) => JSON.parse(line) as Call;
  return {
    url,
    calls: () =>
      lines
        .slice(1)
        .map(parse)
        .sort((a, b) => a.at - b.at),
  };
}
