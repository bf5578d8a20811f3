/**
 * Watches the streams of a request that waits. Its library listens to them only when it sends, and
 * an error without a listener ends the process.
 */
import { Readable, Stream } from "node:stream";

import { isPlainData } from "../arguments/snapshot.js";
import { onAbort } from "../base/abort.js";

/** Remembers a failure for the next wait, because a stream of the old kind does not. */
const failures = new WeakMap<Stream, AbortSignal>();

/**
 * Calls `onFailure` if a stream in `body` has failed, or when it does. The returned function ends
 * that.
 */
export function watchUpload(body: unknown, onFailure: (error: Error) => void): () => void {
  const stops = streamsIn(body).map((stream) => {
    const failure = failures.getOrInsertComputed(stream, failureOf);
    const report = () => {
      onFailure(failure.reason as Error);
    };
    if (!failure.aborted) return onAbort(failure, report);
    report();
    return undefined;
  });
  return () => {
    for (const stop of stops) stop?.();
  };
}

/**
 * axios turns an object with streams into a form. A form of the package form-data keeps the errors
 * of its streams until it is sent.
 */
function streamsIn(body: unknown): Stream[] {
  if (typeof body !== "object") return [];
  const parts = new Set<unknown>([body]);
  for (const part of parts) {
    if (!isPlainData(part)) continue;
    for (const value of Object.values(part)) if (typeof value === "object") parts.add(value);
  }
  return [...parts].filter((part) => part instanceof Stream);
}

function failureOf(stream: Stream): AbortSignal {
  const failure = new AbortController();
  const checkClosed = () => {
    if (stream instanceof Readable && stream.readableAborted)
      failure.abort(stream.errored ?? new Error("the stream of the request's body was destroyed"));
  };
  stream.on("error", (error) => {
    failure.abort(error);
  });
  stream.once("close", checkClosed);
  checkClosed();
  return failure.signal;
}
