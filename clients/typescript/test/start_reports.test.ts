import assert from "node:assert/strict";
import { test } from "node:test";

import { BinaryWriter } from "@bufbuild/protobuf/wire";

import type { ParsedGrant } from "../src/session/grant.js";
import { writeStarted } from "../src/session/session_codec.js";
import { SessionPermit, type PermitListener } from "../src/session/session_permit.js";
import { StartReports } from "../src/session/start_reports.js";

test("reports of calls with the longest ids fit the messages that nodes accept", async () => {
  const sizes: number[] = [];
  const started: string[] = [];
  const reports = new StartReports((calls) => {
    const writer = new BinaryWriter();
    writeStarted(writer, calls);
    sizes.push(writer.finish().length);
    started.push(...calls.map(({ id }) => id));
  });
  const grant: ParsedGrant = {
    token: new Uint8Array(),
    order: { ownerGeneration: "0", arrival: 1n, requeuedAt: 1n, grantNumber: 2n },
    waitedNanos: 0n,
    earliestAt: 0n,
    deliveryBound: 0n,
    reportsStart: true,
    reportWithin: undefined,
    wantsReadings: false,
    ownerNode: 0n,
    lease: undefined,
  };
  const ids = Array.from({ length: 1000 }, (_, index) => String(index).padStart(256, "0"));
  for (const id of ids)
    reports.add(new SessionPermit({} as PermitListener, 1, id, grant, undefined));
  await new Promise(setImmediate);
  assert.deepEqual(started, ids);
  assert.ok(Math.max(...sizes) < 64_000, sizes.join());
});
