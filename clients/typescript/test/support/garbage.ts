import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import { until } from "./processes.js";

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

/** Collects garbage until a condition holds. */
export async function collectUntil(
  what: string,
  condition: () => boolean | Promise<boolean>,
): Promise<void> {
  const check = async () => {
    collect();
    // Finalizers run in a later turn, and `deref` keeps its target until the end of this one.
    await new Promise((resolve) => setTimeout(resolve, 20));
    return await condition();
  };
  await until(what, check);
}
