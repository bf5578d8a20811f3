import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile, symlink, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createServer as createTcpServer, type AddressInfo } from "node:net";
import { delimiter, join, resolve } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import { listen } from "./support/listen.js";
import {
  TURNSTILE,
  environment,
  firstLine,
  folder,
  freeAddresses,
  kill,
  run,
  start,
  startNode,
  until,
} from "./support/processes.js";

const HERE = fileURLToPath(new URL("../..", import.meta.url));
const TSC = join(HERE, "node_modules/typescript/bin/tsc");

test("the package installs into an empty project, and the READMEs' programs run", async (t) => {
  const project = await folder(t);
  const env = await quietNpm(await folder(t));
  // Its scripts would build `dist` anew, which other tests read. tests/deployment/packages runs
  // them.
  const pack = ["pack", "--ignore-scripts", "--pack-destination", project];
  const tarball = join(project, (await run("npm", pack, { cwd: HERE, env })).stdout.trim());
  await writeFile(join(project, "package.json"), "{}");
  await run("npm", ["install", tarball], { cwd: project, env });

  await t.test("the first program of the README", async () => {
    await writeFile(join(project, "first.mjs"), await example("first.mjs"));
    const { stdout } = await run(process.execPath, ["first.mjs"], { cwd: project, env });
    const lines = stdout.trim().split("\n");
    // On a busy machine, grants expire and change the order, and any call can be late.
    const names = ["export 1", "export 2", "export 3", "export 4", "export 5", "user 1", "user 2"];
    assert.deepEqual(lines.map((line) => line.replace(/^\d+\.\d s /, "")).sort(), names);
    for (const [index, line] of lines.entries())
      assert.ok(parseFloat(line) >= Math.floor(index / 3), stdout);
  });

  await t.test("the files of the package", async () => {
    const { stdout } = await run("tar", ["-tzf", tarball]);
    const files = stdout.trim().split("\n");
    for (const file of files)
      assert.match(
        file,
        /^package\/(dist\/.*\.(c?js|d\.c?ts)|README\.md|LICENSE|(dist\/(module\/)?)?package\.json)$/,
      );
    for (const part of ["index", "testing/index", "dev/index"])
      assert.ok(files.includes(`package/dist/${part}.d.ts`));
    assert.ok(files.includes("package/LICENSE"));
  });

  await t.test("the workers program runs, and the types compile with strict settings", async () => {
    const called: string[] = [];
    const platforms = createServer((request, response) => {
      called.push(request.url ?? "");
      response.setHeader("content-type", "application/json").end("{}");
    });
    const port = await listen(t, platforms);
    // The program of the README, with a local server instead of the platforms.
    const workers = (await example("workers.ts")).replaceAll(
      /"https:\/\/([\w.]+)\//g,
      `"http://127.0.0.1:${port}/$1/`,
    );
    await writeFile(join(project, "workers.mts"), workers);
    await writeFile(
      join(project, "callers.mts"),
      `import { acquire, throttle, type Connection } from "@turnstile/client";
      import { startLocalNode } from "@turnstile/client/dev";
      import { FakeTurnstile } from "@turnstile/client/testing";
      export async function call(slack: Connection, signal?: AbortSignal, maxWaitSeconds?: number) {
        const options = { signal, maxWaitSeconds };
        const count: number = await throttle(slack, async () => Promise.resolve(1), options);
        await using node = await startLocalNode();
        await using fake = new FakeTurnstile();
        await using permit = await acquire(slack, { signal });
        const text: string = node.address + permit.requestId + fake.nowSeconds + count;
        return text;
      }`,
    );
    await writeFile(
      join(project, "commonjs.ts"),
      `import { ThrottleError, type Connection } from "@turnstile/client";
      import { startLocalNode } from "@turnstile/client/dev";
      import { FakeTurnstile } from "@turnstile/client/testing";
      const rateLimit = { requestCount: 1, windowSeconds: 60 };
      const slack: Connection = { platform: "slack", connection: "acme", rateLimit };
      const fake = new FakeTurnstile();
      fake.throttle(slack, () => 0)
        .then(() => fake.acquire(slack, { maxWaitSeconds: 1 }))
        .catch((error: unknown) => {
          console.log(error instanceof ThrottleError, typeof startLocalNode);
        });`,
    );
    // The check of all declarations takes most of the time, so only the run for nodenext has it.
    const node10 = ["--moduleResolution", "node", "--ignoreDeprecations", "6.0", "--skipLibCheck"];
    const bundler = ["--module", "esnext", "--moduleResolution", "bundler", "--skipLibCheck"];
    await Promise.all([
      compile(project, "--module", "commonjs", ...node10, "--outDir", "cjs", "commonjs.ts"),
      compile(project, "--module", "nodenext", "workers.mts", "callers.mts"),
      compile(project, ...bundler, "--noEmit", "callers.mts"),
    ]);
    const node = await startNode(t);
    const options = {
      cwd: project,
      env: environment({ TURNSTILE_NODES: node.address }),
      timeout: 120_000,
    };
    const { stdout } = await run(process.execPath, ["workers.mjs"], options);
    assert.deepEqual(stdout.trim().split("\n").sort(), ["github 2", "notion 2", "slack 2"]);
    assert.deepEqual(called.sort(), [
      "/api.github.com/user/repos",
      "/api.notion.com/v1/users",
      "/slack.com/api/conversations.list",
    ]);
  });

  await t.test("import and require load the same package", async () => {
    const program = `import { createRequire } from "node:module";
      import * as imported from "@turnstile/client";
      const required = createRequire(import.meta.url)("@turnstile/client");
      const { default: _, "module.exports": __, ...names } = imported;
      console.log(Object.keys(names).every((name) => required[name] === imported[name]));
      console.log(required.defaultTurnstile() === imported.defaultTurnstile());`;
    const args = ["--input-type=module", "-e", program];
    const { stdout } = await run(process.execPath, args, { cwd: project });
    assert.equal(stdout, "true\ntrue\n");
  });

  await t.test("a CommonJS program with tsc's module resolution node10", async () => {
    const { stdout } = await run(process.execPath, ["cjs/commonjs.js"], { cwd: project });
    assert.equal(stdout, "true function\n");
  });

  await t.test("the README's test with FakeTurnstile", async () => {
    await writeFile(join(project, "posts.test.mjs"), await example("posts.test.mjs"));
    const { stdout } = await run(
      process.execPath,
      ["--test", "--test-reporter=tap", "posts.test.mjs"],
      {
        cwd: project,
      },
    );
    assert.match(stdout, /^# pass 1$/m);
  });

  await t.test("the README's program with headroom and a ticket", async () => {
    await writeFile(join(project, "later.mjs"), await example("later.mjs"));
    const env = environment({ TURNSTILE_NODES: (await startNode(t)).address });
    const { stdout } = await run(process.execPath, ["later.mjs"], { cwd: project, env });
    // If the process stalls, the second export can be due before the user's call has started.
    assert.match(stdout, /^export 1\n(user\nexport 2|export 2\nuser)\n$/);
  });

  await t.test("the README's program with places", async () => {
    await writeFile(join(project, "places.mjs"), await example("places.mjs"));
    const env = environment({ TURNSTILE_NODES: (await startNode(t)).address });
    const { stdout } = await run(process.execPath, ["places.mjs"], { cwd: project, env });
    assert.match(stdout, /^at most [12] in flight\n$/);
  });

  await t.test("a provider is ignored if OpenTelemetry's API is not installed", async () => {
    const program = `import { throttle } from "@turnstile/client";
      console.log(await import("@opentelemetry/api").catch((error) => error.code));
      globalThis[Symbol.for("opentelemetry.js.api.1")] = { trace: {} };
      const rateLimit = { requestCount: 1, windowSeconds: 60 };
      console.log(await throttle({ platform: "a", connection: "b", rateLimit }, () => "sent"));`;
    const env = environment({ TURNSTILE_NODES: (await startNode(t)).address });
    const args = ["--input-type=module", "-e", program];
    const { stdout } = await run(process.execPath, args, { cwd: project, env });
    assert.equal(stdout, "ERR_MODULE_NOT_FOUND\nsent\n");
  });

  await t.test("a process exits when no call waits, even with an open permit", async () => {
    const node = await startNode(t);
    // This server accepts connections and never reads from them.
    const silent = createTcpServer({ pauseOnConnect: true }).listen(0, "127.0.0.1");
    t.after(() => silent.close());
    await once(silent, "listening");
    const { port } = silent.address() as AddressInfo;
    const program = `import { acquire, throttle } from "@turnstile/client";
      const rateLimit = { requestCount: 2, windowSeconds: 60 };
      const slack = { platform: "slack", connection: "acme", rateLimit };
      await throttle(slack, () => 0);
      const permit = await acquire(slack);
      process.on("exit", () => console.log(permit.requestId.length));`;
    const nodes = [...(await freeAddresses(1)), `127.0.0.1:${port}`, node.address];
    const env = environment({ TURNSTILE_NODES: nodes.join() });
    const options = { cwd: project, env, timeout: 120_000 };
    const { stdout } = await run(process.execPath, ["--input-type=module", "-e", program], options);
    assert.equal(stdout, "36\n");
  });

  await t.test("a local node stops when its process is killed", async () => {
    const program = `import { startLocalNode } from "@turnstile/client/dev";
      const node = await startLocalNode();
      console.log(node.address);
      setInterval(() => {}, 1000);`;
    const options = { cwd: project, env: environment({ TURNSTILE_BIN: TURNSTILE }) };
    const child = start(t, process.execPath, ["--input-type=module", "-e", program], options);
    const address = await firstLine(child);
    assert.ok(await isServing(address));
    await kill(child, "SIGKILL");
    await until("the node has stopped", async () => !(await isServing(address)));
  });

  await t.test("the error names a missing binary", async () => {
    const program = `import { startLocalNode } from "@turnstile/client/dev";
      const print = (error) => console.log(error.message);
      await startLocalNode({ binary: "no-such-turnstile" }).catch(print);
      await startLocalNode().catch(print);`;
    const options = { cwd: project, env: environment({ TURNSTILE_BIN: "/nowhere/turnstile" }) };
    const { stdout } = await run(process.execPath, ["--input-type=module", "-e", program], options);
    assert.deepEqual(stdout.trim().split("\n"), [
      'cannot start "no-such-turnstile": there is no such program in PATH',
      'cannot start "/nowhere/turnstile": there is no such program',
    ]);
  });
});

/** Returns the code block of the README that follows the name of a file and a colon. */
async function example(name: string): Promise<string> {
  const readme = await readFile(join(HERE, "README.md"), "utf8");
  const [, code] = readme.slice(readme.search(new RegExp(`\`${name}\`.*:\\n`))).split(/^```\w*$/m);
  assert.ok(code !== undefined, `the README has no ${name}`);
  return code;
}

/** Compiles with strict settings. `tsc` must find the types of the package by itself. */
async function compile(project: string, ...args: string[]): Promise<void> {
  const strict = ["--strict", "--exactOptionalPropertyTypes", "--skipDefaultLibCheck"];
  const tsc = [TSC, ...strict, "--target", "es2022", ...args];
  await run(process.execPath, tsc, { cwd: project }).catch((error: unknown) => {
    throw new Error((error as { stdout: string }).stdout, { cause: error });
  });
}

/**
 * Returns an environment with the binary under test as `turnstile` in `PATH`. npm makes only the
 * requests that it needs.
 */
async function quietNpm(bin: string): Promise<NodeJS.ProcessEnv> {
  if (TURNSTILE.includes("/")) await symlink(resolve(TURNSTILE), join(bin, "turnstile"));
  const npm = {
    npm_config_prefer_offline: "true",
    npm_config_audit: "false",
    npm_config_fund: "false",
  };
  return environment({ ...npm, PATH: [bin, process.env["PATH"] ?? ""].join(delimiter) });
}

/** Returns whether a node serves at an address. */
async function isServing(address: string): Promise<boolean> {
  return await fetch(`http://${address}/metrics`).then(
    (response) => response.ok,
    () => false,
  );
}
