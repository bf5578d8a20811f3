/** Counts down to the next free slot between two samples. */
import { html } from "./dom.js";
import { duration } from "./format.js";
import { patch } from "./patch.js";

const TICK_MS = 100;
/** Without a new sample the count stops, like everything else on a frozen or stale page. */
const LONGEST_RUN_MS = 2000;
const REDUCED_MOTION = matchMedia("(prefers-reduced-motion: reduce)");

export class Countdown {
  element = html("span", { role: "timer" });
  /** @type {number | undefined} */
  #timer;

  /**
   * @param {number | null} seconds
   * @param {string} ifUnknown
   */
  update(seconds, ifUnknown) {
    clearTimeout(this.#timer);
    if (seconds === null) patch(this.element, ifUnknown);
    else this.#tick(seconds, performance.now());
  }

  /**
   * @param {number} seconds
   * @param {number} startMs
   */
  #tick(seconds, startMs) {
    const elapsedMs = performance.now() - startMs;
    const left = Math.ceil(10 * (seconds - elapsedMs / 1000)) / 10;
    patch(this.element, left <= 0 ? "now" : `in ${left < 1 ? `${left} s` : duration(left)}`);
    if (left <= 0 || elapsedMs > LONGEST_RUN_MS || REDUCED_MOTION.matches) return;
    this.#timer = setTimeout(() => {
      this.#tick(seconds, startMs);
    }, TICK_MS);
  }
}
