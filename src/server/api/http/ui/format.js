/** Writes numbers, times and names for people. */

/** @import { Key } from "./types.js" */

const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const FRACTION = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });

/** @type {[number, string][]} */
const UNITS = [
  [86_400, "d"],
  [3600, "h"],
  [60, "min"],
  [1, "s"],
];

/** Stands for a value that is not known. */
export const UNKNOWN = "–";

/** @param {number | null} value */
export function number(value) {
  if (value === null || Number.isNaN(value)) return UNKNOWN;
  return (value < 100 ? FRACTION : WHOLE).format(value);
}

/**
 * Writes a number with a regular noun, such as "2 requests".
 * @param {number} value
 * @param {string} noun
 */
export function counted(value, noun) {
  return `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/**
 * Writes a measured time, rounded to at most two units.
 * @param {number | null} seconds
 */
export function duration(seconds) {
  if (seconds === null) return UNKNOWN;
  if (seconds < 0.9995) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 9.95) return `${seconds.toFixed(1)} s`;
  const whole = Math.round(seconds);
  const first = UNITS.findIndex(([size]) => whole >= size);
  return UNITS.slice(first, first + 2)
    .map(([size, unit], index) => {
      const rest = index === 0 ? whole : whole % (UNITS[first]?.[0] ?? 1);
      return rest < size ? "" : `${Math.floor(rest / size)} ${unit}`;
    })
    .join(" ")
    .trim();
}

/**
 * Writes a configured time exactly, in the largest unit that divides it.
 * @param {number} seconds
 */
export function span(seconds) {
  const [size, unit] = UNITS.find(([each]) => seconds > 0 && seconds % each === 0) ?? [1, "s"];
  return `${seconds / size} ${unit}`;
}

/**
 * Makes a sentence of a text of the node, which is in lower case and has no full stop.
 * @param {string} text
 */
export function sentence(text) {
  return text.charAt(0).toUpperCase() + text.slice(1) + (text.endsWith(".") ? "" : ".");
}

/** @param {Key} key */
export function nameOf({ platform, connection, scope }) {
  return `${scope === undefined ? "" : `the scope ${scope} of `}${platform}/${connection}`;
}
