/** Estimates the tokens of a call to a language model, and reads its usage from the response. */
import type { TokenCount } from "../permit.js";
import type { TokenLimit } from "../arguments/token_limit.js";
import { MAX_U32 } from "../arguments/values.js";
import type { Head } from "./refusal.js";

/**
 * How a platform counts a call: as the larger of its input and its maximum output (`"openai"`), as
 * their sum (`"azure"`), or as the tokens that it has used (`"usage"`).
 */
export type Accounting = "openai" | "azure" | "usage";

export const ACCOUNTINGS: readonly Accounting[] = ["openai", "azure", "usage"];
export const NO_TOKENS: TokenCount = { tokens: 0, inputTokens: 0, outputTokens: 0 };

const OPENAI_HOST = /(^|\.)api\.openai\.com$/;
const AZURE_HOST = /\.(openai|cognitiveservices|services\.ai)\.azure\.com$/;
const FREE = [
  /\/(count_tokens|input_tokens|(de)?tokenize|moderations|batches|cancel|files|chatcmpl[^/]*)\/?$/,
  /\/audio\/(speech|transcriptions|translations)\/?$/,
  /:(countTokens|computeTokens|batchGenerateContent|predictLongRunning|cancel)$/,
  /\/(uploads|fine_tuning|vector_stores|videos|assistants|conversations|realtime)(\/|$)/,
  /\/threads(?!.*\/(runs|submit_tool_outputs)$)(\/|$)/,
];
const EMBEDDING = /(\/embeddings|\/embed|\/rerank|:embedContent|:batchEmbedContents)\/?$/;
const BYTES_PER_TOKEN = 4;
/** What an image or a file counts, however many bytes it has. */
const FILE_TOKENS = 1000;
/** What OpenAI counts for an image with `"detail": "low"`. */
const LOW_DETAIL_TOKENS = 85;
const PDF_BYTES_PER_TOKEN = 50;
/** The output of a request that states no maximum. */
const USUAL_OUTPUT = 1000;
const FILES = ["data", "file_data", "file_id", "file_url", "fileUri", "image_url", "url"];
/** A model reads these objects with their names and numbers. */
const SCHEMAS = ["parameters", "input_schema", "schema", "input"];
const OPAQUE = ["encrypted_content", "signature", "thoughtSignature"];
const OUTPUT = /^(content|text|delta|arguments|partial_json|thinking|reasoning(_content)?)$/;
const ENDS = ["finish_reason", "finishReason", "stop_reason"];
/** The usage is not read from a longer body or event. */
const MAX_JSON_LENGTH = 8 * 1024 * 1024;

type Fields = Record<string, unknown>;

/** How the platform at a URL counts, unless the program states that. */
export function accountingOf(url: string): Accounting {
  const host = URL.parse(url)?.hostname ?? "";
  if (OPENAI_HOST.test(host)) return "openai";
  return AZURE_HOST.test(host) ? "azure" : "usage";
}

/** Whether a request may make a model work. An unknown operation does, which is safe. */
export function usesTokens(method: string, path: string): boolean {
  return /^(POST|PUT|PATCH)$/i.test(method) && !FREE.some((pattern) => pattern.test(path));
}

/**
 * The tokens that the platform is expected to count, at most as many as fit in each limit. `body`
 * is `undefined` if reading it would consume it.
 */
export function estimate(
  path: string,
  body: string | undefined,
  accounting: Accounting,
  limits: readonly TokenLimit[],
): TokenCount {
  const fields = body === "" ? {} : parse(body ?? "");
  // A body that cannot be read may be of any size.
  const text = fields ? Math.max(Math.ceil(inputBytes(fields) / BYTES_PER_TOKEN), 1) : MAX_U32;
  const { maximum, answers } = outputs(fields ?? {});
  const stated = maximum > 0 ? maximum : USUAL_OUTPUT;
  const each = accounting === "usage" ? Math.min(stated, USUAL_OUTPUT) : stated;
  const output = EMBEDDING.test(path) ? 0 : each * answers;
  const total = accounting === "openai" ? Math.max(text, maximum > 0 ? output : 0) : text + output;
  // A guess for an unread body must not exceed a real budget by far, so it keeps the stated count.
  const countOf = (limit: TokenLimit) => (fields ? limit.highest : limit.stated);
  // An estimate is rough, so the platform may accept a request that seems too large.
  const fit = (tokens: number, dimension: string) =>
    limits
      .filter((limit) => limit.dimension === dimension)
      .reduce((least, limit) => Math.min(least, countOf(limit)), Math.min(tokens, MAX_U32));
  return {
    tokens: fit(total, "tokens"),
    inputTokens: fit(text, "input_tokens"),
    outputTokens: fit(output, "output_tokens"),
  };
}

