/** Shows the state of the stream, and the problems of the cluster. */
import { byId, html } from "./dom.js";
import { sentence } from "./format.js";
import { patch } from "./patch.js";
import { isFinal } from "./stream.js";

/** @import { Refusal } from "./api.js" */
/** @import { Overview } from "./types.js" */

const STATES = {
  connecting: "Connecting",
  live: "Live",
  frozen: "Frozen",
  selecting: "Frozen while text is selected",
  reconnecting: "Reconnecting",
  stopped: "Not connected",
};

/** The problems that stop grants, or break limits. */
const GRAVE = ["outage", "stopsForSafety", "twoClusters"];

let announcedProblems = "";

/** @param {keyof typeof STATES} state */
export function showState(state) {
  byId("state").dataset["state"] = state;
  patch(byId("state"), STATES[state]);
  if (state !== "reconnecting") patch(byId("trouble"));
  document.body.classList.toggle("stale", state === "reconnecting");
}

/**
 * Explains why the stream has ended.
 * @param {Refusal | null} refusal
 * @param {Date | null} lastUpdate
 */
export function showFailure(refusal, lastUpdate) {
  showState(isFinal(refusal) ? "stopped" : "reconnecting");
  const text = refusal === null ? "This node does not answer." : sentence(refusal.message);
  const age =
    lastUpdate === null ? "" : ` The figures are from ${lastUpdate.toLocaleTimeString()}.`;
  patch(byId("trouble"), banner("bad", text, remedyFor(refusal) + age));
}

/**
 * Shows what concerns every view. `null` clears it.
 * @param {Overview | null} overview
 */
export function showCluster(overview) {
  const problems = overview?.problems ?? [];
  const banners = problems.map(({ kind, text, remedy }) =>
    banner(GRAVE.includes(kind) ? "bad" : "warn", sentence(text), sentence(remedy)),
  );
  patch(byId("problems"), ...banners);
  // The texts contain times, so a live region would read them again every second.
  const kinds = problems.map(({ kind }) => kind).join();
  if (kinds !== announcedProblems) announce(problems.map(({ text }) => sentence(text)).join(" "));
  announcedProblems = kinds;
  const name = overview?.nodes.find(({ id }) => id === overview.node)?.name;
  patch(
    byId("source"),
    overview?.cluster && `Cluster ${overview.cluster} · `,
    overview && `Served by node ${overview.node}`,
    name && ` (${name})`,
    overview?.mayOperate === false && " · Read-only: changes need the token of an operator",
  );
}

/**
 * Has screen readers read a text.
 * @param {string} text
 */
export function announce(text) {
  byId("announcement").textContent = text;
}

/**
 * @param {"bad" | "warn"} tone
 * @param {string} text
 * @param {string} remedy
 */
export function banner(tone, text, remedy) {
  const parts = remedy.split("`").map((part, index) => (index % 2 ? html("code", {}, part) : part));
  return html("p", { class: `banner ${tone}` }, html("strong", {}, text), " ", ...parts);
}

/** @param {Refusal | null} refusal */
function remedyFor(refusal) {
  if (isFinal(refusal)) return "Check the address of this page, or go to the overview.";
  // The node's own text has the remedy.
  if (refusal?.reason === "TOO_MANY_VIEWERS") return "This page keeps trying.";
  return "The page keeps trying. Every other node shows the same cluster at /ui.";
}
