/** The nodes of the cluster, and the time line of what has happened to them. */
import { html } from "./dom.js";
import { counted, duration, number, sentence } from "./format.js";
import { badge, empty, nodeName, table } from "./parts.js";

/** @import { Column } from "./parts.js" */
/** @import { ClusterNode, Overview } from "./types.js" */

/** @type {Column<ClusterNode>[]} */
const COLUMNS = [
  { title: "Node", kind: "lead", cell: (node) => [...nodeName(node.id, node.name), state(node)] },
  { title: "Role", cell: ({ isLeader, role }) => (isLeader ? "leader" : role) },
  { title: "Peer address", cell: ({ address }) => address ?? "this node" },
  { title: "Connections", kind: "number", cell: ({ connections }) => number(connections) },
  { title: "Waiting", kind: "number", cell: ({ waiters }) => number(waiters) },
  { title: "Grants/s", kind: "number", cell: ({ grantsPerSecond }) => number(grantsPerSecond) },
];

/** @param {ClusterNode} node */
function state({ isUp, exit }) {
  if (exit === "drained") return badge("plain", "Drained");
  if (isUp) return badge("good", "Up");
  return badge("bad", exit === "died" ? "Died or cut off" : "Down");
}

/** @param {Overview} overview */
export function nodeTable({ nodes, otherNodes }) {
  const others = `The cluster also has ${counted(otherNodes, "observer")}, without connections.`;
  return [table("Nodes", COLUMNS, nodes), otherNodes > 0 && html("p", { class: "muted" }, others)];
}

/** @param {Overview} overview */
export function timeLine({ events }) {
  if (events.length === 0) return empty("Elections, moves and healings will appear here.");
  const items = events.map(({ secondsAgo, kind, cause, text }) =>
    html(
      "li",
      { "data-kind": cause === "drained" ? cause : kind },
      html("span", { class: "muted" }, secondsAgo < 1 ? "now" : `${age(secondsAgo)} ago`),
      html("span", {}, sentence(text)),
    ),
  );
  return html("ol", { class: "events", tabindex: 0, "aria-label": "Events" }, ...items);
}

/** @param {number} seconds */
function age(seconds) {
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  return duration(60 * Math.floor(seconds / 60));
}