/** Reads the usage from a response in JSON or server-sent events, while the caller reads it. */
export class Meter {
  readonly #estimate: TokenCount;
  readonly #accounting: Accounting;
  readonly #decoder = new TextDecoder();
  readonly #usage = new Map<string, unknown>();
  #format: "unprocessed" | "json" | "events" | "other" = "other";
  #pending = "";
  #outputBytes = 0;
  #isFinished = false;

  constructor(estimated: TokenCount, accounting: Accounting) {
    this.#estimate = estimated;
    this.#accounting = accounting;
  }

  /** Begins with a response, and returns whether its body is needed. */
  begin({ status, header }: Head): boolean {
    const type = header("content-type") ?? "";
    // After a timeout, the model may have finished. After an error, it may have read the input.
    this.#isFinished = status >= 300 && ![408, 499, 504, 524].includes(status);
    const isUnprocessed = this.#isFinished && (status < 500 || [501, 503, 529].includes(status));
    if (status >= 300) this.#format = isUnprocessed ? "unprocessed" : "other";
    else if (type.includes("text/event-stream")) this.#format = "events";
    else if (type.includes("json")) this.#format = "json";
    return this.#format === "events" || this.#format === "json";
  }

  /** Reads the next part of the decompressed body. */
  push(chunk: Uint8Array): void {
    const text = this.#decoder.decode(chunk, { stream: true });
    const ended = this.#format === "events" ? text.split("\n") : [text];
    const rest = ended.pop() ?? "";
    for (const end of ended) {
      const line = this.#pending + end;
      this.#pending = "";
      if (line.startsWith("data:")) this.#read(parse(line.slice(5)));
    }
    if (this.#pending.length <= MAX_JSON_LENGTH) this.#pending += rest;
  }

  /** What the call has cost, by the body so far. `undefined` if the estimate stands. */
  usage(): TokenCount | undefined {
    if (this.#format === "unprocessed") return NO_TOKENS;
    if (this.#format === "json") this.#read(parse(this.#pending));
    const estimated = this.#estimate;
    const used = reported(Object.fromEntries(this.#usage));
    const passed = Math.ceil(this.#outputBytes / BYTES_PER_TOKEN);
    // If a stream broke off, the platform may have generated more than has passed.
    if (this.#isFinished || passed > estimated.outputTokens) used.output ??= passed;
    if (used.text === undefined && used.output === undefined) return undefined;
    // The estimated input is cut only to a limit on input.
    const { text = Math.min(estimated.inputTokens, estimated.tokens), cached } = used;
    // The other platforms count what they reserved, and what they read from a cache.
    const [input, output, least] =
      this.#accounting === "usage"
        ? [text, used.output ?? estimated.outputTokens, NO_TOKENS]
        : [text + cached, used.output ?? 0, estimated];
    const within = (tokens: number, min: number) => Math.min(Math.max(tokens, min), MAX_U32);
    return {
      tokens: within(input + output, least.tokens),
      inputTokens: within(input, least.inputTokens),
      outputTokens: within(output, least.outputTokens),
    };
  }

  #read(event: Fields | undefined): void {
    if (event === undefined) return;
    // These wrap the usage: OpenAI's last event, Anthropic's first one, Groq's last chunk, and the
    // last event of Gemini's interactions.
    for (const wrapper of ["", "response", "message", "x_groq", "interaction"]) {
      const holder = wrapper === "" ? event : object(event[wrapper]);
      const usage = object(holder?.["usage"]) ?? object(holder?.["usageMetadata"]) ?? {};
      for (const [name, value] of Object.entries(usage)) {
        // At the start of a message, the output has only begun.
        const isEarly = wrapper === "message" && name === "output_tokens";
        if (value !== null && !isEarly) this.#usage.set(name, value);
      }
    }
    const kind = typeof event["type"] === "string" ? event["type"] : "";
    const isStream = this.#format === "events";
    this.#isFinished ||= kind === "error";
    const step = typeof event["event_type"] === "string" ? event["event_type"] : "";
    this.#isFinished ||= step.startsWith("interaction.complete");
    // OpenAI's events `….done` repeat what its deltas contained.
    if (/(\.done|audio\.delta)$/.test(kind) || !(isStream || "choices" in event)) return;
    for (const [name, value] of leaves(event)) {
      if (typeof value !== "string" || value === "") continue;
      this.#isFinished ||= isStream && ENDS.includes(name);
      // Each piece is at least one token.
      if (OUTPUT.test(name))
        this.#outputBytes += Math.max(Buffer.byteLength(value), BYTES_PER_TOKEN);
    }
  }
}

/** The input without what was read from a cache, what was read from it, and the output. */
function reported(usage: Fields) {
  let text = count(
    usage,
    "prompt_tokens",
    "input_tokens",
    "promptTokenCount",
    "total_input_tokens",
  );
  let output = count(usage, "completion_tokens", "output_tokens", "total_output_tokens");
  // Gemini's interactions report their reasoning apart from their output.
  if (output !== undefined) output += count(usage, "total_thought_tokens") ?? 0;
  const total = count(usage, "total_tokens", "totalTokenCount");
  const details = object(usage["prompt_tokens_details"]) ?? object(usage["input_tokens_details"]);
  // OpenAI's input includes the cache, and Anthropic's does not.
  const included = count(details, "cached_tokens") ?? 0;
  if (total !== undefined) text ??= Math.max(total - (output ?? 0), 0);
  if (text !== undefined) {
    text += count(usage, "toolUsePromptTokenCount", "total_tool_use_tokens") ?? 0;
    if (total !== undefined) output ??= Math.max(total - text, 0);
    text = Math.max(text - included, 0) + (count(usage, "cache_creation_input_tokens") ?? 0);
  }
  return { text, cached: included + (count(usage, "cache_read_input_tokens") ?? 0), output };
}

/** The length of a text that has as many tokens as the request. */
function inputBytes(fields: Fields): number {
  let size = 0;
  for (const [name, value, holder] of leaves(fields)) {
    if (typeof value === "string") size += stringBytes(name, value, object(holder) ?? {});
    else if (object(value)) size += Buffer.byteLength(JSON.stringify(value));
    // The id of a token.
    else if (Array.isArray(holder) && ["input", "prompt"].includes(name)) size += BYTES_PER_TOKEN;
  }
  return size;
}

function stringBytes(name: string, value: string, holder: Fields): number {
  if (OPAQUE.includes(name)) return 0;
  if (!FILES.includes(name) || holder["type"] === "text") return Buffer.byteLength(value);
  const kinds = [value.slice(0, 32), holder["mimeType"], holder["mime_type"]];
  const decoded = Math.floor((value.length * 3) / 4);
  if (kinds.some((kind) => typeof kind === "string" && kind.includes("text/"))) return decoded;
  const isImage = ["image_url", "url", "file_id"].includes(name) && holder["type"] !== "input_file";
  if (isImage && holder["detail"] === "low") return LOW_DETAIL_TOKENS * BYTES_PER_TOKEN;
  // This is how a PDF begins in base64.
  const pdfTokens = value.slice(0, 64).includes("JVBERi") ? decoded / PDF_BYTES_PER_TOKEN : 0;
  return Math.max(FILE_TOKENS, Math.floor(pdfTokens)) * BYTES_PER_TOKEN;
}

/** The stated maximum output of one answer or else 0, and the number of answers. */
function outputs(fields: Fields): { maximum: number; answers: number } {
  const settings = {
    ...fields,
    ...object(fields["generationConfig"] ?? fields["generation_config"]),
  };
  const names = ["max_completion_tokens", "max_output_tokens", "max_tokens", "maxOutputTokens"];
  const prompts = [fields["prompt"]].flat().filter((one) => typeof one !== "number").length;
  const answers = count(settings, "best_of", "n", "candidateCount") ?? 1;
  return {
    maximum: count(settings, ...names) ?? 0,
    answers: Math.max(answers, 1) * Math.max(prompts, 1),
  };
}

/** Each plain value or schema, with the name of its field and the object or array around it. */
function* leaves(fields: Fields): Generator<[string, unknown, object]> {
  const holders: [string, object][] = [["", fields]];
  for (let next = holders.pop(); next !== undefined; next = holders.pop()) {
    const [field, holder] = next;
    for (const [key, value] of Object.entries(holder as Fields)) {
      const name = Array.isArray(holder) ? field : key;
      const inner = Array.isArray(value)
        ? value
        : SCHEMAS.includes(key)
          ? undefined
          : object(value);
      if (inner === undefined) yield [name, value, holder];
      else holders.push([name, inner]);
    }
  }
}

/** A JSON object, or the last one of an array as Gemini streams it. */
function parse(text: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return object(Array.isArray(value) ? value.at(-1) : value);
  } catch {
    return undefined;
  }
}

function object(value: unknown): Fields | undefined {
  const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
  return isObject ? (value as Fields) : undefined;
}

function count(fields: Fields | undefined, ...names: string[]): number | undefined {
  return names
    .map((name) => fields?.[name])
    .find((value): value is number => Number.isInteger(value) && Number(value) >= 0);
}
