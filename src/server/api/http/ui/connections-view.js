/** The list of all connections. The node searches, sorts and pages it. */
import { ConnectionTable, OWNER } from "./connection-table.js";
import { html } from "./dom.js";
import { counted, number } from "./format.js";
import { connectionLink, empty, pager } from "./parts.js";
import { patch } from "./patch.js";
import { linkTo } from "./routes.js";

/** @import { View } from "./types.js" */

const PAGE_SIZE = 50;
const TYPING_PAUSE_MS = 200;
const ORDERS = {
  waiters: "Most waiting",
  utilization: "Fullest limit",
  wait: "Longest wait",
  name: "Name",
};

/** @returns {View} */
export function connectionsView() {
  const search = html("input", { type: "search", placeholder: "platform/connection" });
  const options = Object.entries(ORDERS).map(([value, text]) => html("option", { value }, text));
  const sort = html("select", {}, ...options);
  const [list, pages] = [new ConnectionTable(OWNER), html("div")];
  const remark = html("p", { class: "muted remark" });
  let route = new URLSearchParams();
  /** @type {number | undefined} */
  let typing;

  const apply = () => {
    typing = undefined;
    const chosen = new URLSearchParams({ search: search.value, sort: sort.value });
    location.replace(linkTo("/connections", chosen));
  };
  sort.addEventListener("change", apply);
  search.addEventListener("input", () => {
    clearTimeout(typing);
    typing = setTimeout(apply, TYPING_PAUSE_MS);
  });

  const controls = html(
    "div",
    { class: "controls", role: "search" },
    html("label", {}, "Search", search),
    html("label", {}, "Sort by", sort),
  );
  return {
    title: "Connections",
    element: html(
      "div",
      { class: "stack" },
      html("div", { class: "heading" }, html("h1", { tabindex: -1 }, "Connections"), controls),
      html("div", { class: "card" }, pages, list.element, remark),
    ),
    open(parameters) {
      route = parameters;
      list.reset();
      const [text, order] = [route.get("search") ?? "", route.get("sort") ?? ""];
      if (typing === undefined && search.value !== text) search.value = text;
      sort.value = Object.hasOwn(ORDERS, order) ? order : "waiters";
      const after = route.getAll("after").at(-1);
      return {
        count: String(PAGE_SIZE),
        sort: sort.value,
        ...(text.trim() && { search: text.trim() }),
        ...(after && { after }),
      };
    },
    update({ connections = { matching: 0, lacksIdle: false, next: null, items: [] } }) {
      list.update(connections.items, empty(...explainEmpty(route)));
      patch(pages, pagesOf(route, connections));
      patch(remark, explainList(route, connections.lacksIdle));
    },
    close() {
      clearTimeout(typing);
    },
  };
}

/**
 * The route has the cursors of all pages up to this one, because a cursor leads only forward.
 * @param {URLSearchParams} route
 * @param {{matching: number, next: string | null, items: unknown[]}} page
 */
function pagesOf(route, { matching, next, items }) {
  const cursors = route.getAll("after");
  const link = (/** @type {string[]} */ trail) => {
    const parameters = new URLSearchParams(route);
    parameters.delete("after");
    for (const cursor of trail) parameters.append("after", cursor);
    return linkTo("/connections", parameters);
  };
  const skipped = cursors.length * PAGE_SIZE;
  const isPart = items.length > 0 && items.length < matching;
  const range = isPart ? `${number(skipped + 1)} to ${number(skipped + items.length)} of ` : "";
  return pager("Pages of connections", range + counted(matching, "connection"), {
    First: skipped > 0 && link([]),
    Previous: skipped > 0 && link(cursors.slice(0, -1)),
    Next: next !== null && link([...cursors, next]),
  });
}

/**
 * @param {URLSearchParams} route
 * @param {boolean} lacksIdle
 */
function explainList(route, lacksIdle) {
  if (lacksIdle) return "Idle connections may be missing. If this note stays, narrow the search.";
  if (route.get("search")?.trim()) return null;
  return "The list has the connections that are in use or paused. The search also finds idle ones.";
}

/** @param {URLSearchParams} route */
function explainEmpty(route) {
  if (route.has("after")) return ["The list has become shorter. Go to its first page."];
  const search = route.get("search")?.trim();
  if (!search) return ["No connection is in use or paused."];
  const [, platform, connection] = /^([^/]+)\/(.+)$/.exec(search) ?? [];
  const none = "No known connection has this in its name. Try a shorter text, or ";
  if (!platform || !connection) return [none, "a full name."];
  return [none, "open ", connectionLink({ platform, connection })];
}
