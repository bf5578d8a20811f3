import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { Identity } from "../src/credentials.js";
import { NodeChannel } from "../src/session/node_channel.js";
import { callHttp } from "../src/wire/http_call.js";
import { startHttp2Server } from "./support/raw_servers.js";

test("calls over gRPC and HTTP state the release of the package", async (t) => {
  const calls: unknown[] = [];
  const address = await startHttp2Server(t, (stream, headers) => {
    calls.push([headers[":path"], headers["user-agent"]]);
    stream.respond({ ":status": 503 }, { endStream: true });
  });
  const identity = new Identity({}, [address]);

  const channel = new NodeChannel(address, identity);
  await assert.rejects(channel.giveBack(new Uint8Array(), 60_000), /503/);
  channel.close();
  await callHttp(address, identity, "GET", "/readyz", undefined, 60_000);

  const manifest = await readFile(new URL("../../package.json", import.meta.url), "utf8");
  const { version } = JSON.parse(manifest) as { version: string };
  assert.deepEqual(calls, [
    ["/turnstile.v1.ThrottleService/GiveBack", `turnstile-typescript/${version}`],
    ["/readyz", `turnstile-typescript/${version}`],
  ]);
});
