/** The content of the emulated platform. */
import type { Page } from "../src/activities.js";

/** A list of changes has two pages. A list of records has one to three, and two on average. */
export function pageCount(list: string): number {
  const [kind, id] = list.split("-");
  return kind === "changes" ? 2 : 1 + (Number(id) % 3);
}

export function pageOf(customer: string, list: string, page: number): Page {
  const records = page > pageCount(list) ? [] : [1, 2, 3];
  return {
    records: records.map((record) => `${customer}/${list}/${page}/${record}`),
    hasMore: page < pageCount(list),
  };
}
