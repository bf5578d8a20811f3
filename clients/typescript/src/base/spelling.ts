/** Values as people type them. The rules are those of a node. */
import { existsSync } from "node:fs";
import { homedir } from "node:os";

/** What `TURNSTILE_NODES` stands for if it is not set. */
export const DEFAULT_NODES = "127.0.0.1:7878";

/**
 * The value of a variable, without the quotes that a file of variables may have kept. An empty one
 * is not set, because templates leave unused ones empty.
 */
export function variable(name: string): string | undefined {
  const value = (process.env[name] ?? "").trim().replace(/^(["'])(.*)\1$/s, "$2");
  return value === "" ? undefined : value;
}

/** A path in which `~` stands for the home directory, unless there is such a file. */
export function expandHome(path: string): string {
  return existsSync(path) ? path : path.replace(/^~(?=\/|$)/, () => homedir());
}
