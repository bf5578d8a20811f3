/** One pod of the service: a Temporal worker with a node of its own. */
import { fileURLToPath } from "node:url";

import { NativeConnection, Worker } from "@temporalio/worker";
import { Turnstile } from "@turnstile/client";
import { withTurnstile } from "@turnstile/client/temporal";

import * as activities from "./activities.js";

// The node finds the other pods by TURNSTILE_PEERS, and `throttle` uses it.
const turnstile = await Turnstile.embedded();
const address = process.env["TEMPORAL_ADDRESS"] ?? "127.0.0.1:7233";
const connection = await NativeConnection.connect({ address });

const worker = await Worker.create(
  withTurnstile({
    connection,
    taskQueue: "connectors",
    workflowBundle: { codePath: fileURLToPath(new URL("workflows.bundle.js", import.meta.url)) },
    activities,
    maxConcurrentActivityTaskExecutions: Number(process.env["ACTIVITY_SLOTS"] ?? 25),
  }),
);
console.log(JSON.stringify({ ready: true }));
await worker.run();
await Promise.all([turnstile.close(), connection.close()]);
