/** The parts from which the views are made. */
import { html, svg } from "./dom.js";
import { duration, nameOf, number } from "./format.js";
import { capacityOf, describe, isFull, isUnlimited, reserveOf } from "./limits.js";
import { linkToConnection } from "./routes.js";

/** @import { Child } from "./dom.js" */
/** @import { Key, LimitUse, Throttled, WaitingCount } from "./types.js" */

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => Child | Child[]} cell
 * @property {"number" | "wide" | "lead"} [kind] On a narrow screen, a wide or leading cell has a
 *   line of its own and no title.
 */

/**
 * @param {string} title
 * @param {Child[]} children
 */
export function card(title, ...children) {
  const heading = html("h2", {}, title);
  return html("section", { class: "card", "aria-label": title }, heading, ...children);
}

/**
 * A figure with its name and a remark.
 * @param {string} title
 * @param {Child} figure
 * @param {Child} remark
 */
export function tile(title, figure, remark) {
  return html(
    "div",
    { class: "card tile" },
    html("dt", {}, title),
    html("dd", { class: "figure" }, figure),
    html("dd", { class: "muted" }, remark),
  );
}

/** @param {Child[]} children */
export function empty(...children) {
  return html("p", { class: "empty" }, ...children);
}

/**
 * @param {"good" | "warn" | "bad" | "full" | "plain"} tone
 * @param {string} text
 */
export function badge(tone, text) {
  return html("span", { class: `badge ${tone}` }, text);
}

/** @param {Throttled} throttled */
export function pauseBadge({ isPaused, pausedForSeconds }) {
  const time = pausedForSeconds === null ? "" : ` for ${duration(pausedForSeconds)}`;
  return isPaused && badge("warn", `Paused${time}`);
}

/**
 * A text that a user has chosen.
 * @param {string} text
 */
export function name(text) {
  return html("span", { class: "name" }, text);
}

/**
 * The label of a request, or else its id.
 * @param {string} id
 * @param {string | undefined} label
 */
export function requestName(id, label) {
  if (!label) return html("code", { class: "muted" }, id);
  return html("span", { class: "name", title: `Request ${id}` }, label);
}

/**
 * The name of a node, if it is known, and its id. Several nodes may have the same name.
 * @param {string} id
 * @param {string | null} known
 */
export function nodeName(id, known) {
  return [known !== null && name(known), " ", html("code", { class: "muted" }, id)];
}

/** @param {Key} key */
export function connectionLink(key) {
  return html("a", { class: "name", href: linkToConnection(key) }, nameOf(key));
}

/**
 * @template Row
 * @param {string} label
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 * @param {(row: Row) => string} [keyOf] Identifies rows that can have the focus.
 */
export function table(label, columns, rows, keyOf) {
  const titles = columns.map(({ title, kind }) => html("th", { scope: "col", class: kind }, title));
  const lines = rows.map((row) => {
    const cells = columns.map(({ title, kind, cell }) =>
      html("td", { class: kind, "data-title": title }, ...[cell(row)].flat()),
    );
    return html("tr", { "data-key": keyOf?.(row) }, ...cells);
  });
  return html(
    "table",
    { "aria-label": label },
    html("thead", {}, html("tr", {}, ...titles)),
    html("tbody", {}, ...lines),
  );
}

/**
 * A bar that repeats a number which stands beside it as text.
 * @param {number} filled From 0 to 1.
 * @param {{reserved?: number, hasNoRoom?: boolean}} limit `reserved` is from 0 to 1.
 */
export function bar(filled, { reserved = 0, hasNoRoom = false } = {}) {
  const percent = (/** @type {number} */ part) => `${(100 * Math.min(1, part)).toFixed(1)}%`;
  return svg(
    "svg",
    { class: hasNoRoom ? "meter full" : "meter", "aria-hidden": "true" },
    reserved > 0 &&
      svg("rect", { class: "reserve", x: percent(1 - reserved), width: "100%", height: "100%" }),
    svg("rect", { class: "filled", width: percent(filled), height: "100%" }),
  );
}

/** @param {LimitUse} use */
export function limitBar(use) {
  const capacity = capacityOf(use.rateLimit);
  const reserved = reserveOf(use.rateLimit) / capacity;
  return bar(use.used / capacity, { reserved, hasNoRoom: isFull(use) });
}

/**
 * Says in words what the colour of a meter shows.
 * @param {LimitUse} use
 */
export function fullBadge(use) {
  if (isFull(use)) return badge("full", "Full");
  const { rateLimit, used } = use;
  return used + reserveOf(rateLimit) >= capacityOf(rateLimit) && badge("warn", "Reserve only");
}

/** @param {LimitUse} use */
export function limitLine(use) {
  if (isUnlimited(use.rateLimit)) return html("div", { class: "muted" }, "No limit");
  const text = `${number(use.used)} of ${describe(use.rateLimit)}`;
  return html("div", { class: "use" }, limitBar(use), html("span", {}, text));
}

/** @param {WaitingCount[]} waiting */
export function waitingByNiceness(waiting) {
  if (waiting.length === 0) return empty("No request waits.");
  const most = Math.max(...waiting.map(({ count }) => count));
  const items = waiting.map(({ niceness, count }) =>
    html(
      "li",
      {},
      html("span", {}, `Niceness ${niceness}`),
      bar(count / most),
      html("span", { class: "number" }, `${number(count)} waiting`),
    ),
  );
  return html("ul", { class: "bars" }, ...items);
}

/**
 * Links to other pages of a list. A link without a target stays, so that it keeps the focus.
 * @param {string} label
 * @param {string} summary
 * @param {Record<string, string | false>} links
 */
export function pager(label, summary, links) {
  const anchors = Object.entries(links).map(([text, href]) =>
    html(
      "a",
      { class: "button", href: href || location.hash, "aria-disabled": !href && "true" },
      text,
    ),
  );
  return html(
    "nav",
    { class: "pager", "aria-label": label },
    html("span", { class: "muted" }, summary),
    ...(Object.values(links).some(Boolean) ? anchors : []),
  );
}
