/** Starts the servers of tests. */
import { once } from "node:events";
import { Server as HttpServer } from "node:http";
import type { AddressInfo, Server, Socket } from "node:net";
import type { TestContext } from "node:test";

/** A fan-out connects in a burst. */
const BACKLOG = 4096;

/** Listens on loopback until the end of the test. Returns the port. */
export async function listen(t: TestContext, server: Server): Promise<number> {
  // On a busy machine, a client may reuse a connection just when the server closes it.
  if (server instanceof HttpServer) server.keepAliveTimeout = 0;
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => {
    sockets.add(socket.on("close", () => sockets.delete(socket)));
  });
  await once(server.listen({ port: 0, host: "127.0.0.1", backlog: BACKLOG }), "listening");
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return (server.address() as AddressInfo).port;
}
