/**
 * Passes the scoping of the activities that workflows schedule through the payload codecs.
 *
 * An interceptor cannot do this, because it has no access to the codecs. So this module wraps the
 * private method that encodes all commands, but only for a worker that cannot do without: one with
 * a payload codec and without `codecHeaders`.
 * Must not: add, remove or reorder commands, because histories would no longer replay.
 */
import type { Payload, PayloadCodec, SerializationContext } from "@temporalio/common";

import { requireOfBundle } from "../base/bundled.js";
import type { Codecs } from "./headers.js";
import { ENCODED_SCOPING_HEADER, SCOPING_HEADER } from "./scoping.js";
import sdk from "./sdk.cjs";

interface ScheduleActivity {
  headers?: Record<string, Payload> | null;
}

interface Completion {
  successful?: { commands?: { scheduleActivity?: ScheduleActivity | null }[] | null } | null;
}

interface CodecRunner {
  readonly codecs: readonly PayloadCodec[];
  readonly workflowContext?: SerializationContext;
  /** Whether the SDK encodes all headers itself. */
  readonly codecHeaders?: boolean;
  encodeCompletion?: (this: CodecRunner, completion: Completion, ...rest: unknown[]) => unknown;
}

let isInstalled = false;

/** Begins to amend the commands of all workers. Returns whether the SDK allows that. */
function amendCommands(): boolean {
  if (isInstalled) return true;
  const prototype = sdk.codecRunnerPrototype(requireOfBundle()) as CodecRunner | undefined;
  const encodeCompletion = prototype?.encodeCompletion;
  if (prototype === undefined || encodeCompletion === undefined) return false;
  prototype.encodeCompletion = async function (completion, ...rest) {
    const commands = completion.successful?.commands ?? [];
    const activities = commands.flatMap(({ scheduleActivity }) => scheduleActivity ?? []);
    if (this.codecs.length > 0 && this.codecHeaders !== true) await encodeScoping(this, activities);
    return await encodeCompletion.call(this, completion, ...rest);
  };
  isInstalled = true;
  return true;
}

/**
 * Passes the scoping through the codecs. `codecHeaders` would also change all other headers.
 *
 * @throws Error if the version of the SDK does not allow that.
 */
export function protectHeaders({ list, coverHeaders }: Codecs): void {
  if (list.length === 0 || coverHeaders || amendCommands()) return;
  throw new Error(
    `@temporalio/worker has version ${sdk.sdkVersion(requireOfBundle())}, with which the names of ` +
      "tenants and scopes would not pass the payload codec: set the worker's option " +
      "codecHeaders, or upgrade @turnstile/client from Turnstile's repository",
  );
}

/** A codec may call a remote service, so the activities of a fan-out share one result. */
async function encodeScoping(runner: CodecRunner, activities: ScheduleActivity[]): Promise<void> {
  const encoded = new Map<string, Payload[]>();
  for (const activity of activities) {
    const { [SCOPING_HEADER]: plain, ...others } = activity.headers ?? {};
    if (plain === undefined) continue;
    const key = Buffer.from(plain.data ?? []).toString("base64");
    let payloads = encoded.get(key);
    if (payloads === undefined) {
      payloads = [plain];
      for (const codec of runner.codecs)
        payloads = await codec.encode(payloads, runner.workflowContext);
      encoded.set(key, payloads);
    }
    activity.headers = { ...others, [ENCODED_SCOPING_HEADER]: payloads[0] ?? {} };
  }
}
