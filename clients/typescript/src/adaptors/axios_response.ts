/** The responses of axios, without importing it: a program may have any build of it. */
import { Readable } from "node:stream";
import { brotliDecompressSync, constants, unzipSync } from "node:zlib";

import { fromNodeStream, fromWebStream, toNodeStream, toWebStream } from "./body.js";
import { bytesOf, type Attempt } from "./limit.js";
import { MAX_BODY_BYTES, type Head } from "./refusal.js";

/** The part of a response of axios that tells whether its platform has refused the request. */
export interface AxiosAnswer {
  readonly status: number;
  readonly headers: unknown;
}

function headOf({ status, headers }: AxiosAnswer): Head {
  const lines = Object.entries((headers ?? {}) as Record<string, string | string[] | undefined>);
  const header = (wanted: string) =>
    lines.find(([name]) => name.toLowerCase() === wanted)?.[1]?.toString();
  return { status, header };
}

/** Shows a response to its attempt. A streamed body may be replaced by an equal one. */
export async function readResponse(
  response: AxiosAnswer & { data?: unknown },
  attempt: Attempt,
): Promise<void> {
  const [head, { data }] = [headOf(response), response];
  const plain = (bytes: Uint8Array) => decompressed(bytes, head);
  if (data instanceof Readable) {
    const source = await attempt.readStream(head, () => fromNodeStream(data), plain);
    if (source !== undefined) response.data = toNodeStream(source);
  } else if (data instanceof ReadableStream) {
    const source = await attempt.readStream(head, () => fromWebStream(data));
    if (source !== undefined) response.data = toWebStream(source);
  } else {
    const body = async () => (await bytesOf(data)) ?? Buffer.from(JSON.stringify(data ?? ""));
    await attempt.read(head, async () => plain(await body()));
  }
}

/** With `decompress: false`, axios passes a body on as it is. */
function decompressed(bytes: Uint8Array, { header }: Head): Uint8Array {
  const encoding = header("content-encoding");
  if (encoding === undefined) return bytes;
  const [decompress, finishFlush] =
    encoding === "br"
      ? [brotliDecompressSync, constants.BROTLI_OPERATION_FLUSH]
      : [unzipSync, constants.Z_SYNC_FLUSH];
  try {
    return decompress(bytes, { finishFlush, maxOutputLength: 16 * MAX_BODY_BYTES });
  } catch {
    // The adapter `fetch` has decompressed the body and kept the header.
    return bytes;
  }
}
