import { throttle } from "@turnstile/client";

import { crm } from "./connections.js";

export async function fetchRecord(customer: string, id: number): Promise<void> {
  await call("fetch", customer, id);
}

export async function checkRecord(customer: string, id: number): Promise<void> {
  await call("check", customer, id);
}

async function call(action: string, customer: string, id: number): Promise<void> {
  const url = `${process.env["PLATFORM_URL"]}/crm/${customer}?${action}=${id}`;
  const response = await throttle(crm(customer), () => fetch(url));
  await response.arrayBuffer();
  if (!response.ok) throw new Error(`the platform has answered with ${response.status}`);
  console.log(JSON.stringify({ action, customer, id, at: Date.now() }));
}
