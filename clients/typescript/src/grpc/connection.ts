/**
 * A minimal gRPC client over one HTTP/2 connection.
 *
 * Promises: each stream ends once. The streams end if the server is silent for a second. A
 * connection without streams does not keep the process alive.
 * Must not: reconnect, or interpret messages.
 */
import {
  connect,
  constants,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
} from "node:http2";
import type { Socket } from "node:net";

import { clock } from "../base/clock.js";
import { splitScheme, type Identity } from "../credentials.js";
import {
  CHECK_ADDRESS,
  faultOfConnection,
  NodeFault,
  UNAVAILABLE_HTTP_STATUSES,
} from "../wire/faults.js";
import { timeouts } from "../base/timeouts.js";
import { SILENCE_STEPS, startAnswerTimer } from "../base/timers.js";
import { USER_AGENT } from "../base/user_agent.js";
import { unmocked } from "../wire/unmocked.js";
import { FrameReader, frame } from "./frames.js";
import { GrpcError, statusIn } from "./status.js";
import { unused, type Unused } from "./unused.js";

/** Flow-control window of each stream and of the connection. */
const WINDOW_BYTES = 1024 * 1024;

/** Number of silent intervals after which the client sends a ping. */
const PING_AFTER_INTERVALS = 8;

/**
 * Number of silent intervals after which the connection is closed. Intervals are counted instead of
 * clock time: a process that was stopped could not receive anything, and counts one for it.
 */
const CLOSE_AFTER_INTERVALS = SILENCE_STEPS;

/** Asks for, and promises, an empty message each second. A proxy only answers pings. */
export const HEARTBEATS_HEADER = "turnstile-heartbeats";

const MAX_MISSED_HEARTBEATS = 4;

const HTTP2_FRAME_HEADER_BYTES = 9;

/** The events of a stream. */
export interface StreamListener {
  /** The server accepted the stream with these headers. */
  opened(headers: IncomingHttpHeaders): void;
  /** Messages arrived together. */
  received(messages: Buffer[]): void;
  /** The stream ended. `error` is `undefined` if its status is OK. Called at most once. */
  ended(error: GrpcError | NodeFault | undefined): void;
}

const connections = new Set<GrpcConnection>();

/** One HTTP/2 connection. The constructor starts to connect. */
export class GrpcConnection implements Unused {
  /** `host:port`. */
  readonly #authority: string;
  readonly #headers: Record<string, string>;
  readonly #session: ClientHttp2Session;
  #socket: Socket | undefined;
  #streams = 0;
  #timer: NodeJS.Timeout | undefined;
  #silentIntervals = 0;
  #isClosing = false;
  /** The reason why the connection was lost. */
  #failure: GrpcError | NodeFault | undefined;

