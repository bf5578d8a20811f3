/**
 * The charges of a rolling window between two samples.
 *
 * Running ahead of the last sample would show a busy window draining, because the new grants are
 * not known yet. So the picture runs one sample behind, and replays what has happened since.
 */

/** @import { Charge } from "./types.js" */
/** @typedef {{at: number, total: number, charges: {amount: number, end: number}[]}} Sample */

/** Samples that are further apart than this are not connected. */
const LONGEST_GAP_SECONDS = 3;

export class Playback {
  /** @type {Sample} */
  #latest = { at: -Infinity, total: 0, charges: [] };
  #former = this.#latest;
  #windowSeconds;
  /** How long a charge counts: the window, and the margins as far as they were seen. */
  #lifeSeconds;

  /** @param {number} windowSeconds */
  constructor(windowSeconds) {
    this.#windowSeconds = windowSeconds;
    this.#lifeSeconds = windowSeconds;
  }

  /**
   * @param {Charge[]} counted
   * @param {number} at The time of the sample in seconds.
   */
  add(counted, at) {
    const charges = counted
      .map(({ amount, remainingSeconds }) => ({ amount, end: at + remainingSeconds }))
      .sort((one, other) => one.end - other.end);
    const total = charges.reduce((sum, { amount }) => sum + amount, 0);
    this.#lifeSeconds = Math.max(this.#lifeSeconds, (charges.at(-1)?.end ?? at) - at);
    const sample = { at, total, charges };
    // In a window much shorter than the gap, most grants are in neither sample.
    const longestGap = Math.min(LONGEST_GAP_SECONDS, 1.5 * this.#windowSeconds);
    this.#former = at - this.#latest.at > longestGap ? sample : this.#latest;
    this.#latest = sample;
  }

  /**
   * Whether the replay has not reached the latest sample yet.
   * @param {number} now
   */
  isRunning(now) {
    return this.#replayed(now) < this.#latest.at;
  }

  /**
   * Returns the charges to show, oldest first. A `place` goes from 1 at the grant to 0 at its end.
   * @param {number} now `Infinity` gives the latest sample.
   */
  chargesAt(now) {
    const [former, latest, time] = [this.#former, this.#latest, this.#replayed(now)];
    const leaving = former === latest ? [] : former.charges.filter(({ end }) => end <= latest.at);
    // The times of grants are estimates, which must not add up to more than has really counted.
    let room = Math.max(former.total, latest.total);
    return [...leaving, ...latest.charges].flatMap(({ amount, end }) => {
      const place = (end - time) / this.#lifeSeconds;
      if (place <= 0 || place > 1.000_001 || room <= 0) return [];
      const shown = Math.min(amount, room);
      room -= shown;
      return { amount: shown, place };
    });
  }

  /** @param {number} now */
  #replayed(now) {
    return Math.min(this.#latest.at, this.#former.at + Math.max(0, now - this.#latest.at));
  }
}
