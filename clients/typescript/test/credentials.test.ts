import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import { AllocationClient, Turnstile } from "../src/index.js";
import { folder, run, startNode, TURNSTILE } from "./support/processes.js";

const connection = {
  platform: "test",
  connection: "tls",
  rateLimit: { requestCount: 100, windowSeconds: 1 },
};

test("a client has the credentials of its environment", async (t) => {
  const home = await folder(t);
  const [cert, key, access] = ["cert", "key", "access"].map((name) => join(home, name)) as [
    string,
    string,
    string,
  ];
  const curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
  const names = ["-subj", "/CN=node", "-addext", "subjectAltName=IP:127.0.0.1"];
  // It is its own CA. The node's own commands refuse a CA as a server.
  names.push("-addext", "basicConstraints=critical,CA:FALSE");
  await run("openssl", ["req", "-x509", ...curve, "-keyout", key, "-out", cert, ...names]);
  const { stdout } = await run(TURNSTILE, ["token", "operator", "tests"]);
  const [, token = "", , line = ""] = stdout.split("\n");
  await writeFile(access, line.trim());
  const tls = ["--tls-cert", cert, "--tls-key", key, "--access-file", access];
  const node = await startNode(t, undefined, tls);
  const address = `https://${node.address}`;

  const credentials = { TURNSTILE_TLS_CA: cert, TURNSTILE_TOKEN: token.trim() };
  Object.assign(process.env, credentials);
  t.after(() => {
    for (const name of Object.keys(credentials)) Reflect.deleteProperty(process.env, name);
  });
  const turnstile = new Turnstile({ nodes: [address] });
  const calls = Array.from({ length: 50 }, async (_, index) => {
    return await turnstile.throttle(connection, () => index);
  });
  assert.equal((await Promise.all(calls)).length, 50);
  await turnstile.close();

  const setRate = ["allocations", "set", "api", "--rate", "100", "--node", address];
  await run(TURNSTILE, setRate, { env: process.env });
  const client = new AllocationClient({ nodes: [address], clientId: "worker" });
  await client.resource("api").acquire();
  await client.stop();

  process.env["TURNSTILE_TOKEN"] = "unknown";
  const explicit = { nodes: [address], credentials: { token: token.trim(), tlsCa: cert } };
  const known = new Turnstile(explicit);
  assert.equal(await known.throttle(connection, () => "called"), "called");
  await known.close();
  const second = new AllocationClient({ ...explicit, clientId: "worker-2" });
  await second.resource("api").acquire();
  await second.stop();
  const unknown = new Turnstile({ nodes: [address] });
  const refused = unknown.throttle(connection, () => undefined, { timeoutSeconds: 60 });
  const error = { code: "UNAUTHENTICATED", message: /the token is not one of this node's callers/ };
  await assert.rejects(refused, error);
  await unknown.close();
  const third = new AllocationClient({ nodes: [address], clientId: "worker-3" });
  await assert.rejects(third.resource("api").acquire(), error);
  await third.stop();

  // Without the CA, and without TLS.
  for (const options of [{ nodes: [address], credentials: {} }, { nodes: [node.address] }]) {
    const misconfigured = new Turnstile(options);
    const tried = misconfigured.tryThrottle(connection, () => "ran", { onUnreachable: "open" });
    await assert.rejects(tried, { reason: "PROTOCOL_ERROR" });
    await misconfigured.close();
  }
});

test("invalid credentials are refused before a call", () => {
  const client = (credentials: object, node = "127.0.0.1:1") => {
    return () => new Turnstile({ nodes: [node], credentials });
  };
  assert.throws(client({ token: "a\nb" }), /credentials.token has characters that no token has/);
  assert.throws(client({ tlsCa: 1 }), /credentials.tlsCa must be a string/);
  assert.throws(client({ cert: "a" }), /cert/);
  assert.throws(client({ tlsCa: "/missing" }, "https://127.0.0.1:1"), /ENOENT.*missing/);
});
