/** Servers that answer below the level of gRPC messages. Each function returns the address. */
import { createServer as createHttp1Server } from "node:http";
import {
  createServer,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { TestContext } from "node:test";

import { listen } from "./listen.js";
import { freeAddresses } from "./processes.js";

const GRPC_HEADERS = { ":status": 200, "content-type": "application/grpc" };

/** Starts an HTTP/2 server. */
export async function startHttp2Server(
  t: TestContext,
  onStream: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void,
): Promise<string> {
  const server = createServer();
  server.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    onStream(stream.on("error", () => undefined).resume(), headers);
  });
  return `127.0.0.1:${await listen(t, server)}`;
}

/** Answers with the headers of a node, changed by `headers`. */
export function respondWith(stream: ServerHttp2Stream, headers: OutgoingHttpHeaders): void {
  stream.respond({ ...GRPC_HEADERS, ...headers });
  stream.end();
}

/** Accepts a call, and ends it with this gRPC status after its first message. */
export function endWith(stream: ServerHttp2Stream, code: number): void {
  stream.respond(GRPC_HEADERS, { waitForTrailers: true });
  stream.once("wantTrailers", () => {
    stream.sendTrailers({ "grpc-status": String(code), "grpc-message": "scripted" });
  });
  stream.once("data", () => stream.end());
}

/** Starts an HTTP/1 server. `answer` returns the status and the body of each response. */
export async function startWebServer(
  t: TestContext,
  answer: () => readonly [number, string],
): Promise<string> {
  const server = createHttp1Server((_request, response) => {
    const [status, body] = answer();
    response.writeHead(status).end(body);
  });
  return `127.0.0.1:${await listen(t, server)}`;
}

/** Returns an address at which no server listens. */
export async function deadAddress(): Promise<string> {
  return (await freeAddresses(1)).join();
}
