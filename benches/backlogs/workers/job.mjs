/**
 * The job's code in Node.js, which is the same for Temporal and BullMQ. The HTTP client is a bare
 * socket, so that it takes little processor time from what is measured.
 */
import { once } from "node:events";
import { openSync, readFileSync, writeSync } from "node:fs";
import { createRequire } from "node:module";
import { connect } from "node:net";

export const settings = JSON.parse(readFileSync("settings.json", "utf8"));

/** Loads the client and the frameworks from the client's folder, so nothing is installed here. */
export const load = createRequire(`${settings.typescript}/package.json`);

const client = settings.mode === "framework" ? undefined : load("@turnstile/client");
const events = openSync("events.log", "a");
const idleSockets = [];

export class Refused extends Error {
  constructor(retryAfterSeconds) {
    super("the platform has answered 429");
    this.retryAfterSeconds = retryAfterSeconds;
  }
}

/** A worker that exits without it may leave a hold behind until its lease expires. */
export async function closeClient() {
  await client?.close();
}

export function record(kind, subject) {
  writeSync(events, `${(Number(process.hrtime.bigint()) / 1e9).toFixed(4)} ${kind} ${subject}\n`);
}

/** Makes all calls of a job from the first, since it saves no progress. */
export async function runJob(job) {
  record("run", job.id);
  for (let index = 0; index < job.calls; index++) {
    await (client ? throttledCall(job, index) : call(job, index));
  }
  record("done", job.id);
}

export function connectionOf({ customer }) {
  const rateLimit = limitOf(settings.customers[customer]);
  return { platform: settings.platform, connection: customer, rateLimit };
}

async function throttledCall(job, index) {
  const customer = settings.customers[job.customer];
  const connection = connectionOf(job);
  // An integration knows the job's niceness by itself.
  const options = settings.mode === "plain" ? { niceness: job.niceness } : {};
  if (customer.kind !== "tokens") {
    await client.throttle(connection, () => call(job, index), options);
    return;
  }
  const permit = await client.acquire(connection, { ...options, tokens: settings.estimatedTokens });
  permit.start();
  const tokens = await call(job, index).catch((error) => {
    permit.done();
    throw error;
  });
  await permit.reconcile({ tokens });
}

function limitOf({ kind, count, windowSeconds }) {
  if (kind === "places") return { maxConcurrent: count };
  return {
    requestCount: count,
    windowSeconds,
    dimension: kind === "tokens" ? "tokens" : "units",
  };
}

/** Resolves to the tokens that the call has used. */
async function call(job, index) {
  const socket = idleSockets.pop() ?? connect(settings.platformPort, "127.0.0.1");
  socket.write(`GET /${job.id}/${index} HTTP/1.1\r\nHost: platform\r\n\r\n`);
  // The platform writes its short answer in one piece, and `Tokens` or `Retry-After` goes first.
  const [answer] = await once(socket, "data");
  idleSockets.push(socket);
  const [status, header] = answer.toString().split("\r\n");
  const value = Number(header.split(" ")[1]);
  if (status !== "HTTP/1.1 200 OK") throw new Refused(value);
  return value;
}
