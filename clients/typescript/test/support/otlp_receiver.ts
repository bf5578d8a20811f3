/** A collector of OTLP over HTTP on loopback. */
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import type { TestContext } from "node:test";

import { listen } from "./listen.js";

interface WireSpan {
  name: string;
  kind: number;
  spanId: string;
  parentSpanId?: string;
  startTimeUnixNano: string;
  endTimeUnixNano: string;
  status: { code?: number };
  attributes: { key: string; value: Record<string, unknown> }[];
}

/** A span. The names of its attributes have no prefix. */
export type ReceivedSpan = Omit<WireSpan, "attributes"> & { attributes: Record<string, unknown> };

export interface Receiver {
  readonly url: string;
  readonly spans: ReceivedSpan[];
}

export async function startReceiver(t: TestContext): Promise<Receiver> {
  const spans: ReceivedSpan[] = [];
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      const sent = body as { resourceSpans: { scopeSpans: { spans: WireSpan[] }[] }[] };
      const scopes = sent.resourceSpans.flatMap((it) => it.scopeSpans);
      spans.push(...scopes.flatMap((it) => it.spans.map(received)));
      response.end("{}");
    });
  });
  return { url: `http://127.0.0.1:${await listen(t, server)}`, spans };
}

function received(span: WireSpan): ReceivedSpan {
  const attributes = span.attributes.map(
    ({ key, value }) => [key.replace(/^turnstile\./, ""), Object.values(value)[0]] as const,
  );
  return { ...span, attributes: Object.fromEntries(attributes) };
}
