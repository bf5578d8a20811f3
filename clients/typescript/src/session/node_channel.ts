import { hostname } from "node:os";

import { create, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";

import { detached } from "../base/context.js";
import type { Identity } from "../credentials.js";
import { NodeFault } from "../wire/faults.js";
import {
  EndHoldRequestSchema,
  ExplainRequestSchema,
  ExplainResponseSchema,
  GiveBackRequestSchema,
  ReconcileRequestSchema,
  ReconcileResponseSchema,
  RenewRequestSchema,
  RenewResponseSchema,
  type ExplainResponse,
  type ReconcileResponse,
  type Renewal,
  type Usage,
} from "../gen/turnstile/v1/throttle_pb.js";
import {
  GrpcConnection,
  HEARTBEATS_HEADER,
  type GrpcStream,
  type StreamListener,
} from "../grpc/connection.js";
import { GrpcError, STATUS_NAMES } from "../grpc/status.js";
import { closeUnused } from "../grpc/unused.js";
import type { Report } from "../observation.js";
import type { ConnectionKey } from "../arguments/request.js";
import { decode } from "./decode.js";
import { writeReport } from "./session_codec.js";

const SERVICE = "/turnstile.v1.ThrottleService";

/** A client of `turnstile.v1.ThrottleService` at one node. */
export class NodeChannel {
  #connection: GrpcConnection | undefined;

  /** `address` is `host:port`. The first call connects. */
  constructor(
    readonly address: string,
    readonly identity: Identity,
  ) {}

  /** Opens a session. If the client `canFailOver`, a node that has lost its cluster ends it. */
  session(canFailOver: boolean, listener: StreamListener): GrpcStream {
    const headers = {
      "turnstile-failover": String(canFailOver),
      [HEARTBEATS_HEADER]: "true",
      // `turnstile doctor` reports a late worker by this name.
      "turnstile-worker": `process ${process.pid} on ${hostname().replace(/[^!-~]/g, "?")}`,
    };
    // Only once, or two clients would take turns in closing each other's connections.
    if (this.#connection === undefined) closeUnused(this.address);
    return this.#connect().stream(`${SERVICE}/Session`, listener, headers);
  }

  async giveBack(permit: Uint8Array, withinMs: number): Promise<void> {
    const request = create(GiveBackRequestSchema, { permit });
    await this.#call("GiveBack", toBinary(GiveBackRequestSchema, request), withinMs);
  }

  async reconcile(permit: Uint8Array, usage: Usage, withinMs: number): Promise<ReconcileResponse> {
    const request = create(ReconcileRequestSchema, { permit, usage });
    const bytes = toBinary(ReconcileRequestSchema, request);
    const response = decode(
      ReconcileResponseSchema,
      await this.#call("Reconcile", bytes, withinMs),
    );
    if (response === undefined) throw new NodeFault("the node sent a malformed message");
    return response;
  }

  async observe(permit: Uint8Array, report: Report, withinMs: number): Promise<void> {
    const writer = new BinaryWriter();
    writeReport(writer, permit, report);
    await this.#call("Observe", writer.finish(), withinMs);
  }

  /** Returns one result for each permit. */
  async renew(permits: Uint8Array[], withinMs: number): Promise<Renewal[]> {
    const bytes = toBinary(RenewRequestSchema, create(RenewRequestSchema, { permits }));
    const response = decode(RenewResponseSchema, await this.#call("Renew", bytes, withinMs));
    if (response?.renewals.length !== permits.length)
      throw new NodeFault("the node sent a malformed message");
    return response.renewals;
  }

  /** Ends the hold of a permit. It also resolves if the permit has no hold any more. */
  async endHold(permit: Uint8Array, withinMs: number, onSent: () => void): Promise<void> {
    const request = create(EndHoldRequestSchema, { permit });
    try {
      await this.#call("EndHold", toBinary(EndHoldRequestSchema, request), withinMs, onSent);
    } catch (error) {
      if (!(error instanceof GrpcError && STATUS_NAMES[error.code] === "NOT_FOUND")) throw error;
    }
  }

  /** Returns why a request waits. */
  async explain(
    { platform, connection }: ConnectionKey,
    requestId: string,
    withinMs: number,
    node = "",
  ): Promise<ExplainResponse | undefined> {
    const key = { platform, connection };
    const request = create(ExplainRequestSchema, { key, requestId, node });
    const bytes = toBinary(ExplainRequestSchema, request);
    return decode(ExplainResponseSchema, await this.#call("Explain", bytes, withinMs));
  }

  /** Closes the connection when its running calls have ended. */
  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  async #call(
    method: string,
    request: Uint8Array,
    withinMs: number,
    onSent?: () => void,
  ): Promise<Buffer> {
    return await detached(() =>
      this.#connect().call(`${SERVICE}/${method}`, request, withinMs, onSent),
    );
  }

  #connect(): GrpcConnection {
    if (this.#connection?.isOpen !== true) {
      this.#connection = new GrpcConnection(this.address, this.identity);
    }
    return this.#connection;
  }
}
