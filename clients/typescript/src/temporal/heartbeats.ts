/**
 * The heartbeats of one attempt of an activity.
 *
 * Heartbeat details are the only data that Temporal passes from one attempt to the next, so they
 * also carry the handover. The activity's code sees only its own details, and no attempt that was
 * deferred.
 *
 * Promises: a heartbeat has the details as they were when the activity reported them, however its
 * code has changed that object since.
 */
import type { Payload, PayloadConverter } from "@temporalio/common";
import type { ActivityInterceptorsFactory } from "@temporalio/worker";

import { clock } from "../base/clock.js";
import type { Handover } from "../jobs/handover.js";

export type ActivityContext = Parameters<ActivityInterceptorsFactory>[0];

/** After a shorter wait, the code has about as much of its heartbeat timeout left as before. */
const NOTABLE_WAIT_MS = 50;

/** The heartbeat details of an attempt that was deferred. */
interface Envelope extends Handover {
  readonly turnstileDeferredAttempt: number;
  /** How many attempts were deferred so far. */
  readonly deferredAttempts?: number;
  /** The payload of the activity's own details, in base64, because they need not be JSON. */
  readonly metadata: Record<string, string>;
  readonly data: string;
}

/** Whether the SDK lets `Heartbeats` replace the members that it declares as read-only. */
export function canIntercept(context: ActivityContext): boolean {
  const { heartbeat, info } = context;
  return (
    Reflect.set(context, "heartbeat", heartbeat) &&
    Reflect.set(info, "heartbeatDetails", info.heartbeatDetails)
  );
}

export class Heartbeats {
  /** The handover of the previous attempt, after a deferral. */
  readonly handover: Handover | undefined;
  readonly #attempt: number;
  readonly #converter: PayloadConverter;
  readonly #send: (details: unknown) => void;
  readonly #intervalMs: number;
  readonly #hasTimeout: boolean;
  readonly #deferredAttempts: number = 0;
  readonly #inherited: Envelope | undefined;
  #details: unknown;
  #waits = 0;
  #isStopped = false;
  #sentAt = clock.now();
  #timer: NodeJS.Timeout | undefined;

  constructor(context: ActivityContext, converter: PayloadConverter, maxIntervalMs: number) {
    const { info } = context;
    // Without a heartbeat timeout, the SDK reports 0.
    const timeoutMs = info.heartbeatTimeoutMs ?? 0;
    this.#hasTimeout = timeoutMs > 0;
    this.#intervalMs = Math.min(maxIntervalMs, this.#hasTimeout ? timeoutMs / 3 : Infinity);
    this.#attempt = info.attempt;
    this.#converter = converter;
    this.#send = context.heartbeat;
    const inherited: unknown = info.heartbeatDetails;
    if (isEnvelope(inherited)) {
      // An older envelope means that the last attempt has failed, so this one is a new request.
      const isLatest = inherited.turnstileDeferredAttempt === info.attempt - 1;
      this.handover = isLatest ? inherited : { usedIds: inherited.usedIds ?? "" };
      this.#inherited = inherited;
      this.#deferredAttempts = inherited.deferredAttempts ?? 0;
      Object.assign(info, {
        heartbeatDetails: this.#unpack(inherited),
        attempt: Math.max(info.attempt - this.#deferredAttempts, 1),
      });
    }
    this.#details = this.#copy(info.heartbeatDetails);
    // A heartbeat replaces the details, so ours must repeat the activity's latest ones. The SDK has
    // no interceptor for heartbeats.
    const heartbeat = (details?: unknown) => {
      this.#details = this.#copy(details);
      this.#beat();
    };
    Object.assign(context, { heartbeat });
  }

  /** Sends heartbeats while anything waits. Returns a function to call when this wait ends. */
  beginWait(): () => void {
    const since = clock.now();
    if (this.#waits++ === 0) this.#schedule();
    return () => {
      if (--this.#waits === 0) clock.clearTimeout(this.#timer);
      // The code after a wait gets the whole heartbeat timeout.
      const isNotable = clock.now() - since >= NOTABLE_WAIT_MS;
      if (isNotable && this.#hasTimeout && !this.#isStopped) this.#beat();
    };
  }

  /** Ends our heartbeats. A wait that outlives the attempt must not replace its last details. */
  stop(): void {
    this.#isStopped = true;
    clock.clearTimeout(this.#timer);
  }

  /** Stores a handover beside the details. The SDK delivers both with the attempt's failure. */
  handOver(handover: Handover): void {
    this.#sendEnvelope({
      turnstileDeferredAttempt: this.#attempt,
      deferredAttempts: this.#deferredAttempts + 1,
      ...handover,
    });
  }

  /** Keeps the number of deferred attempts for the retry of an attempt that has failed. */
  restoreEnvelope(): void {
    try {
      if (this.#inherited !== undefined) this.#sendEnvelope(this.#inherited);
    } catch {
      // The SDK has reported details that it cannot convert. The activity's own error must stay.
    }
  }

  #sendEnvelope(fields: Omit<Envelope, "metadata" | "data">): void {
    const { metadata, data } = this.#converter.toPayload(this.#details);
    const envelope: Envelope = {
      ...fields,
      metadata: mapValues(metadata ?? {}, toBase64),
      data: toBase64(data ?? new Uint8Array()),
    };
    this.#send(envelope);
  }

  #schedule(): void {
    const tick = () => {
      this.#beat();
      this.#schedule();
    };
    const ms = Math.max(this.#sentAt + this.#intervalMs - clock.now(), 0);
    this.#timer = clock.setTimeout(tick, ms);
  }

  #beat(): void {
    this.#sentAt = clock.now();
    this.#send(this.#details);
  }

  /** Only the converter can copy every value that it accepts. */
  #copy(details: unknown): unknown {
    try {
      const payload: Payload = this.#converter.toPayload(details);
      // The payload of binary details is the activity's own array.
      const data = payload.data && Uint8Array.from(payload.data);
      return this.#converter.fromPayload(data ? { ...payload, data } : payload);
    } catch {
      // The SDK reports the conversion error when sending the heartbeat.
      return details;
    }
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
