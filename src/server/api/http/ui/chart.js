/** A line chart over time, with a table of the same values for screen readers and keyboards. */
import { html } from "./dom.js";
import { UNKNOWN } from "./format.js";
import { table } from "./parts.js";
import { patch } from "./patch.js";

const HEIGHT = 150;
const SPANS = [4, 10, 30, 60];
const FONT = "11px system-ui, sans-serif";
const DARK = matchMedia("(prefers-color-scheme: dark)");

/**
 * @typedef {object} ChartOptions
 * @property {string} name
 * @property {string} unit The unit of time between two values.
 * @property {(value: number) => string} format
 * @property {number} lowestTop The axis reaches at least this value, so that its labels differ.
 * @property {{name: string, colour: string, dash?: number[]}[]} lines Each colour is the name of a
 *   CSS variable.
 */

export class Chart {
  #canvas = html("div", { class: "chart", role: "img" });
  #readout = html("span", { class: "readout muted", "aria-hidden": "true" });
  #values = html("div", { class: "values", tabindex: 0, role: "group", "aria-label": "Values" });
  #details = html("details", {}, html("summary", {}, "Show as a table"), this.#values);
  element = html("div", { class: "plot" }, this.#canvas, this.#readout, this.#details);
  #options;
  #plot;
  #resizes;
  /** @type {(number | null)[][]} */
  #series = [];
  #redraw = () => {
    this.#plot.redraw();
  };

  /** @param {ChartOptions} options */
  constructor(options) {
    this.#options = options;
    this.#plot = new uPlot(this.#plotOptions(), undefined, this.#canvas);
    this.#resizes = new ResizeObserver(() => {
      this.#plot.setSize({ width: this.#canvas.clientWidth, height: HEIGHT });
    });
    this.#resizes.observe(this.#canvas);
    DARK.addEventListener("change", this.#redraw);
    this.#details.addEventListener("toggle", () => {
      this.#fillTable();
    });
  }

  /**
   * @param {(number | null)[][]} series The values of each line, oldest first. The last is now.
   * @param {string} summary
   */
  update(series, summary) {
    this.#series = series;
    this.#canvas.ariaLabel = `${this.#options.name}. ${summary}`;
    this.#plot.setData([this.#times(), ...series]);
    this.#fillTable();
  }

  close() {
    DARK.removeEventListener("change", this.#redraw);
    this.#resizes.disconnect();
    this.#plot.destroy();
  }

  #times() {
    return (this.#series[0] ?? []).map((_, index, { length }) => index + 1 - length);
  }

  /** The time axis is short at first, so that the few values of a new cluster can be told apart. */
  #span() {
    const first = this.#timesWithValues()[0] ?? 0;
    return SPANS.find((span) => span >= -first) ?? -first;
  }

  #timesWithValues() {
    return this.#times().filter((time) => this.#series.some((line) => line.at(time - 1) !== null));
  }

  /** @param {number} time */
  #when(time) {
    return time === 0 ? "now" : `${-time} ${this.#options.unit} ago`;
  }

  /**
   * @param {number} line
   * @param {number} time
   */
  #valueAt(line, time) {
    const value = this.#series[line]?.at(time - 1) ?? null;
    return value === null ? UNKNOWN : this.#options.format(value);
  }

  #fillTable() {
    if (!this.#details.open) return;
    const { name, lines } = this.#options;
    const columns = [
      { title: "Time", cell: (/** @type {number} */ time) => this.#when(time) },
      ...lines.map((line, index) => ({
        title: line.name,
        cell: (/** @type {number} */ time) => this.#valueAt(index, time),
      })),
    ];
    patch(this.#values, table(name, columns, this.#timesWithValues().reverse()));
  }

  /** @param {number | null | undefined} index */
  #read(index) {
    const time = this.#times()[index ?? -1];
    const values = (/** @type {number} */ at) =>
      this.#options.lines.map((_, line) => this.#valueAt(line, at)).join(" · ");
    patch(this.#readout, time !== undefined && `${this.#when(time)}: ${values(time)}`);
  }

  /** @returns {uPlot.Options} */
  #plotOptions() {
    const { lines, format, lowestTop } = this.#options;
    const axis = { font: FONT, stroke: colour("--muted"), ticks: { show: false } };
    return {
      width: 300,
      height: HEIGHT,
      padding: [8, 16, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
      scales: {
        x: { time: false, range: () => [-this.#span(), 0] },
        y: { range: (_plot, _least, most) => [0, Math.max(1.1 * most, lowestTop) || lowestTop] },
      },
      axes: [
        {
          ...axis,
          size: 28,
          gap: 10,
          grid: { show: false },
          splits: () => [-this.#span(), -this.#span() / 2, 0],
          values: (_, times) => times.map((time) => this.#when(time)),
        },
        {
          ...axis,
          size: 62,
          space: 24,
          grid: { stroke: colour("--line"), width: 1 },
          values: (_, values) => values.map(format),
        },
      ],
      series: [
        {},
        ...lines.map((line) => ({
          stroke: colour(line.colour),
          width: 2,
          dash: line.dash ?? [],
          // Lines with gaps need points, because a single value draws no line.
          points: { show: lines.length > 1, size: 5, fill: colour(line.colour) },
          ...(lines.length === 1 && { fill: colour("--accent-soft") }),
        })),
      ],
      hooks: {
        setCursor: [
          ({ cursor }) => {
            this.#read(cursor.idx);
          },
        ],
      },
    };
  }
}

/**
 * A canvas cannot use CSS variables, so it reads them each time that it is drawn.
 * @param {string} variable
 */
function colour(variable) {
  return () => getComputedStyle(document.documentElement).getPropertyValue(variable);
}
