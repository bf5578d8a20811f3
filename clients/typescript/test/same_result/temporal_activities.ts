/**
 * The activities of a connectors service. Each is written once, and its `send` either calls the
 * platform directly or through `throttle`.
 */
import { activityInfo, ApplicationFailure, Context, heartbeat } from "@temporalio/activity";

import type { AnyConnection, Throttler } from "../../src/index.js";
import { getJson, type Page } from "./support.js";

/** The argument of an activity. Its field `connection` lets the activity make way. */
export interface Task {
  readonly program: keyof typeof PROGRAMS;
  readonly url: string;
  readonly key: string;
  /** The number of pages or items. */
  readonly size: number;
  readonly connection: AnyConnection;
}

type Send = <T = unknown>(path: string, signal?: AbortSignal) => Promise<T>;

const PROGRAMS = {
  /** Advances one object, and reports it after each page. */
  async paginate(send: Send, size: number) {
    const progress = resume({ page: 0, items: [] as string[] });
    while (progress.page < size) {
      progress.page += 1;
      progress.items.push(...(await send<Page>(`/pages/${progress.page}?of=${size}`)).items);
      heartbeat(progress);
    }
    return progress.items;
  },

  /** Notes the items that fail, and goes on. The second one does not exist. */
  async skipFailures(send: Send, size: number) {
    const progress = resume({ stored: [] as number[], failed: [] as string[] });
    for (let item = progress.stored.length + progress.failed.length; item < size; item++) {
      try {
        await send(item === 1 ? "/missing/1" : `/items/${item}`);
        progress.stored.push(item);
      } catch (error) {
        progress.failed.push(String(error));
      }
      heartbeat(progress);
    }
    return progress;
  },

  /** Uses an SDK that retries each error, and then throws one of its own without a cause. */
  async retryingSdk(send: Send, size: number) {
    const request = async (path: string) => {
      for (let tries = 0; tries < 3; tries++) {
        const response = await send(path).catch(() => undefined);
        if (response !== undefined) return response;
      }
      throw ApplicationFailure.nonRetryable(`no response for ${path}`);
    };
    const responses = resume<unknown[]>([]);
    while (responses.length < size) {
      responses.push(await request(`/items/${responses.length}`));
      heartbeat(responses);
    }
    return responses;
  },

  /** Fetches all missing items together, and leaves the failed ones to the next attempt. */
  async parallel(send: Send, size: number) {
    const done = resume<number[]>([]);
    const fetchItem = async (item: number) => {
      await send(`/items/${item}`);
      done.push(item);
      heartbeat(done);
    };
    const missing = range(size).filter((item) => !done.includes(item));
    await Promise.allSettled(missing.map(fetchItem));
    if (done.length < size) throw new Error("some items have failed");
    return done.sort();
  },

  async batch(send: Send, size: number) {
    return await Promise.all(range(size).map((item) => send(`/items/${item}`)));
  },

  /** Waits for an export, and deletes it even if the activity is cancelled. */
  async exportAll(send: Send) {
    const context = Context.current();
    const timer = setInterval(context.heartbeat, 100);
    try {
      await send("/export/start");
      return await send("/export/result", context.cancellationSignal);
    } finally {
      clearInterval(timer);
      await send("/export/delete");
    }
  },
};

/** Returns the activity that runs a `Task`. Without a throttler, it does not use Turnstile. */
export function activity(throttler: Throttler | undefined): (task: Task) => Promise<unknown> {
  return async ({ program, url, key, size, connection }) => {
    const send: Send = async <T>(path: string, signal?: AbortSignal) => {
      const call = () => getJson<T>(url + path, key, signal);
      return await (throttler === undefined ? call() : throttler.throttle(connection, call));
    };
    return await PROGRAMS[program](send, size);
  };
}

export function range(length: number): number[] {
  return Array.from({ length }, (_, index) => index);
}

function resume<T>(initial: T): T {
  return (activityInfo().heartbeatDetails as T | undefined) ?? initial;
}
