/** A worker in a process of its own. It prints "stopping" on SIGTERM, and then ends by itself. */
import { DefaultLogger, NativeConnection, Runtime, Worker } from "@temporalio/worker";
import type { WorkerOptions } from "@temporalio/worker";

import { Turnstile } from "../../src/index.js";
import { withTurnstile } from "../../src/temporal/index.js";
import "../support/patience.js";
import { activity } from "./temporal_activities.js";

/** The argument of the process, as JSON. */
export interface Settings {
  readonly address: string;
  /** Without a node, the worker does not use Turnstile. */
  readonly node: string | undefined;
  readonly options: WorkerOptions;
}

const { address, node, options } = JSON.parse(process.argv[2] ?? "") as Settings;
const logger = new DefaultLogger("ERROR");
Runtime.install({ logger, telemetryOptions: { logging: { filter: "OFF" } } });
const turnstile = node === undefined ? undefined : new Turnstile({ nodes: [node] });
const connection = await NativeConnection.connect({ address });
const all = { ...options, connection, activities: { work: activity(turnstile) } };
const worker = await Worker.create(turnstile ? withTurnstile(all, { heartbeatSeconds: 0.1 }) : all);
const running = worker.run();
process.once("SIGTERM", () => {
  // The SDK has a listener too, and has begun its shutdown when the timer fires.
  setTimeout(() => process.stdout.write("stopping\n"));
});
await running;
await connection.close();
await turnstile?.close();
