import { clock, sleep } from "../base/clock.js";
import type { Identity } from "../credentials.js";
import { ThrottleError, throttleError } from "../errors.js";
import { NodeFaults } from "./faults.js";
import { callJson, faultOfAnswer } from "./json_call.js";
import type { ConnectionKey } from "../arguments/request.js";
import { noNode } from "../session/node_calls.js";
import { callNode } from "../started/started_nodes.js";
import { timeouts } from "../base/timeouts.js";

const TRY_FOR_MS = 5000;
const RETRY_DELAY_MS = 100;

/** Pauses a connection or a scope. Tries one node after the other for some seconds. */
export async function pauseConnection(
  addresses: readonly string[],
  identity: Identity,
  { platform, connection, scope }: ConnectionKey,
  seconds: number,
): Promise<void> {
  const name = `${encodeURIComponent(platform)}/${encodeURIComponent(connection)}`;
  const path = `/v1/connections/${name}/penalize`;
  const body = { seconds, scope };
  const until = clock.now() + TRY_FOR_MS;
  const faults = new NodeFaults();
  let last: unknown;
  do {
    for (const address of addresses) {
      try {
        const call = async (node: string) =>
          await callJson(node, identity, "POST", path, body, 2 * timeouts.answerMs);
        const answer = await callNode(address, call);
        if (answer.status < 300) return;
        const fault = faultOfAnswer(answer);
        if (answer.status >= 500) throw fault;
        if (fault.reason === "UPGRADE_NEEDED")
          throw throttleError(fault.message, { code: "FAILED_PRECONDITION", reason: fault.reason });
        throw throttleError(fault.message, { code: "PERMISSION_DENIED", reason: fault.reason });
      } catch (error) {
        if (error instanceof ThrottleError) throw error;
        faults.onFailure(address, error);
        last = error;
      }
    }
    await sleep(RETRY_DELAY_MS);
  } while (clock.now() < until);
  throw faults.error() ?? noNode("no node has paused the connection", last);
}
