/** The real clients of GitHub and Microsoft Graph, set up to call a platform on loopback. */
import { Client, RetryHandler, type Middleware } from "@microsoft/microsoft-graph-client";
import { Octokit } from "@octokit/core";
import { retry } from "@octokit/plugin-retry";

/** Makes a GET, and returns the body of its response. */
export type Get = <T>(path: string) => Promise<T>;

/** Octokit wraps an error of `fetch` as its cause, and retries the request three times. */
export function octokitAt(baseUrl: string, key: string, send: typeof fetch): Get {
  const octokit = new (Octokit.plugin(retry))({
    baseUrl,
    request: { fetch: send },
    retry: { retryAfterBaseValue: 1 },
  });
  const headers = { authorization: `Bearer ${key}` };
  return async <T>(path: string) => (await octokit.request(`GET ${path}`, { headers })).data as T;
}

/** Graph's client replaces an error of `fetch` with its own, which has no cause. It retries 503. */
export function graphAt(baseUrl: string, key: string, send: typeof fetch): Get {
  const last: Middleware = {
    async execute(context) {
      context.response = await send(context.request as string, context.options);
    },
  };
  const client = Client.initWithMiddleware({ baseUrl, middleware: [new RetryHandler(), last] });
  return async <T>(path: string) =>
    (await client.api(path).header("authorization", `Bearer ${key}`).get()) as T;
}
