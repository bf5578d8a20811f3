/** The wait times of the last hour, by priority. */
import { Chart } from "./chart.js";
import { html, svg } from "./dom.js";
import { duration } from "./format.js";
import { card } from "./parts.js";
import { patch } from "./patch.js";

/** @import { Waits } from "./types.js" */

const MINUTES = 60;
const BANDS = [
  { band: "0", name: "Niceness 0", colour: "--accent", dash: [] },
  { band: "1-9", name: "1–9", colour: "--second", dash: [5, 2] },
  { band: "10+", name: "10+", colour: "--third", dash: [2, 2] },
];

export class WaitTimes {
  #chart = new Chart({
    name: "Wait times",
    unit: "min",
    format: duration,
    lowestTop: 0.01,
    lines: BANDS,
  });
  #legend = html("ul", { class: "legend" });
  #measure = html(
    "select",
    { class: "corner", "aria-label": "Measure of the wait times" },
    html("option", { value: "p95" }, "95th percentile"),
    html("option", { value: "median" }, "Median"),
  );
  element = card("Wait times", this.#measure, this.#legend, this.#chart.element);
  /** @type {Waits[]} */
  #waits = [];

  constructor() {
    this.#measure.addEventListener("change", () => {
      this.update(this.#waits);
    });
  }

  /** @param {Waits[]} waits */
  update(waits) {
    this.#waits = waits;
    const field = this.#measure.value === "median" ? "medianSeconds" : "p95Seconds";
    const series = BANDS.map(({ band }) => {
      const minutes = new Map(
        waits.filter((each) => each.band === band).map((each) => [each.minutesAgo, each[field]]),
      );
      return Array.from(
        { length: MINUTES },
        (_, index) => minutes.get(MINUTES - 1 - index) ?? null,
      );
    });
    const items = BANDS.flatMap(({ name, dash }, index) => {
      const latest = series[index]?.findLast((value) => value !== null);
      if (latest === undefined) return [];
      const line = svg("line", { x2: 12, y1: 4, y2: 4, "stroke-dasharray": dash.join() || false });
      const mark = svg("svg", { class: `line-${index}`, "aria-hidden": "true" }, line);
      return html("li", {}, mark, `${name}: ${duration(latest)}`);
    });
    if (items.length === 0) items.push(html("li", {}, "No grant in the last hour"));
    this.#chart.update(series, `Latest: ${items.map((item) => item.textContent).join(", ")}.`);
    patch(this.#legend, ...items);
  }

  close() {
    this.#chart.close();
  }
}
