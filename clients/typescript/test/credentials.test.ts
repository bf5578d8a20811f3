import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import { Identity } from "../src/credentials.js";
import { AllocationClient, Turnstile } from "../src/index.js";
import { folder, run, setVariables, startNode, TURNSTILE } from "./support/processes.js";

const connection = {
  platform: "test",
  connection: "tls",
  rateLimit: { requestCount: 100, windowSeconds: 1 },
};

const NODES = ["https://127.0.0.1:1"];

/** Creates a certificate for 127.0.0.1 and its key in a folder. Returns their paths. */
async function certify(home: string, name = "node"): Promise<{ cert: string; key: string }> {
  const [cert, key] = [join(home, `${name}.crt`), join(home, `${name}.key`)];
  const curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
  const names = ["-subj", `/CN=${name}`, "-addext", "subjectAltName=IP:127.0.0.1"];
  // It is its own CA. The node's own commands refuse a CA as a server.
  names.push("-addext", "basicConstraints=critical,CA:FALSE");
  await run("openssl", ["req", "-x509", ...curve, "-keyout", key, "-out", cert, ...names]);
  return { cert, key };
}

test("a client has the credentials of its environment", async (t) => {
  const home = await folder(t);
  const { cert, key } = await certify(home);
  const access = join(home, "access");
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

test("a bundle may have byte order marks and Windows line ends", async (t) => {
  const home = await folder(t);
  const [other, own] = [await certify(home, "other"), await certify(home)];
  const texts = await Promise.all([other, own].map(({ cert }) => readFile(cert, "utf8")));
  const saved = texts.map((text) => `\ufeff${text.replaceAll("\n", "\r\n")}`);
  await writeFile(join(home, "ca.pem"), saved.join(""));
  const node = await startNode(t, undefined, ["--tls-cert", own.cert, "--tls-key", own.key]);
  setVariables(t, { HOME: home });
  const credentials = { tlsCa: "~/ca.pem" };
  await using turnstile = new Turnstile({ nodes: [`https://${node.address}`], credentials });
  assert.equal(await turnstile.throttle(connection, () => "called"), "called");
});

test("the error for a file that cannot be used has the cause, and no content", async (t) => {
  const home = await folder(t);
  const [{ cert, key }, other] = [await certify(home), await certify(home, "other")];
  const keyText = await readFile(key, "utf8");
  const [wide, encrypted] = [join(home, "wide"), join(home, "encrypted")];
  await writeFile(wide, `\ufeff${keyText}`, "utf16le");
  await run("openssl", ["pkey", "-in", key, "-aes128", "-passout", "pass:x", "-out", encrypted]);
  for (const [credentials, expected] of [
    [{ tlsKey: keyText }, /^credentials.tlsKey must be the path of a file, and not the content/],
    [{ tlsKey: wide }, /^credentials.tlsKey is ".*wide", .*not valid for encoding utf-8.*UTF-8$/],
    [{ tlsKey: encrypted }, /^credentials.tlsKey is .*bad decrypt.*the unencrypted key/],
    [{ tlsCert: cert, tlsKey: other.key }, /^credentials.tlsKey is .*key values mismatch/],
    [{ tlsCert: key }, /^credentials.tlsCert is .*no start line.*must have certificates/],
    [{ tlsCa: key }, /^credentials.tlsCa is .*no start line.*must have certificates/],
  ] as const) {
    assert.throws(
      () => new Identity(credentials, NODES),
      ({ message }: Error) =>
        expected.test(message) && !message.includes(keyText.split("\n")[1] ?? ""),
    );
  }
});

test("the client of an embedded node with TLS reports a file that it cannot use", async (t) => {
  const { cert, key } = await certify(await folder(t));
  setVariables(t, { TURNSTILE_TLS_CA: key });
  const started = Turnstile.embedded({ memory: true, tlsCa: cert, tlsCert: cert, tlsKey: key });
  await assert.rejects(started, /credentials.tlsCa is .*no start line/);
});
