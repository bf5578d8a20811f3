/** Servers that answer below the level of gRPC messages. Each function returns the address. */
import { once } from "node:events";
import { createServer as createHttp1Server } from "node:http";
import { createServer, type OutgoingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo, Server, Socket } from "node:net";
import type { TestContext } from "node:test";

import { freeAddresses } from "./processes.js";

export const GRPC_HEADERS = { ":status": 200, "content-type": "application/grpc" };

/** Starts an HTTP/2 server. */
export async function startHttp2Server(
  t: TestContext,
  onStream: (stream: ServerHttp2Stream, socket: Socket) => void,
): Promise<string> {
  const sockets = new Map<number | undefined, Socket>();
  const server = createServer();
  server.on("connection", (socket: Socket) => sockets.set(socket.remotePort, socket));
  server.on("stream", (stream: ServerHttp2Stream) => {
    const socket = sockets.get(stream.session?.socket.remotePort);
    stream.on("error", () => undefined).resume();
    if (socket !== undefined) onStream(stream, socket);
  });
  return await listen(t, server);
}

/** Answers with the headers of a node, changed by `headers`, and with `body`. */
export function respondWith(
  stream: ServerHttp2Stream,
  headers: OutgoingHttpHeaders,
  body = "",
): void {
  stream.respond({ ...GRPC_HEADERS, ...headers });
  stream.end(body);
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
  return await listen(t, server);
}

/** Returns an address at which no server listens. */
export async function deadAddress(): Promise<string> {
  return (await freeAddresses(1)).join();
}

async function listen(t: TestContext, server: Server): Promise<string> {
  server.on("connection", (socket) => {
    t.after(() => socket.destroy());
  });
  t.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
