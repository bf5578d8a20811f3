/** A gRPC server that answers sessions as a test scripts it. */
import type { TestContext } from "node:test";
import { promisify } from "node:util";

import { create, fromBinary, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { Metadata, Server, ServerCredentials, type ServerDuplexStream } from "@grpc/grpc-js";

import {
  SessionRequestSchema,
  SessionResponseSchema,
  type SessionRequest,
} from "../../src/gen/turnstile/v1/throttle_pb.js";

type Response = MessageInitShape<typeof SessionResponseSchema>;

/** Sends a response to the client. */
export type Respond = (response: Response) => void;

interface NodeOptions {
  /** The node id that the server states. */
  id?: bigint;
  /** Called when a client ends its session. */
  onEnd?: () => void;
}

/**
 * Starts the server and returns its address. `onRequest` gets the messages of clients, except those
 * that only carry a timestamp.
 */
export async function startScriptedNode(
  t: TestContext,
  onRequest: (request: SessionRequest, respond: Respond) => void,
  { id, onEnd }: NodeOptions = {},
): Promise<string> {
  const server = new Server();
  const path = "/turnstile.v1.ThrottleService/Session";
  const session = {
    path,
    requestStream: true,
    responseStream: true,
    requestSerialize: (message: SessionRequest) =>
      Buffer.from(toBinary(SessionRequestSchema, message)),
    requestDeserialize: (bytes: Buffer) => fromBinary(SessionRequestSchema, bytes),
    responseSerialize: (message: Response) =>
      Buffer.from(toBinary(SessionResponseSchema, create(SessionResponseSchema, message))),
    responseDeserialize: (bytes: Buffer) => fromBinary(SessionResponseSchema, bytes),
  };
  server.addService(
    { session },
    {
      session: (stream: ServerDuplexStream<SessionRequest, Response>) => {
        const headers = new Metadata();
        if (id !== undefined) headers.set("turnstile-node", id.toString(16));
        stream.sendMetadata(headers);
        let stampNanos = 0n;
        stream.on("data", (request: SessionRequest) => {
          stampNanos = request.stampNanos ?? stampNanos;
          if (request.message.case === undefined) return;
          // Grants carry the newest timestamp of the session.
          request.stampNanos = stampNanos;
          onRequest(request, (response) => stream.write(response));
        });
        stream.on("end", () => {
          onEnd?.();
          stream.end();
        });
      },
    },
  );
  const bind = promisify(server.bindAsync.bind(server));
  const port = await bind("127.0.0.1:0", ServerCredentials.createInsecure());
  t.after(() => {
    server.forceShutdown();
  });
  return `127.0.0.1:${port}`;
}
