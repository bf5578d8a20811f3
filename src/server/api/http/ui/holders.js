/** The calls that hold the places of a connection, and of the scopes that block its requests. */
import { html } from "./dom.js";
import { counted, duration, number, UNKNOWN } from "./format.js";
import { kindOf } from "./limits.js";
import { card, empty, name, nodeName, requestName, table } from "./parts.js";

/** @import { Column } from "./parts.js" */
/** @import { Connection, Holder, Throttled } from "./types.js" */

/**
 * Returns nothing if no place is held.
 * @param {Connection} connection
 */
export function holderCard(connection) {
  const { holders, blockingScopes } = connection;
  const places = [connection, ...blockingScopes].reduce((sum, each) => sum + held(each), 0);
  if (places === 0 || holders?.length === 0) return null;
  const title = "Calls in flight";
  if (holders === undefined) {
    return card(title, empty("Unknown: the owner has not answered, or a node needs an upgrade."));
  }
  const part = holders.length < places ? `The oldest ${number(holders.length)} of ` : "";
  const summary = `${part}${counted(Math.max(places, holders.length), "held place")}`;
  const unknown =
    "An owner knows only the calls that it has granted itself, and at most 50,000 in each shard.";
  return card(
    title,
    html("p", { class: "note" }, summary),
    html("div", { class: "holders" }, table(title, columnsFor(holders), holders)),
    holders.some(({ requestId }) => requestId === null) && html("p", { class: "muted" }, unknown),
  );
}

/**
 * The number of calls in flight. Each limit on concurrent calls counts all of them.
 * @param {Throttled} throttled
 */
function held({ limits }) {
  return limits.find(({ rateLimit }) => kindOf(rateLimit) === "concurrent")?.used ?? 0;
}

/** @param {Holder[]} holders */
function columnsFor(holders) {
  /** @type {(Column<Holder> | false)[]} */
  const columns = [
    { title: "Request", kind: "lead", cell: request },
    { title: "Held for", kind: "number", cell: ({ heldSeconds }) => duration(heldSeconds) },
    { title: "Lease left", kind: "number", cell: (holder) => duration(holder.leaseLeftSeconds) },
    holders.some(({ scope }) => scope) && {
      title: "Scope",
      cell: ({ scope }) => name(scope ?? UNKNOWN),
    },
    {
      title: "Asked through node",
      cell: (holder) => (holder.node === null ? UNKNOWN : nodeName(holder.node, holder.nodeName)),
    },
  ];
  return columns.filter((column) => column !== false);
}

/** @param {Holder} holder */
function request({ label, requestId }) {
  if (requestId === null) return html("span", { class: "muted" }, "Unknown to this owner");
  return [requestName(requestId, label), label && html("code", { class: "muted id" }, requestId)];
}