  /** `address` is `host:port`, or `https://host:port` with TLS. */
  constructor(
    readonly address: string,
    identity: Identity,
  ) {
    const { scheme, authority } = splitScheme(address);
    this.#authority = authority;
    this.#headers = identity.headers;
    this.#session = unmocked(() =>
      connect(`${scheme}://${authority}`, {
        settings: { enablePush: false, initialWindowSize: WINDOW_BYTES },
        ...(scheme === "https" ? identity.tls : {}),
      }),
    );
    this.#session.on("connect", (_session, socket: Socket) => {
      this.#socket = socket;
      this.#session.setLocalWindowSize(WINDOW_BYTES);
    });
    this.#session.on("error", (error: Error) => {
      this.#failure ??= failureOf(error);
    });
    this.#session.on("close", () => {
      connections.delete(this);
      unused.delete(this);
    });
    connections.add(this);
    this.#session.unref();
  }

  /** Closes all connections without the event loop, for a process that is about to end. */
  static dropAll(): void {
    for (const connection of connections) {
      connection.#session.destroy();
      connection.#socket?.destroy();
    }
  }

  /** Whether streams can be opened. */
  get isOpen(): boolean {
    return !this.#isClosing && !this.#session.closed && !this.#session.destroyed;
  }

  stream(path: string, listener: StreamListener, headers: Record<string, string> = {}): GrpcStream {
    const stream = this.#session.request({
      // Node's default omits the brackets of an IPv6 address.
      [constants.HTTP2_HEADER_AUTHORITY]: this.#authority,
      [constants.HTTP2_HEADER_METHOD]: "POST",
      [constants.HTTP2_HEADER_PATH]: path,
      [constants.HTTP2_HEADER_CONTENT_TYPE]: "application/grpc",
      [constants.HTTP2_HEADER_TE]: "trailers",
      [constants.HTTP2_HEADER_USER_AGENT]: USER_AGENT,
      ...this.#headers,
      ...headers,
    });
    this.#streams += 1;
    if (this.#streams === 1) this.#startWatchdog();
    stream.once("close", () => {
      this.#streams -= 1;
      if (this.#streams === 0) this.#onIdle();
    });
    stream.once("response", (received) => {
      if (HEARTBEATS_HEADER in received) this.#watchHeartbeats(stream);
    });
    return new GrpcStream(stream, listener, {
      onActivity: () => {
        this.#silentIntervals = 0;
      },
      failure: () => this.#shortAnswer() ?? this.#failure,
      isOpen: () => !this.#session.closed && !this.#session.destroyed,
    });
  }

  /** Makes a unary call. Rejects with a `GrpcError` or a `NodeFault`. */
  async call(
    path: string,
    request: Uint8Array,
    withinMs: number,
    onSent?: () => void,
  ): Promise<Buffer> {
    return await new Promise((resolve, reject) => {
      const answers: Buffer[] = [];
      const stream = this.stream(path, {
        opened: () => undefined,
        received: (messages) => answers.push(...messages),
        ended: (error) => {
          stopTimer();
          const [answer] = answers;
          if (answer !== undefined && error === undefined) resolve(answer);
          else reject(error ?? new NodeFault("the call ended without an answer"));
        },
      });
      const stopTimer = startAnswerTimer(withinMs, () => {
        stream.cancel();
        reject(GrpcError.deadlineExceeded(withinMs));
      });
      stream.write(frame(request), (error) => {
        if (!error) onSent?.();
      });
      void stream.end();
    });
  }

  /** Closes the connection when its last stream has ended. */
  close(): void {
    // `this.#session.close()` would wait until the server closes the socket.
    this.#isClosing = true;
    if (this.#streams === 0) this.#session.destroy();
  }

  /** Closes the connection if the server is silent while there are streams. */
  #startWatchdog(): void {
    unused.delete(this);
    this.#session.ref();
    this.#silentIntervals = 0;
    const { answerMs } = timeouts;
    this.#timer = clock
      .setInterval(() => {
        this.#silentIntervals += 1;
        if (this.#silentIntervals === PING_AFTER_INTERVALS) this.#ping();
        if (this.#silentIntervals < CLOSE_AFTER_INTERVALS) return;
        this.#failure ??= GrpcError.unavailable(`no answer within ${answerMs} ms`);
        this.#session.destroy();
      }, answerMs / CLOSE_AFTER_INTERVALS)
      .unref();
  }

  /** Closes the connection if a stream's heartbeats end. */
  #watchHeartbeats(stream: ClientHttp2Stream): void {
    let missed = 0;
    const timer = clock
      .setInterval(() => {
        missed += 1;
        if (missed <= MAX_MISSED_HEARTBEATS) return;
        this.#failure ??= GrpcError.unavailable("the node's heartbeats have ended");
        this.#session.destroy();
      }, timeouts.answerMs)
      .unref();
    stream.on("data", () => (missed = 0));
    stream.once("close", () => {
      clock.clearInterval(timer);
    });
  }

  /** Node detects another protocol only after a whole frame header. A TLS alert is shorter. */
  #shortAnswer(): NodeFault | undefined {
    const bytes = this.#socket?.bytesRead ?? 0;
    if (bytes === 0 || bytes >= HTTP2_FRAME_HEADER_BYTES) return undefined;
    return new NodeFault(`the server does not speak HTTP/2; ${CHECK_ADDRESS}`);
  }

  #onIdle(): void {
    clock.clearInterval(this.#timer);
    this.#session.unref();
    if (this.#isClosing) this.#session.destroy();
    else if (this.isOpen) unused.add(this);
  }

  #ping(): void {
    if (this.#session.connecting || this.#session.destroyed) return;
    this.#session.ping((error) => {
      if (error === null) this.#silentIntervals = 0;
    });
  }
}

