import assert from "node:assert/strict";
import { test } from "node:test";

import { Identity } from "../src/credentials.js";
import { close, defaultTurnstile } from "../src/index.js";
import { parseRequest } from "../src/arguments/request.js";
import { parseAddresses } from "../src/session/node_list.js";
import { setVariables } from "./support/processes.js";

test("a property that resembles niceness is refused, and others are allowed", () => {
  const rateLimit = { requestCount: 1, windowSeconds: 1 };
  const parse = (more: object) =>
    parseRequest({ platform: "p", connection: "c", rateLimit, ...more });
  parse({ owner: "a", business: 1, licenses: 2 });
  parse({ niceness: 3, priority: "high" });
  for (const name of ["nicenes", "Niceness", "nicness", "nicenses", "priority"])
    assert.throws(() => parse({ [name]: 10 }), new RegExp(`connection.${name} .* to niceness`));
});

test("an empty variable is not set, and an address may end in a slash", async (t) => {
  setVariables(t, { TURNSTILE_NODES: " ", TURNSTILE_TOKEN: '"a"' });
  assert.doesNotThrow(defaultTurnstile);
  await close();
  assert.deepEqual(new Identity(undefined, []).headers, { authorization: "Bearer a" });
  assert.deepEqual(parseAddresses("nodes", ["HTTPS://a:1/"]), ["https://a:1"]);
});
