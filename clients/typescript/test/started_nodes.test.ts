import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { test, type TestContext } from "node:test";

import { Turnstile, close, throttle } from "../src/index.js";
import { connection } from "./support/client.js";
import { TURNSTILE, folder, freeAddresses, run, setVariables, until } from "./support/processes.js";

async function isRunning(pid: number): Promise<boolean> {
  const { stdout } = await run("ps", ["-o", "stat=", "-p", String(pid)]).catch(() => ({
    stdout: "Z",
  }));
  // A zombie keeps its files and locks while it has further threads, which "l" stands for.
  return !stdout.startsWith("Z") || stdout.includes("l");
}

/** Gives this process the directories of a new user. Returns the home directory. */
async function newUser(t: TestContext): Promise<string> {
  const home = await folder(t);
  setVariables(t, { TURNSTILE_BIN: TURNSTILE, HOME: home, XDG_RUNTIME_DIR: home, TMPDIR: home });
  return home;
}

/** Kills the shared node with these flags. */
async function kill(...flags: string[]): Promise<void> {
  const { stdout } = await run(TURNSTILE, ["local", ...flags]);
  const { pid } = JSON.parse(stdout) as { pid: number };
  process.kill(pid, "SIGKILL");
  await until("the node has ended", async () => !(await isRunning(pid)));
}

test("the node that all programs of a user share", async (t) => {
  await newUser(t);
  const warnings: unknown[] = [];
  const note = (warning: Error & { code?: string }) => warnings.push(warning.code);
  process.on("warning", note);
  t.after(() => process.off("warning", note));
  try {
    await using first = Turnstile.local();
    await using second = new Turnstile({ nodes: ["local"] });
    const one = connection(1, 1);
    assert.equal(await first.throttle(one, () => "called"), "called");
    const hourly = connection(1, 3600);
    await first.acquire(hourly);
    assert.equal(await second.tryAcquire(hourly), null);
    // Requests that wait survive the node. A new one starts, with the charges so far.
    const waiting = [first, second].map((client) => client.throttle(one, () => performance.now()));
    await kill();
    const [early = 0, late = 0] = (await Promise.all(waiting)).sort((a, b) => a - b);
    assert.ok(late - early >= 1000, `${early} ${late}`);
    // One warning for the process, although it has two clients and has seen two nodes.
    assert.equal(warnings.filter((code) => code === "TURNSTILE_LOCAL").length, 1);
  } finally {
    // While its folder and the variables are still there.
    await kill();
  }
});

test("the shared node of a directory keeps a daily limit", async (t) => {
  const data = `${await newUser(t)}/my däta`;
  const daily = connection(1, 86_400);
  for (const expected of ["called", null]) {
    try {
      await using turnstile = Turnstile.local({ data });
      await turnstile.throttle(connection(1, 1), () => "connected", { timeoutSeconds: 60 });
      assert.equal(await turnstile.tryThrottle(daily, () => "called"), expected);
    } finally {
      await kill("--data", data);
    }
  }
});

test("an embedded node joins its peers, and ends with its client", async (t) => {
  setVariables(t, { TURNSTILE_BIN: TURNSTILE, TURNSTILE_COLD_START_HOLD: "0s" });
  const peers = await freeAddresses(2);
  const [first, second] = await Promise.all(
    peers.map((peerListen) => Turnstile.embedded({ peers, peerListen, log: "error" })),
  );
  assert.ok(first !== undefined && second !== undefined);
  const one = connection(1, 3600);
  assert.equal(await first.throttle(one, () => "called"), "called");
  assert.equal(await second.tryThrottle(one, () => "called"), null);
  await Promise.all([first.close(), second.close()]);
});

test("an embedded node gets the settings and variables for Kubernetes", async (t) => {
  const program = `${await folder(t)}/turnstile`;
  const lines = '"$KUBERNETES_SERVICE_HOST" "$*" "$_TURNSTILE_ARGUMENTS"';
  const script = `#!/bin/sh\nprintf '%s\\n' ${lines} >"$0.got"\nexit 2\n`;
  await writeFile(program, script, { mode: 0o755 });
  setVariables(t, { TURNSTILE_BIN: program, KUBERNETES_SERVICE_HOST: "127.0.0.9" });
  const settings = { peers: "kubernetes:x", checkpoint: "off", name: "a", kubernetesAccount: "b" };
  await assert.rejects(Turnstile.embedded(settings), /exit code 2/);
  const [host, commandLine, flags] = (await readFile(`${program}.got`, "utf8")).split("\n");
  assert.equal(host, "127.0.0.9");
  // Every user can read a command line, and a setting may have a password.
  assert.match(commandLine ?? "", /^node --listen=127\.0\.0\.1:\d+ --until-input-ends$/);
  const got = (JSON.parse(flags ?? "") as string[]).join(" ");
  assert.match(got, / --peer-listen=0\.0\.0\.0:7978 /);
  assert.match(got, / --peers=kubernetes:x --checkpoint=off --name=a --kubernetes-account=b /);
});

test("an embedded node has clear errors", async (t) => {
  setVariables(t, { TURNSTILE_BIN: TURNSTILE });
  await assert.rejects(Turnstile.embedded({ maxKeys: 0 }), /the node ended with exit code 2/);
  setVariables(t, { TURNSTILE_BIN: "no-such-turnstile" });
  assert.throws(() => Turnstile.local(), /there is no such program in PATH/);
  await assert.rejects(Turnstile.embedded(), /there is no such program in PATH/);
});

test("a plain call fails at once if the local node has no program", async (t) => {
  setVariables(t, { TURNSTILE_BIN: "no-such-turnstile", TURNSTILE_NODES: "local" });
  t.after(close);
  const call = throttle(connection(1, 1), () => "sent", { signal: AbortSignal.timeout(10_000) });
  await assert.rejects(call, /there is no such program in PATH/);
});
