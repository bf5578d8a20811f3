import { activityInfo, heartbeat } from "@temporalio/activity";
import { throttle, type Connection } from "@turnstile/client";

import { asCustomer, fetchWithKey } from "./credentials.js";
import { storePage } from "./store.js";

/** A page of a list, as the platform sends it. */
export interface Page {
  readonly records: string[];
  readonly hasMore: boolean;
}

interface Progress {
  page: number;
  hasMore: boolean;
}

/** Stores all pages of a list. A retry continues after the page of the last heartbeat. */
export async function importList(connection: Connection, list: string): Promise<void> {
  const customer = connection.connection;
  const checkpoint = activityInfo().heartbeatDetails as Progress | undefined;
  const progress = checkpoint ?? { page: 0, hasMore: true };
  await asCustomer(customer, async () => {
    while (progress.hasMore) {
      progress.page += 1;
      const { records, hasMore } = await getPage(connection, list, progress.page);
      await storePage(`${customer}.${list}.${progress.page}`, records);
      progress.hasMore = hasMore;
      heartbeat(progress);
    }
  });
}

async function getPage(connection: Connection, list: string, page: number): Promise<Page> {
  const url = `${process.env["PLATFORM_URL"]}/${connection.connection}/${list}?page=${page}`;
  const response = await throttle(connection, () => fetchWithKey(url));
  const body = await response.text();
  if (!response.ok) throw new Error(`the platform has answered with ${response.status}: ${body}`);
  return JSON.parse(body) as Page;
}
