/** Calls the node that has served the page, with the token of this tab. */

/** @import { Key } from "./types.js" */

const TOKEN = "turnstile-token";

/** A response of the node that is not a success. */
export class Refusal extends Error {
  /**
   * @param {number} status
   * @param {{reason?: string, detail?: string}} problem
   */
  constructor(status, { reason = "", detail = `the node answered with status ${status}` }) {
    super(detail);
    this.status = status;
    this.reason = reason;
  }
}

export function hasToken() {
  return sessionStorage.getItem(TOKEN) !== null;
}

/** @param {string | null} token */
export function setToken(token) {
  if (token === null) sessionStorage.removeItem(TOKEN);
  else sessionStorage.setItem(TOKEN, token);
}

/**
 * Sends a request, and throws a `Refusal` unless it succeeds.
 * @param {string} path
 * @param {RequestInit} request
 */
export async function call(path, request) {
  const headers = new Headers(request.headers);
  const token = sessionStorage.getItem(TOKEN);
  if (token !== null) headers.set("Authorization", `Bearer ${token}`);
  const response = await fetch(path, { ...request, headers, cache: "no-store" });
  if (response.ok) return response;
  // A proxy in front of the node may answer with something else than JSON.
  const problem = /** @type {unknown} */ (await response.json().catch(() => null));
  throw new Refusal(response.status, typeof problem === "object" ? (problem ?? {}) : {});
}

/**
 * Changes a connection or scope.
 * @param {"POST" | "PUT" | "DELETE"} method
 * @param {string} route A path in which `*` stands for the platform and the connection.
 * @param {Key} key
 * @param {object} [body]
 */
export async function change(method, route, { platform, connection, scope }, body) {
  const names = [platform, connection];
  // A browser resolves such segments even if they are encoded, and would call another route.
  if (names.some((name) => name === "." || name === "..")) {
    throw new Refusal(400, { detail: "a browser cannot address this name: use the command line" });
  }
  const path = route.replace("*", () => names.map(encodeURIComponent).join("/"));
  await call(scope === undefined ? path : `${path}?scope=${encodeURIComponent(scope)}`, {
    method,
    signal: AbortSignal.timeout(15_000),
    ...(body && { headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) }),
  });
}
