import { activityInfo, heartbeat } from "@temporalio/activity";
import { throttle } from "@turnstile/client";

import { crm } from "./connections.js";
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
export async function importList(customer: string, list: string): Promise<void> {
  const checkpoint = activityInfo().heartbeatDetails as Progress | undefined;
  const progress = checkpoint ?? { page: 0, hasMore: true };
  await asCustomer(customer, async () => {
    while (progress.hasMore) {
      progress.page += 1;
      const { records, hasMore } = await getPage(customer, list, progress.page);
      await storePage(`${customer}.${list}.${progress.page}`, records);
      progress.hasMore = hasMore;
      heartbeat(progress);
    }
  });
}

async function getPage(customer: string, list: string, page: number): Promise<Page> {
  const url = `${process.env["PLATFORM_URL"]}/${customer}/${list}?page=${page}`;
  const response = await throttle(crm(customer), () => fetchWithKey(url));
  const body = await response.text();
  if (!response.ok) throw new Error(`the platform has answered with ${response.status}: ${body}`);
  return JSON.parse(body) as Page;
}
