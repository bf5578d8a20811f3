/** The cause of a long wait, and the command that ends the wait. */
import { CauseKind, LimitOrigin, type ExplainResponse } from "../gen/turnstile/v1/throttle_pb.js";
import { knownAddress, LOCAL } from "../started/started_nodes.js";

/** Empty if the node is too old to know the cause. */
export function describeWait(answer: ExplainResponse, connection: string, node: string): string {
  return [answer.cause?.text, remedy(answer, connection, node)].filter(Boolean).join("; ");
}

function remedy(
  { cause, blockedBy }: ExplainResponse,
  connection: string,
  node: string,
): string | undefined {
  if (cause === undefined) return undefined;
  const at = `--node ${quoted(node === LOCAL ? node : (knownAddress(node) ?? node))}`;
  const subject = quoted(connection) + (cause.scope && ` --scope=${quoted(cause.scope)}`);
  if (cause.kind === CauseKind.COLD_START) {
    return node === LOCAL
      ? "the previous local node was killed: " +
          "`turnstile local --reset` starts an empty one without a wait"
      : "the nodes' setting cold_start_hold bounds the wait";
  }
  if (cause.kind === CauseKind.PAUSE) return `\`turnstile resume ${subject} ${at}\` ends the pause`;
  const origin = cause.limit && blockedBy?.origin;
  if (origin === LimitOrigin.OPERATOR)
    return `an operator has set that limit: see \`turnstile limits list ${at}\``;
  if (origin !== LimitOrigin.OTHER_CALLER) return undefined;
  return (
    "an earlier run or another caller has stated that limit: " +
    `\`turnstile reset ${subject} ${at}\` forgets the limit and the calls so far`
  );
}

/** Returns one word for a shell. */
function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'"'"'`)}'`;
}
