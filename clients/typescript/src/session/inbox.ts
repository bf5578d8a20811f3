/**
 * Handles the messages of nodes in order of arrival, and starts the granted calls.
 *
 * Calls that start together delay each other: their requests leave the process only after all of
 * them have started. So each turn of the event loop starts a limited number of calls. The number
 * doubles while calls need little time, and shrinks when they need more. Thousands of quick calls
 * take about ten turns. Calls that compute for long before their requests leave start one by one.
 *
 * A turn can also be slow because the program computes something else. Turns that start no calls
 * measure that background work, so that a busy worker does not start only one call in each turn.
 */
import { clock } from "../base/clock.js";

/** Handles one message. Returns a function that starts the granted call, if there is one. */
export type MessageHandler = () => (() => void) | undefined;

/** Time budget of a turn, and of the work that its calls do until the next turn. */
const TURN_MS = 2;

/** Number of empty turns that measure the background work. One alone may be slow by chance. */
const PROBES = 2;

/** Factor by which the number of calls may grow after a turn with background work. */
const GROWTH_WHEN_BUSY = 8;

/** The unhandled messages of all clients, because a process has only one event loop. */
let queue: (MessageHandler | undefined)[] = [];
/** Index of the next message in the queue. */
let next = 0;
/** Maximum number of calls that the current turn starts; 0 if no turn is scheduled. */
let maxStarts = 0;
/** Time that this package itself has used since the current turn began. */
let ownMs = 0;
/** Time that the program needs in each turn, even if no call starts. */
let backgroundMs = 0;

/** Whether all messages are handled. */
export function isInboxEmpty(): boolean {
  return maxStarts === 0;
}

/** Adds a message. It is handled after all earlier ones. */
export function enqueue(handle: MessageHandler): void {
  queue.push(handle);
  if (maxStarts > 0) return;
  // Each further turn of a busy worker would use up a part of the delivery bound.
  maxStarts = backgroundMs > 0 ? GROWTH_WHEN_BUSY : 1;
  clock.setImmediate(takeTurn);
}

/** Runs work of this package, so that its time is not attributed to the calls. */
export function asOwnWork<T>(work: () => T): T {
  const beganMs = clock.now();
  try {
    return work();
  } finally {
    ownMs += clock.now() - beganMs;
  }
}

function takeTurn(): void {
  const beganMs = clock.now();
  ownMs = 0;
  let started = 0;
  while (next < queue.length && started < maxStarts && clock.now() - beganMs < budgetMs()) {
    const handle = queue[next];
    // Under steady load, the queue is seldom empty, and would keep all handled messages.
    queue[next] = undefined;
    next += 1;
    const start = handle === undefined ? undefined : asOwnWork(handle);
    if (start === undefined) continue;
    start();
    started += 1;
  }
  if (next === queue.length) {
    queue = [];
    next = 0;
    maxStarts = 0;
    // The program may have become idle, and its next calls must then start one by one.
    if (backgroundMs > 0) measureBackground(1, backgroundMs, () => undefined);
    return;
  }
  clock.setImmediate(() => {
    const turnMs = clock.now() - beganMs - ownMs;
    const proceed = () => {
      const callsMs = Math.max(turnMs - backgroundMs, Number.EPSILON);
      const affordable = Math.floor((started * budgetMs()) / callsMs);
      const growth = backgroundMs > 0 ? GROWTH_WHEN_BUSY : 2;
      maxStarts = Math.max(1, Math.min(affordable, maxStarts * growth));
      takeTurn();
    };
    if (turnMs < backgroundMs / 2) backgroundMs = 0;
    if (turnMs - backgroundMs > budgetMs()) measureBackground(PROBES, turnMs, proceed);
    else proceed();
  });
}

/** Calls may take half as long as the background work, which delays their requests anyway. */
function budgetMs(): number {
  return Math.max(TURN_MS, backgroundMs / 2);
}

function measureBackground(probes: number, atMostMs: number, then: () => void): void {
  const beganMs = clock.now();
  clock.setImmediate(() => {
    const shortestMs = Math.min(atMostMs, clock.now() - beganMs);
    backgroundMs = shortestMs > TURN_MS ? shortestMs : 0;
    if (backgroundMs > 0 && probes > 1) measureBackground(probes - 1, shortestMs, then);
    else then();
  });
}
