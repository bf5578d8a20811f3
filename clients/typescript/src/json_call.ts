import { request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";

import { detached } from "./context.js";
import { splitScheme, type Identity } from "./credentials.js";
import {
  CHECK_ADDRESS,
  faultOfConnection,
  NodeFault,
  PROTOCOL_ERROR,
  UNAVAILABLE_HTTP_STATUSES,
} from "./faults.js";
import { startAnswerTimer } from "./timers.js";

/** The answer to a call of the HTTP API. */
export interface JsonAnswer {
  readonly status: number;
  /** The parsed body; an empty object if there is none. */
  readonly body: Readonly<Record<string, unknown>>;
}

/**
 * Calls the HTTP API of a node. Rejects if there is no answer within `withinMs` or the node cannot
 * serve, and with a `NodeFault` if the answer is not that of a node.
 */
export async function callJson(
  node: string,
  identity: Identity,
  method: string,
  path: string,
  body: unknown,
  withinMs: number,
): Promise<JsonAnswer> {
  const { status, text } = await callHttp(node, identity, method, path, body, withinMs);
  const parsed = parseObject(text);
  if (UNAVAILABLE_HTTP_STATUSES.has(status))
    throw new Error(detailOf({ status, body: parsed ?? {} }));
  if (parsed === undefined) {
    throw new NodeFault(`the server sent HTTP status ${status} without JSON; ${CHECK_ADDRESS}`);
  }
  return { status, body: parsed };
}

/** Makes a call, and returns any answer. Rejects if there is none within `withinMs`. */
export async function callHttp(
  node: string,
  identity: Identity,
  method: string,
  path: string,
  body: unknown,
  withinMs: number,
): Promise<{ status: number; text: string }> {
  return await new Promise<{ status: number; text: string }>((resolve, reject) => {
    const { scheme, authority } = splitScheme(node);
    const options = {
      method,
      headers: { "content-type": "application/json", ...identity.headers },
    };
    const url = `${scheme}://${authority}${path}`;
    // The socket stays open for the next call.
    const request = detached(() =>
      scheme === "https"
        ? requestHttps(url, { ...options, ...identity.tls })
        : requestHttp(url, options),
    );
    const stopTimer = startAnswerTimer(withinMs, () => {
      request.destroy(new Error(`no answer within ${withinMs} ms`));
    });
    request.on("close", stopTimer);
    request.on("error", (error) => {
      reject(faultOfConnection(error) ?? error);
    });
    request.on("response", (response) => {
      const chunks: Buffer[] = [];
      response.on("error", reject).on("data", (chunk: Buffer) => chunks.push(chunk));
      response.on("end", () => {
        resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() });
      });
    });
    request.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

/** Converts an answer that reports an error. */
export function faultOfAnswer(answer: JsonAnswer): NodeFault {
  const { reason } = answer.body;
  const code =
    answer.status === 401
      ? "UNAUTHENTICATED"
      : answer.status === 403
        ? "PERMISSION_DENIED"
        : "UNKNOWN";
  return new NodeFault(
    detailOf(answer),
    code,
    typeof reason === "string" ? reason : PROTOCOL_ERROR,
  );
}

function detailOf({ status, body: { detail } }: JsonAnswer): string {
  return typeof detail === "string" ? detail : `status ${status}`;
}

/** Returns `undefined` if the text is not a JSON object. */
export function parseObject(text: string): JsonAnswer["body"] | undefined {
  try {
    const parsed: unknown = text === "" ? {} : JSON.parse(text);
    return typeof parsed === "object" && parsed !== null ? { ...parsed } : undefined;
  } catch {
    return undefined;
  }
}
