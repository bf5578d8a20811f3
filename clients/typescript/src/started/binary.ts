import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";

import { resolveAtRunTime } from "../base/bundled.js";
import { variable } from "../base/spelling.js";

const HOW_TO_INSTALL =
  "To install it, get Rust from https://rustup.rs and run " +
  "`cargo install --git GIT_URL turnstile --locked --features cli,kubernetes,standalone`, " +
  "where GIT_URL is the address of Turnstile's repository. " +
  "If you have the program already, set TURNSTILE_BIN to its path.";

const NOT_ON_WINDOWS =
  "the turnstile program does not run on Windows, so there is no local or embedded node. " +
  "Start a node in WSL, in a container or on another machine. " +
  "Then set TURNSTILE_NODES to its address, and use throttle() or new Turnstile().";

/**
 * Returns the path of the `turnstile` program: the one of the package for this platform, if it is
 * installed, or else the one in `PATH`. `name` or the environment variable `TURNSTILE_BIN`
 * overrides it.
 *
 * @throws Error if there is none.
 */
export function findBinary(name = variable("TURNSTILE_BIN")): string {
  if (process.platform === "win32") throw new Error(NOT_ON_WINDOWS);
  if (name === undefined) {
    const binary = resolveAtRunTime(`@turnstile/${process.platform}-${process.arch}/bin/turnstile`);
    if (binary !== undefined) return binary;
    name = "turnstile";
  }
  const isPath = name.includes("/");
  const folders = isPath ? [""] : (process.env["PATH"] ?? "").split(delimiter);
  for (const folder of folders) {
    const path = join(folder, name);
    try {
      accessSync(path, constants.X_OK);
      return path;
    } catch {
      // The next folder may have it.
    }
  }
  const where = isPath ? "" : " in PATH";
  const advice = name === "turnstile" ? `. ${HOW_TO_INSTALL}` : "";
  throw new Error(
    `cannot start ${JSON.stringify(name)}: there is no such program${where}${advice}`,
  );
}