/** The part of a connection that its streams use. */
interface StreamContext {
  /** The server sent something. */
  onActivity(): void;
  /** Returns the reason why the connection was lost, if it was. */
  failure(): GrpcError | NodeFault | undefined;
  isOpen(): boolean;
}

/** One stream of a connection. */
export class GrpcStream {
  readonly #stream: ClientHttp2Stream;
  readonly #listener: StreamListener;
  #isOver = false;

  constructor(stream: ClientHttp2Stream, listener: StreamListener, context: StreamContext) {
    this.#stream = stream;
    this.#listener = listener;
    const frames = new FrameReader();
    let status: ReturnType<typeof statusIn> = "none";
    let error: GrpcError | NodeFault | undefined;
    let sendsHeartbeats = false;
    stream.on("response", (headers) => {
      sendsHeartbeats = HEARTBEATS_HEADER in headers;
      context.onActivity();
      status = statusIn(headers);
      if (status !== "none" || this.#isOver) return;
      error = failureIn(headers);
      if (error === undefined) listener.opened(headers);
      else stream.close(constants.NGHTTP2_CANCEL);
    });
    stream.on("data", (chunk: Buffer) => {
      context.onActivity();
      if (this.#isOver || error !== undefined) return;
      try {
        const messages = frames.read(chunk);
        listener.received(sendsHeartbeats ? messages.filter((it) => it.length > 0) : messages);
      } catch (cause) {
        if (!(cause instanceof RangeError)) throw cause;
        error = new NodeFault(cause.message);
        stream.close(constants.NGHTTP2_CANCEL);
      }
    });
    stream.on("trailers", (trailers: IncomingHttpHeaders) => {
      status = statusIn(trailers);
    });
    const onClose = () => {
      const isInOrder = context.isOpen() && stream.rstCode === constants.NGHTTP2_NO_ERROR;
      const lost = () =>
        (error instanceof NodeFault ? error : (context.failure() ?? error)) ??
        (isInOrder ? GrpcError.noStatus() : GrpcError.unavailable("the connection was lost"));
      this.#end(status === "none" ? lost() : status);
    };
    stream.on("end", () => {
      // The server may end the stream before this side does.
      stream.close();
    });
    stream.on("error", (cause: Error) => {
      error ??= failureOf(cause.cause instanceof Error ? cause.cause : cause);
    });
    stream.on("close", onClose);
  }

  /** Sends messages that are already framed. Calls `done` when the socket has them, or cannot. */
  write(frames: Buffer, done?: (error?: Error | null) => void): void {
    if (!this.#stream.destroyed && !this.#stream.writableEnded) this.#stream.write(frames, done);
    else done?.(GrpcError.unavailable("the stream has ended"));
  }

  /** Closes the sending side. Resolves when the server has ended the stream, too. */
  async end(): Promise<void> {
    await new Promise<void>((resolve) => {
      if (this.#stream.closed) resolve();
      this.#stream.once("close", resolve).end();
    });
  }

  /** Ends the stream at once. Its listener is not called any more. */
  cancel(): void {
    this.#isOver = true;
    this.#stream.close(constants.NGHTTP2_CANCEL);
  }

  #end(error: GrpcError | NodeFault | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#listener.ended(error);
  }
}

/** Checks the headers of a response without a gRPC status. */
function failureIn(headers: IncomingHttpHeaders): GrpcError | NodeFault | undefined {
  const status = Number(headers[":status"]);
  const type = headers["content-type"] ?? "";
  if (status === 200 && type.startsWith("application/grpc")) return undefined;
  const sent = `sent HTTP status ${status}`;
  if (UNAVAILABLE_HTTP_STATUSES.has(status)) return GrpcError.unavailable(`the node ${sent}`);
  return new NodeFault(
    `not a gRPC server: it ${sent} with content type "${type}"; ${CHECK_ADDRESS}`,
  );
}

function failureOf(error: Error): GrpcError | NodeFault {
  return faultOfConnection(error) ?? GrpcError.unavailable(describe(error));
}

/** Returns the message of an error. A host with several addresses has one for each. */
function describe(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(describe).join("; ");
  return error instanceof Error ? error.message : String(error);
}
