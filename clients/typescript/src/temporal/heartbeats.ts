/**
 * The heartbeats of one attempt of an activity.
 *
 * Heartbeat details are the only data that Temporal passes from one attempt to the next, so they
 * also carry the tickets. The activity's code sees only its own details.
 */
import type { PayloadConverter } from "@temporalio/common";
import type { ActivityInterceptorsFactory } from "@temporalio/worker";

import type { Tickets } from "../jobs/handover.js";

export type ActivityContext = Parameters<ActivityInterceptorsFactory>[0];

/** The heartbeat details of an attempt that was deferred. */
interface Envelope {
  readonly turnstileDeferredAttempt: number;
  readonly tickets: Tickets;
  /** The payload of the activity's own details, in base64, because they need not be JSON. */
  readonly metadata: Record<string, string>;
  readonly data: string;
}

export class Heartbeats {
  /** The tickets of the attempt before this one, if it was deferred. */
  readonly tickets: Tickets | undefined;
  readonly #attempt: number;
  readonly #converter: PayloadConverter;
  readonly #send: (details: unknown) => void;
  readonly #intervalMs: number;
  readonly #hasTimeout: boolean;
  #details: unknown;
  #sentAt = performance.now();
  #timer: NodeJS.Timeout | undefined;

  constructor(context: ActivityContext, converter: PayloadConverter, maxIntervalMs: number) {
    const { info } = context;
    // Without a heartbeat time-out, the SDK reports 0.
    const timeoutMs = info.heartbeatTimeoutMs ?? 0;
    this.#hasTimeout = timeoutMs > 0;
    this.#intervalMs = Math.min(maxIntervalMs, this.#hasTimeout ? timeoutMs / 3 : Infinity);
    this.#attempt = info.attempt;
    this.#converter = converter;
    this.#send = context.heartbeat;
    this.#details = info.heartbeatDetails;
    if (isEnvelope(this.#details)) {
      // An older envelope means that the last attempt has failed, so this one is a new request.
      const { turnstileDeferredAttempt, tickets } = this.#details;
      if (turnstileDeferredAttempt === info.attempt - 1) this.tickets = tickets;
      this.#details = this.#unpack(this.#details);
      Object.assign(info, { heartbeatDetails: this.#details });
    }
    // A heartbeat replaces the details, so ours must repeat the activity's latest ones. The SDK has
    // no interceptor for heartbeats.
    const heartbeat = (details?: unknown) => {
      this.#details = details;
      this.#beat();
    };
    Object.assign(context, { heartbeat });
  }

  /** Sends heartbeats until `stop`. Each is due one interval after the last one. */
  start(): void {
    const tick = () => {
      this.#beat();
      this.start();
    };
    this.#timer = setTimeout(
      tick,
      Math.max(this.#sentAt + this.#intervalMs - performance.now(), 0),
    );
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  /** Gives the code after a wait the whole heartbeat time-out. */
  renew(): void {
    if (this.#hasTimeout) this.#beat();
  }

  /** Leaves tickets for the next attempt. The SDK delivers them with the failure of this one. */
  leave(tickets: Tickets): void {
    if (Object.keys(tickets).length === 0) return;
    const { metadata, data } = this.#converter.toPayload(this.#details);
    const envelope: Envelope = {
      turnstileDeferredAttempt: this.#attempt,
      tickets,
      metadata: mapValues(metadata ?? {}, toBase64),
      data: toBase64(data ?? new Uint8Array()),
    };
    this.#send(envelope);
  }

  #beat(): void {
    this.#sentAt = performance.now();
    this.#send(this.#details);
  }

  #unpack({ metadata, data }: Envelope): unknown {
    const payload = { metadata: mapValues(metadata, fromBase64), data: fromBase64(data) };
    return this.#converter.fromPayload(payload);
  }
}

function isEnvelope(details: unknown): details is Envelope {
  return typeof details === "object" && details !== null && "turnstileDeferredAttempt" in details;
}

function mapValues<A, B>(record: Record<string, A>, map: (value: A) => B): Record<string, B> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]));
}

function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}

function fromBase64(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text, "base64"));
}
