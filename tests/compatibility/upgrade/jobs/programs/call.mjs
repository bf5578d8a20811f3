/** The settings and the call of the workers in Node.js. */
import { appendFileSync } from "node:fs";

import { throttle } from "@turnstile/client";

export const settings = JSON.parse(process.env.SETTINGS);

export function call(name, options) {
  return throttle(settings.connection, () => appendFileSync("calls", `${name}\n`), options);
}
