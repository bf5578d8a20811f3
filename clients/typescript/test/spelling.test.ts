import assert from "node:assert/strict";
import { test } from "node:test";

import { Identity } from "../src/credentials.js";
import { close, defaultTurnstile } from "../src/index.js";
import { parseRequest } from "../src/arguments/request.js";
import { parseAddresses } from "../src/session/node_list.js";
import { setVariables } from "./support/processes.js";

test("a property that resembles niceness is warned of once, and others are allowed", (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const rateLimit = { requestCount: 1, windowSeconds: 1 };
  const parse = (more: object) =>
    parseRequest({ platform: "p", connection: "c", rateLimit, ...more });
  parse({ owner: "a", business: 1, licenses: 2 });
  parse({ niceness: 3, priority: "high" });
  assert.equal(warn.mock.callCount(), 0);
  const names = ["nicenes", "Niceness", "nicness", "nicenses", "priority"];
  for (const name of [...names, ...names]) assert.equal(parse({ [name]: 10 }).niceness, 0);
  const named = warn.mock.calls.map((call) => /"(\w+)"/.exec(String(call.arguments[0]))?.[1]);
  assert.deepEqual(named, names);
});

test("an empty variable is not set, and an address may end in a slash", async (t) => {
  setVariables(t, { TURNSTILE_NODES: " ", TURNSTILE_TOKEN: '"a"' });
  assert.doesNotThrow(defaultTurnstile);
  await close();
  assert.deepEqual(new Identity(undefined, []).headers, { authorization: "Bearer a" });
  assert.deepEqual(parseAddresses("nodes", ["HTTPS://a:1/"]), ["https://a:1"]);
});
