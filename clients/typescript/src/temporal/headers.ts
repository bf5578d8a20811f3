/** Reads the niceness, the tenant and the scopes that a workflow has sent to an activity. */
import {
  ApplicationFailure,
  defaultPayloadConverter,
  type Headers,
  type Payload,
  type PayloadCodec,
} from "@temporalio/common";

import { parseJobScoping, type ParsedJobScoping } from "../arguments/scoping.js";
import type { ActivityContext } from "./heartbeats.js";
import { isNiceness, MAX_NICENESS, NICENESS_HEADER } from "./niceness.js";
import { ENCODED_SCOPING_HEADER, SCOPING_HEADER, SCOPING_MEMO } from "./scoping.js";

const BAD_SCOPING = "TurnstileBadScoping";

/** The payload codecs of a worker. */
export interface Codecs {
  readonly list: readonly PayloadCodec[];
  /** Whether the SDK has passed all headers through them. */
  readonly coverHeaders: boolean;
}

/** Returns the niceness in the workflow's memo. */
export async function nicenessOf(
  headers: Headers,
  { info }: ActivityContext,
  codecs: Codecs,
): Promise<number | undefined> {
  const header = headers[NICENESS_HEADER];
  if (header === undefined) return undefined;
  const payload = isJson(header) ? header : await decode(header, info, codecs);
  const niceness = defaultPayloadConverter.fromPayload(payload);
  if (isNiceness(niceness)) return niceness;
  throw ApplicationFailure.nonRetryable(
    `niceness in the workflow's memo is ${JSON.stringify(niceness)}: ` +
      `it must be an integer from 0 to ${MAX_NICENESS}`,
    "TurnstileBadNiceness",
  );
}

/** Returns the tenant and the scopes in the workflow's memo. */
export async function scopingOf(
  headers: Headers,
  { info, log }: ActivityContext,
  codecs: Codecs,
): Promise<ParsedJobScoping | undefined> {
  const encoded = headers[ENCODED_SCOPING_HEADER];
  const header = encoded ?? headers[SCOPING_HEADER];
  if (header === undefined) return undefined;
  if (encoded !== undefined && codecs.list.length === 0) {
    throw ApplicationFailure.retryable(
      `memo.${SCOPING_MEMO} has passed a payload codec, but this worker has none: ` +
        "give it the dataConverter of the workflow's worker",
      BAD_SCOPING,
    );
  }
  const isPlain = encoded === undefined && isJson(header);
  const payload = isPlain ? header : await decode(header, info, codecs);
  try {
    return parseJobScoping(`memo.${SCOPING_MEMO}`, defaultPayloadConverter.fromPayload(payload));
  } catch (error) {
    let { message } = error as Error;
    // The message quotes the memo, and Temporal stores it without the codec.
    if (codecs.list.length > 0) {
      log.error(message);
      message = `memo.${SCOPING_MEMO} is not valid: the log of the worker has the reason`;
    }
    throw ApplicationFailure.nonRetryable(message, BAD_SCOPING);
  }
}

/** The SDK for Python can pass any header through the codec. */
function isJson({ metadata }: Payload): boolean {
  return Buffer.from(metadata?.["encoding"] ?? []).toString() === "json/plain";
}

async function decode(
  header: Payload,
  info: ActivityContext["info"],
  codecs: Codecs,
): Promise<Payload> {
  if (codecs.coverHeaders) return header;
  const { namespace, workflowExecution } = info;
  const workflowId = workflowExecution?.workflowId ?? "";
  let payloads = [header];
  for (const codec of [...codecs.list].reverse())
    payloads = await codec.decode(payloads, { type: "workflow", namespace, workflowId });
  return payloads[0] ?? {};
}
