/**
 * Makes a redirect of axios' `http` adapter wait. axios still follows it by its own rules for
 * methods, bodies, credentials and proxies. Its hook `beforeRedirect` cannot wait, but an agent
 * can: Node sends nothing until the agent has given the request a socket.
 */
import type { EventEmitter } from "node:events";
import http from "node:http";
import https from "node:https";

/** The options of the next request, which `beforeRedirect` may change. */
export interface RedirectOptions {
  readonly href: string;
  readonly method: string;
  readonly protocol: string;
  agent?: unknown;
  agents?: Record<string, unknown> | undefined;
}

interface Agent {
  addRequest(request: http.ClientRequest, options: object): void;
}

/** The private parts of the package `follow-redirects`, in which axios' timeout runs. */
interface Redirected {
  _redirectable?: EventEmitter & { _timeout?: NodeJS.Timeout | null };
}

/**
 * Passes the request of a redirect to `wait`, which must call `send` or reject. A timeout of
 * `timeoutMs` stops during the wait, and begins anew after it.
 */
export function holdRedirect(
  options: RedirectOptions,
  wait: (send: () => void) => Promise<void>,
  timeoutMs: number,
): void {
  const { agent: ownAgent, agents } = options;
  const scheme = options.protocol.slice(0, -1);
  const library = scheme === "https" ? https : http;
  const chosen = (agents === undefined ? ownAgent : agents[scheme]) ?? library.globalAgent;
  const agent = (chosen === false ? new library.Agent() : chosen) as Agent;
  const addRequest = (request: http.ClientRequest, settings: object) => {
    // The next redirect begins with the same options.
    Object.assign(options, { agent: ownAgent, agents });
    Object.assign(request, { agent });
    const resumeTimeout = timeoutMs ? suspendTimeout(request as Redirected, timeoutMs) : undefined;
    wait(() => {
      resumeTimeout?.();
      // Proxy agents would otherwise look for the module `https` on the call stack.
      agent.addRequest(request, Object.assign(settings, { secureEndpoint: scheme === "https" }));
    }).catch((cause: unknown) => {
      // A request without a socket does not report that it is destroyed.
      // Older versions of axios fail to copy a `DOMException`, so the reason is wrapped.
      request.destroy().emit("error", new Error("the redirect got no slot", { cause }));
    });
  };
  const holding = new Proxy(agent, {
    get: (target, name): unknown =>
      name === "addRequest" ? addRequest : Reflect.get(target, name),
  });
  options.agents = { ...agents, [scheme]: holding };
}

/** Stops the timer of a request. The returned function starts it anew. */
function suspendTimeout(request: Redirected, timeoutMs: number): () => void {
  let isResumed = false;
  // The request is still in its constructor, and learns of its `_redirectable` after that.
  void Promise.resolve().then(() => {
    if (!isResumed) clearTimeout(request._redirectable?._timeout ?? undefined);
  });
  return () => {
    isResumed = true;
    const owner = request._redirectable;
    if (!owner?._timeout) return;
    clearTimeout(owner._timeout);
    owner._timeout = setTimeout(() => owner.emit("timeout"), timeoutMs);
  };
}
