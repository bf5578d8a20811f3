/** The whole cluster at a glance. */
import { Chart } from "./chart.js";
import { nodeTable, timeLine } from "./cluster.js";
import { ConnectionTable } from "./connection-table.js";
import { html } from "./dom.js";
import { counted, duration, number } from "./format.js";
import { card, connectionLink, empty, tile, waitingByNiceness } from "./parts.js";
import { patch } from "./patch.js";
import { WaitTimes } from "./wait-times.js";

/** @import { Overview, View } from "./types.js" */

const BUSIEST = 7;

/** @returns {View} */
export function overviewView() {
  const tiles = html("dl", { class: "tiles" });
  const [events, waiting, nodes] = [html("div"), html("div"), html("div")];
  const [busiest, waits] = [new ConnectionTable(), new WaitTimes()];
  const all = html("a", { class: "corner", href: "#/connections" }, "All connections");
  const grants = new Chart({
    name: "Grants per second",
    unit: "s",
    lowestTop: 4,
    format: (value) => `${number(value)}/s`,
    lines: [{ name: "Grants", colour: "--accent" }],
  });
  return {
    title: "Overview",
    element: html(
      "div",
      { class: "stack" },
      html("h1", { class: "unseen", tabindex: -1 }, "Overview"),
      tiles,
      html(
        "div",
        { class: "columns" },
        card("Busiest connections", all, busiest.element),
        card("Time line", events),
      ),
      html(
        "div",
        { class: "thirds" },
        card("Grants per second", legend("All nodes together"), grants.element),
        waits.element,
        card("Waiting by priority", legend("Lower niceness is served first"), waiting),
      ),
      card("Nodes", nodes),
    ),
    open: () => ({ count: String(BUSIEST) }),
    update(overview) {
      patch(tiles, ...tilesOf(overview));
      busiest.update(overview.connections?.items ?? [], explainEmpty(overview));
      patch(events, timeLine(overview));
      const peak = Math.max(0, ...overview.grantsBySecond);
      grants.update([overview.grantsBySecond], `At most ${number(peak)} in the last minute.`);
      waits.update(overview.waits);
      patch(waiting, waitingByNiceness(overview.waiting));
      patch(nodes, ...nodeTable(overview));
    },
    close() {
      grants.close();
      waits.close();
    },
  };
}

/** @param {Overview} overview */
function tilesOf(overview) {
  const { nodes, otherNodes, oldestWait, grantsBySecond } = overview;
  const up = nodes.filter(({ isUp }) => isUp).length;
  const leader = nodes.find(({ isLeader }) => isLeader);
  const inMinute = grantsBySecond.reduce((sum, grants) => sum + grants, 0);
  const inUse = nodes.reduce((sum, { connections }) => sum + (connections ?? 0), 0);
  return [
    tile(
      "Grants",
      `${number(overview.grantsPerSecond)}/s`,
      `${number(inMinute)} in the last minute`,
    ),
    tile("Waiting requests", number(overview.waiters), `${counted(inUse, "connection")} in use`),
    tile(
      "Oldest wait",
      duration(oldestWait?.seconds ?? null),
      oldestWait ? connectionLink(oldestWait) : "No request waits",
    ),
    tile(
      "Nodes up",
      `${up + otherNodes} of ${nodes.length + otherNodes}`,
      leader ? `Leader: ${leader.name ?? leader.id}` : "No leader",
    ),
  ];
}

/** @param {string} text */
function legend(text) {
  return html("p", { class: "legend" }, text);
}

/** @param {Overview} overview */
function explainEmpty({ problems }) {
  if (problems.some(({ kind }) => kind === "outage" || kind === "incomplete")) {
    return empty("No owner has reported a connection. The banner above has the reason.");
  }
  return empty(
    "No connection is in use. To see one, run ",
    html("code", {}, `turnstile load try/it --limit 5/10s --seconds 60 --node ${location.origin}`),
  );
}
