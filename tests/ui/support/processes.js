/** Starts nodes and load. `t` is a test, or anything else whose `after` takes a cleanup. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

const TURNSTILE = process.env.TURNSTILE_BIN ?? "turnstile";

/** The settings of the user's own nodes must not reach those of a test. */
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !name.startsWith("TURNSTILE_")),
);

/** Starts the program. It gets `signal` when the test ends. */
export function start(t, args, signal = "SIGKILL") {
  const child = spawn(TURNSTILE, args, { env, stdio: ["pipe", "pipe", "ignore"] });
  t.after(() => stop(child, signal));
  return child;
}

export async function stop(child, signal = "SIGKILL") {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, "exit");
  child.kill(signal);
  await ended;
}

/** Returns the first match of a pattern in the output of a process. */
export async function outputOf(child, pattern) {
  for await (const line of createInterface({ input: child.stdout })) {
    const match = pattern.exec(line);
    if (match === null) continue;
    setTimeout(() => child.stdout.resume());
    return match[0];
  }
  throw new Error(`${child.spawnargs.join(" ")} ended without printing ${pattern}`);
}

export async function startNode(t, flags = ["--memory"], listen = "127.0.0.1:0") {
  const child = start(t, ["node", "--listen", listen, "--until-input-ends", ...flags]);
  const { node, listening } = JSON.parse(await outputOf(child, /^\{.*/));
  return { child, id: node, address: listening, url: `http://${listening}` };
}

export async function startCluster(t) {
  const peers = await freeAddresses(3);
  const flags = ["--peers", peers.join(), "--cold-start-hold", "0s"];
  return Promise.all(
    peers.map(async (peer) => {
      const data = await mkdtemp(join(tmpdir(), "turnstile-page-"));
      try {
        return await startNode(t, ["--data", data, "--peer-listen", peer, ...flags]);
      } finally {
        t.after(() => rm(data, { recursive: true }));
      }
    }),
  );
}

/** Starts a node with an access file, and returns it with a token for each role. */
export async function startGuardedNode(t) {
  const folder = await mkdtemp(join(tmpdir(), "turnstile-page-"));
  t.after(() => rm(folder, { recursive: true }));
  const [tokens, lines] = [{}, []];
  for (const role of ["client", "reader", "operator"]) {
    const output = execFileSync(TURNSTILE, ["token", role, role], { env, encoding: "utf8" });
    tokens[role] = /turnstile-\w+/.exec(output)[0];
    lines.push(/\w+:\w+:\w+/.exec(output)[0]);
  }
  const file = join(folder, "access");
  await writeFile(file, lines.join("\n"));
  return { ...(await startNode(t, ["--memory", "--access-file", file])), tokens };
}

async function freeAddresses(count) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const addresses = servers.map((server) => `127.0.0.1:${server.address().port}`);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return addresses;
}
