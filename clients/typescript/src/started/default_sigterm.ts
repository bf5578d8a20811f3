/**
 * Runs a function before SIGTERM's default action ends the process.
 *
 * Our listener exists only while there is no other. A listener would otherwise change what others
 * do: the package signal-exit, for one, leaves the signal to any listener besides its own.
 */
import { constants } from "node:os";
import { isMainThread } from "node:worker_threads";

import { detached } from "../context.js";

/** Calls `last` whenever SIGTERM is about to end the process. Returns a function that undoes it. */
export function beforeDefaultSigterm(last: () => void): () => void {
  // Threads get no signals, and the default does nothing to process 1.
  if (!isMainThread || process.pid === 1) return () => undefined;
  const standIn = new StandIn(last);
  return () => {
    standIn.remove();
  };
}

/** The type of `process` lacks the events about listeners. */
const events: NodeJS.EventEmitter = process;

class StandIn {
  readonly #last: () => void;
  readonly #formerKill = Reflect.get(process, "kill");
  #listener: (() => void) | undefined;
  #isRemoved = false;

  constructor(last: () => void) {
    this.#last = last;
    events.on("newListener", this.#onAdded);
    // Before Node's own hook, which stops catching a signal that has no listener.
    events.prependListener("removeListener", this.#onRemoved);
    process.kill = this.#kill;
    this.#update();
  }

  remove(): void {
    this.#isRemoved = true;
    events.off("newListener", this.#onAdded).off("removeListener", this.#onRemoved);
    if (Reflect.get(process, "kill") === this.#kill) process.kill = this.#formerKill;
    this.#update();
  }

  readonly #onAdded = (event: unknown): void => {
    if (event !== "SIGTERM") return;
    // The new listener is added only after this event.
    queueMicrotask(() => {
      this.#update();
    });
  };

  readonly #onRemoved = (event: unknown): void => {
    if (event !== "SIGTERM") return;
    this.#update();
    // The signal may be raised again, past `#kill`. Only a further turn of the loop delivers it.
    setImmediate(() => setImmediate(() => undefined));
  };

  /** A process that sends itself the signal expects that no further line runs. */
  readonly #kill = (pid: number, signal?: string | number): true => {
    const isSigterm = [undefined, "SIGTERM", constants.signals.SIGTERM].includes(signal);
    if (pid === process.pid && isSigterm && this.#isAlone(this.#listener)) this.#die();
    return this.#formerKill.call(process, pid, signal);
  };

  #update(): void {
    const current = this.#listener;
    if (!this.#isRemoved && events.listenerCount("SIGTERM") === 0) {
      // A new function each time, so that one to which the program chains does nothing.
      const listener = (): void => {
        if (this.#isAlone(listener)) this.#die();
      };
      this.#listener = listener;
      detached(() => events.on("SIGTERM", listener));
    } else if (current !== undefined && (this.#isRemoved || !this.#isAlone(current))) {
      this.#listener = undefined;
      events.off("SIGTERM", current);
    }
  }

  #isAlone(listener: (() => void) | undefined): boolean {
    const listeners = events.listeners("SIGTERM");
    return listeners.length === 1 && listeners[0] === listener;
  }

  #die(): void {
    try {
      // The listener stays meanwhile, so a second signal does not end the process.
      this.#last();
    } finally {
      this.remove();
      process.kill(process.pid, "SIGTERM");
    }
  }
}
