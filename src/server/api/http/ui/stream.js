/** Reads the node's stream of overviews, and opens it again when it breaks. */
import { call, Refusal } from "./api.js";

/** @import { Overview } from "./types.js" */

/** A suspended node keeps its socket open, so only its silence shows that it is gone. */
const LONGEST_SILENCE_MS = 10_000;
/** The node takes samples less often when it has many connections. */
const SILENCE_PER_CONNECTION_MS = 0.03;
const FIRST_RETRY_MS = 500;
const LONGEST_RETRY_MS = 5000;

/**
 * @typedef {object} Listener
 * @property {(overview: Overview) => void} onOverview
 * @property {(refusal: Refusal | null) => void} onFailure Gets `null` if the node does not answer.
 */

/**
 * Whether the same request would be refused again.
 * @param {Refusal | null} refusal
 */
export function isFinal(refusal) {
  return refusal !== null && [400, 401, 403].includes(refusal.status);
}

/**
 * Follows the stream until `signal` is aborted, or until a refusal is final.
 * @param {Record<string, string>} query
 * @param {AbortSignal} signal
 * @param {Listener} listener
 */
export async function follow(query, signal, { onOverview, onFailure }) {
  for (let retryMs = FIRST_RETRY_MS; ; retryMs = Math.min(2 * retryMs, LONGEST_RETRY_MS)) {
    /** @type {Refusal | null} */
    let refusal = null;
    try {
      for await (const overview of overviews(query, signal)) {
        if (signal.aborted) return;
        retryMs = FIRST_RETRY_MS;
        // A fault in drawing is reported as such, and not as a node that does not answer.
        queueMicrotask(() => {
          onOverview(overview);
        });
      }
    } catch (error) {
      if (error instanceof Refusal) refusal = error;
    }
    if (signal.aborted) return;
    onFailure(refusal);
    if (isFinal(refusal)) return;
    await new Promise((resolve) => setTimeout(resolve, retryMs));
  }
}

/**
 * Yields the overviews of one response.
 * @param {Record<string, string>} query
 * @param {AbortSignal} signal
 */
async function* overviews(query, signal) {
  const attempt = new AbortController();
  const end = () => {
    attempt.abort();
  };
  let watchdog = setTimeout(end, LONGEST_SILENCE_MS);
  try {
    const response = await call(`/v1/overview?${new URLSearchParams(query).toString()}`, {
      headers: { Accept: "text/event-stream" },
      signal: AbortSignal.any([signal, attempt.signal]),
    });
    if (response.body === null) return;
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = "";
    for (let read = await reader.read(); !read.done; read = await reader.read()) {
      const events = (rest + read.value).split("\n\n");
      rest = events.pop() ?? "";
      // After a delay, several events arrive together, and only the last is current.
      const data = events.findLast((event) => /^event: ?overview$/m.test(event));
      if (data === undefined) continue;
      const overview = parse(data);
      const size = overview.nodes.reduce((sum, { connections }) => sum + (connections ?? 0), 0);
      clearTimeout(watchdog);
      watchdog = setTimeout(end, LONGEST_SILENCE_MS + size * SILENCE_PER_CONNECTION_MS);
      yield overview;
    }
  } finally {
    clearTimeout(watchdog);
    end();
  }
}

/** @param {string} event */
function parse(event) {
  const lines = event.split("\n").filter((line) => line.startsWith("data:"));
  /** @type {unknown} */
  const data = JSON.parse(lines.map((line) => line.slice("data:".length)).join("\n"));
  return /** @type {Overview} */ (data);
}
