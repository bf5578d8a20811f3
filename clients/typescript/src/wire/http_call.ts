/**
 * One request to the HTTP API of a node.
 *
 * It uses HTTP/2, because msw, nock and tracers take all of HTTP/1 for the traffic of the program.
 * HTTP/1 remains for a proxy that speaks nothing else.
 */
import { once } from "node:events";
import { request as requestHttp, type IncomingMessage } from "node:http";
import { connect, type IncomingHttpStatusHeader } from "node:http2";
import { request as requestHttps } from "node:https";
import { text } from "node:stream/consumers";

import { detached } from "../base/context.js";
import { splitScheme, type Identity } from "../credentials.js";
import { faultOfConnection } from "./faults.js";
import { startAnswerTimer } from "../base/timers.js";
import { USER_AGENT } from "../base/user_agent.js";
import { unmocked } from "./unmocked.js";

interface HttpAnswer {
  readonly status: number;
  readonly text: string;
}

interface HttpRequest {
  readonly scheme: string;
  readonly authority: string;
  readonly method: string;
  readonly path: string;
  readonly headers: Record<string, string>;
  readonly tls: Identity["tls"] | undefined;
  readonly content: string | undefined;
  readonly signal: AbortSignal;
}

/** The addresses at which only HTTP/1 has worked. */
const withoutHttp2 = new Set<string>();

/** Makes a call, and returns any answer. Rejects if there is none within `withinMs`. */
export async function callHttp(
  node: string,
  identity: Identity,
  method: string,
  path: string,
  body: unknown,
  withinMs: number,
): Promise<HttpAnswer> {
  const { scheme, authority } = splitScheme(node);
  const timeout = new AbortController();
  const request = {
    scheme,
    authority,
    method,
    path,
    headers: { "content-type": "application/json", "user-agent": USER_AGENT, ...identity.headers },
    tls: scheme === "https" ? identity.tls : undefined,
    content: body === undefined ? undefined : JSON.stringify(body),
    signal: timeout.signal,
  };
  const stopTimer = startAnswerTimer(withinMs, () => {
    timeout.abort(new Error(`no answer within ${withinMs} ms`));
  });
  try {
    let answer = withoutHttp2.has(node) ? undefined : await detached(() => overHttp2(request));
    if (answer !== undefined) return answer;
    timeout.signal.throwIfAborted();
    answer = await detached(() => overHttp1(request));
    withoutHttp2.add(node);
    return answer;
  } catch (error) {
    withoutHttp2.delete(node);
    timeout.signal.throwIfAborted();
    throw faultOfConnection(error as Error) ?? error;
  } finally {
    stopTimer();
  }
}

/** Returns `undefined`, and has sent no request, if the server ends the handshake. */
async function overHttp2(request: HttpRequest): Promise<HttpAnswer | undefined> {
  const { scheme, authority, method, path, content, signal } = request;
  const session = unmocked(() => connect(`${scheme}://${authority}`, request.tls));
  const lost = new Promise<never>((_, reject) => {
    const fail = () => {
      reject(new Error("the connection was lost"));
    };
    session.on("error", reject).on("close", fail);
    signal.addEventListener("abort", fail);
  });
  const unlessLost = async <T>(step: Promise<T>) => await Promise.race([step, lost]);
  let hasHandshake = false;
  try {
    await unlessLost(once(session, "remoteSettings"));
    hasHandshake = true;
    const head = { ":authority": authority, ":method": method, ":path": path, ...request.headers };
    const stream = session.request(head, { endStream: content === undefined });
    if (content !== undefined) stream.end(content);
    const response = once(stream, "response") as Promise<[IncomingHttpStatusHeader]>;
    const [[headers], body] = await unlessLost(Promise.all([response, text(stream)]));
    return { status: headers[":status"] ?? 0, text: body };
  } catch (error) {
    if (hasHandshake || (error as NodeJS.ErrnoException).code === "ECONNREFUSED") throw error;
    return undefined;
  } finally {
    session.destroy();
  }
}

async function overHttp1(request: HttpRequest): Promise<HttpAnswer> {
  const { scheme, authority, method, path, headers, tls, content, signal } = request;
  const send = scheme === "https" ? requestHttps : requestHttp;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { method, headers, signal, ...tls };
    send(`${scheme}://${authority}${path}`, options, resolve).on("error", reject).end(content);
  });
  return { status: response.statusCode ?? 0, text: await text(response) };
}
