/** Ends one hold in the given way, and stops itself in the same turn, as a cloud function is. */
import axios from "axios";

import {
  Turnstile,
  throttledAdapter,
  throttledFetch,
  type AnyConnection,
} from "../../src/index.js";
import "./patience.js";

const [node = "", url = "", text = ""] = process.argv.slice(2);
const ways = JSON.parse(text) as [way: string, connection: AnyConnection][];
const estimate = { tokens: 5 };
const ignore = () => undefined;

const WAYS: Record<string, (turnstile: Turnstile, one: AnyConnection) => Promise<unknown>> = {
  returns: (turnstile, one) => turnstile.throttle(one, ignore, estimate),
  throws: (turnstile, one) =>
    turnstile.throttle(one, () => Promise.reject(new Error("refused")), estimate).catch(ignore),
  "gives back": (turnstile, one) =>
    turnstile.throttle(one, (permit) => permit.giveBack(), estimate),
  "gives back before the start": async (turnstile, one) => {
    await (await turnstile.acquire(one, estimate)).giveBack();
  },
  reconciles: (turnstile, one) =>
    turnstile.throttle(one, (permit) => void permit.reconcile({ tokens: 1 }), estimate),
  disposes: async (turnstile, one) => {
    await using permit = await turnstile.acquire(one, estimate);
    permit.start();
  },
  "reads a body": async (turnstile, one) =>
    await (await throttledFetch(turnstile, one)(url)).text(),
  "reads only a status": (turnstile, one) => throttledFetch(turnstile, one)(url),
  "uses axios": (turnstile, one) => {
    const adapter = throttledAdapter(turnstile, one, axios.getAdapter("http"));
    return axios.get(url, { adapter, proxy: false });
  },
};

for (const [way, connection] of ways) {
  const end = WAYS[way];
  if (end === undefined) throw new RangeError(`no way is named ${way}`);
  // A new client has no socket for the ends of holds yet.
  await end(new Turnstile({ nodes: [node] }), connection);
  process.stdout.write(`${way}\n`);
  process.kill(process.pid, "SIGSTOP");
}
