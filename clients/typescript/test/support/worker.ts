/**
 * A worker process that makes many throttled calls to one platform at once. It writes a history for
 * `turnstile check` to its standard output.
 */
import { throttle, type ConnectionWithLimit } from "../../src/index.js";
import "./patience.js";

/** The arguments of the process. */
export interface WorkerOptions {
  readonly name: string;
  readonly connection: ConnectionWithLimit;
  readonly url: string;
  /** Number of calls of each niceness. */
  readonly calls: number;
  readonly niceness: readonly number[];
}

const options = JSON.parse(process.argv[2] ?? "") as WorkerOptions;

function writeEvent(event: string, request: string, more: Record<string, unknown> = {}): void {
  // All processes of a machine share this clock. Times and sequence numbers are bigints, which
  // JSON.stringify does not support.
  const fields = Object.entries(more).map(([name, value]) => `,"${name}":${toJson(value)}`);
  const at = process.hrtime.bigint();
  process.stdout.write(
    `{"event":"${event}","at_nanos":${at},"request":"${request}"${fields.join("")}}\n`,
  );
}

function toJson(value: unknown): string {
  return typeof value === "bigint" ? value.toString() : JSON.stringify(value);
}

async function call(request: string, niceness: number): Promise<void> {
  const { platform, connection, rateLimit } = options.connection;
  const limits = [{ requests: rateLimit.requestCount, window_seconds: rateLimit.windowSeconds }];
  writeEvent("enqueue", request, { client: options.name, platform, connection, limits, niceness });
  await throttle({ ...options.connection, niceness }, async ({ order }) => {
    const { ownerGeneration, arrival, grantNumber, requeuedAt } = order;
    writeEvent("grant", request, {
      owner_generation: BigInt(`0x${ownerGeneration}`),
      arrival,
      grant_number: grantNumber,
      requeued_at: requeuedAt,
    });
    const response = await fetch(options.url, { headers: { "x-request-id": request } });
    await response.arrayBuffer();
    if (!response.ok) throw new Error(`the platform answered ${response.status}`);
  });
  writeEvent("done", request);
}

// The first call of a process loads code, which takes longer than the way to a platform.
await fetch(new URL("/_report", options.url)).then((response) => response.arrayBuffer());

const calls = options.niceness.flatMap((niceness) =>
  Array.from({ length: options.calls }, (_, index) =>
    call(`${options.name}-${niceness}-${index}`, niceness),
  ),
);
const failed = (await Promise.allSettled(calls)).filter((end) => end.status === "rejected");
for (const { reason } of failed) console.error(reason);
process.exitCode = failed.length === 0 ? 0 : 1;
