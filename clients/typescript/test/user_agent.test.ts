import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { test } from "node:test";

import { Identity } from "../src/credentials.js";
import { NodeChannel } from "../src/session/node_channel.js";
import { callHttp } from "../src/wire/http_call.js";

test("calls over gRPC and HTTP state the release of the package", async (t) => {
  const calls: unknown[] = [];
  const server = createServer().listen(0, "127.0.0.1");
  t.after(() => server.close());
  server.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    calls.push([headers[":path"], headers["user-agent"]]);
    stream.on("error", () => undefined).resume();
    stream.respond({ ":status": 503 }, { endStream: true });
  });
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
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
