/** States what a change of an operator will do. */
import { counted, duration, nameOf, number } from "./format.js";
import {
  amountOf,
  capacityOf,
  describeHeadroom,
  describeStated,
  inForce,
  kindOf,
  limitInForce,
} from "./limits.js";

/** @import { Key, LimitUse, RateLimit, Throttled } from "./types.js" */

/**
 * @param {Key} key
 * @param {Throttled} state
 */
export function effectOfPause(key, { waiters }) {
  return [
    `No request of ${nameOf(key)} is granted, at any node, until an operator resumes it.`,
    `The queue keeps its order (${counted(waiters, "request")} now), and new requests join it. ` +
      "A request fails if its deadline passes.",
    "Calls that were already granted go on.",
  ];
}

/**
 * @param {Key} key
 * @param {Throttled} state
 */
export function effectOfResume(key, { waiters, pausedForSeconds }) {
  const sentences = [
    `Grants for ${nameOf(key)} start again, as fast as the limits allow ` +
      `(${counted(waiters, "request")} waiting now).`,
  ];
  if (pausedForSeconds !== null) {
    sentences.push(
      `The pause would end by itself in ${duration(pausedForSeconds)}. If the platform has asked ` +
        "for it, the platform may refuse calls until then.",
    );
  }
  if (key.scope === undefined) sentences.push("Scopes keep their own pauses.");
  return sentences;
}

/** @param {Key} key */
export function effectOfRemoval(key) {
  return [
    `The limits that an operator has set for ${nameOf(key)} are deleted.`,
    "Those of a wider pattern apply next, or else those that the callers state.",
    "The deleted limits end immediately. Earlier calls still count against the next limits.",
  ];
}

/**
 * @param {Key} key
 * @param {Throttled} state
 * @param {RateLimit[]} limits
 */
export function effectOfLimits(key, state, limits) {
  const former = inForce(state.limits)
    .map(({ rateLimit }) => describeStated(rateLimit))
    .join(" and ");
  const next = limits.map(describeStated).join(" and ");
  const isPattern = key.connection.endsWith("*") || key.scope?.endsWith("*") === true;
  const sentences = [
    `The limit of ${nameOf(key)} ${next === former ? "stays" : "becomes"} ${next}.`,
    former && next !== former ? `Now it is ${former}.` : "",
    isPattern ? "The name ends in *, so this applies to every name that begins like it." : "",
    "This replaces the callers' limits of the same kind and window, until an operator removes it.",
    `The queue keeps its order (${counted(state.waiters, "request")} now), and earlier grants ` +
      "still count.",
    ...limits.flatMap((limit) => effectsOfLimit(limit, state.limits)),
  ];
  return [...new Set(sentences)].filter(Boolean);
}

/**
 * @param {RateLimit} limit
 * @param {LimitUse[]} uses
 */
function effectsOfLimit(limit, uses) {
  const budget = uses.find((use) => use.budget && followSameBudget(use.rateLimit, limit))?.budget;
  const next = limitInForce({ rateLimit: limit, ...(budget && { budget }) });
  const same = uses.find(
    ({ rateLimit }) =>
      kindOf(rateLimit) === kindOf(limit) &&
      rateLimit.windowSeconds === limit.windowSeconds &&
      rateLimit.per === limit.per &&
      rateLimit.dimension === limit.dimension,
  );
  const count = (/** @type {RateLimit} */ of) => amountOf(of, capacityOf(of));
  const sentences = [effectOfKind(next, same), describeHeadroom(limit)];
  if (budget !== undefined) {
    sentences.push(`The last reading still applies, so the count in force is ${count(next)}.`);
  } else if (same?.budget !== undefined) {
    sentences.push(`The count of ${count(limitInForce(same))} from the last reading is dropped.`);
  }
  if (limit.follow === undefined) return sentences;
  if (budget === undefined) {
    sentences.push(`The count of ${count(limit)} applies until a caller reports a reading.`);
  }
  if (limit.follow.upTo === undefined) {
    sentences.push("Without a highest count, readings can raise the count and the bill freely.");
  }
  return sentences;
}

/**
 * Whether a node hands the budget of one limit on to the other.
 * @param {RateLimit} one
 * @param {RateLimit} other
 */
function followSameBudget(one, other) {
  return (
    one.follow !== undefined &&
    other.follow !== undefined &&
    one.follow.source === other.follow.source &&
    one.dimension === other.dimension &&
    one.windowSeconds === other.windowSeconds &&
    one.per === other.per
  );
}

/**
 * @param {RateLimit} limit With the count that will be in force.
 * @param {LimitUse | undefined} same The present limit of the same kind, window and dimension.
 */
function effectOfKind(limit, same) {
  if (same !== undefined && same.used > capacityOf(limit)) {
    return (
      `The current use of ${amountOf(limit, same.used)} is above ${number(capacityOf(limit))}, ` +
      "so nothing is granted until it has dropped below that."
    );
  }
  if (same !== undefined) {
    const isRaised = capacityOf(limit) > capacityOf(limitInForce(same));
    return isRaised ? "The platform may refuse calls if its own limit is lower." : "";
  }
  switch (kindOf(limit)) {
    case "concurrent":
      return (
        "Calls that are already in flight take no place. " +
        "Callers must renew and end their holds."
      );
    case "bucket":
      return "A bucket can pass almost twice its count in one window: a burst, then the refill.";
    case "calendar":
      return `The quota returns to zero at the start of each ${limit.per ?? "period"}.`;
    case "window":
      return "";
  }
}
