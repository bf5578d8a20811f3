// Programs that use GitHub.
import { generateKeyPairSync } from "node:crypto";
import { mock } from "node:test";

import { createAppAuth } from "@octokit/auth-app";
import { Octokit } from "octokit";

import { moving, replaceUrl, settled } from "./routes.mjs";

// The plugins' seconds are shortened to milliseconds.
const QUICK = { retryAfterBaseValue: 1 };

export const plainClient = (auth, authStrategy) =>
  new Octokit({ auth, authStrategy, throttle: { ...QUICK, onRateLimit, onSecondaryRateLimit } });

/** The defaults of `octokit`, which an option `throttle` would replace. */
const onRateLimit = (_seconds, options) => options.request.retryCount === 0;
const onSecondaryRateLimit = onRateLimit;

const dataOf = ({ data }) => data;

const BEGAN_AT = Date.now();
const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const APP = {
  appId: 1,
  installationId: 2,
  privateKey: privateKey.export({ type: "pkcs8", format: "pem" }),
};

const REFUSALS = {
  "/primary": { status: 403, json: { message: "API rate limit exceeded" } },
  "/secondary": { status: 403, json: { message: "You have exceeded a secondary rate limit" } },
  "/graphql": { json: { errors: [{ type: "RATE_LIMITED", message: "API rate limit exceeded" }] } },
};

export const programs = {
  "a client sends its token, and keeps it within the origin": {
    route: moving,
    run({ url: baseUrl, createClient }) {
      const headers = { authorization: "token of-the-call" };
      const calls = ["alice", undefined].flatMap((token) => {
        const { request } = createClient(token);
        const paths = ["/user", "/within", "/across"];
        return [
          ...paths.map((path) => request(`GET ${path}`, { baseUrl })),
          request("POST /gists", { baseUrl, headers, description: "text" }),
        ];
      });
      return settled(calls, dataOf);
    },
  },
  "a token that the SDK fetches expires before its request is sent": {
    async run({ url: baseUrl, createClient, beforeSending }) {
      let token = "expired";
      const createAuth = () => {
        const hook = (request, options) =>
          request({ ...options, headers: { ...options.headers, authorization: token } });
        return Object.assign(async () => ({ token }), { hook });
      };
      await beforeSending(() => (token = "new"));
      return await settled([createClient({}, createAuth).request("/user", { baseUrl })], dataOf);
    },
  },
  "an app fetches the token of its installation, and uses it again": {
    route: ({ path }) =>
      path.endsWith("/access_tokens")
        ? { json: { token: "installed", permissions: {} } }
        : undefined,
    async run({ url, createClient }) {
      replaceUrl("https://api.github.com", url);
      // The app's signature covers the time.
      const { mock: now } = mock.method(Date, "now", () => BEGAN_AT);
      const { request } = createClient(APP, createAppAuth);
      const results = [dataOf(await request("/first")), dataOf(await request("/second"))];
      now.restore();
      return results;
    },
  },
  "a refused request is repeated, and a forbidden one is not": {
    route({ path, repeats }) {
      if (path === "/forbidden") return { status: 403, json: { message: "Forbidden" } };
      const reset = String(Math.floor(Date.now() / 1000) + 1);
      const headers = { "x-ratelimit-remaining": "0", "x-ratelimit-reset": reset };
      return repeats === 0 ? { ...REFUSALS[path], headers } : { json: { data: { path } } };
    },
    run({ url: baseUrl, createClient }) {
      const { request, graphql } = createClient("alice");
      const paths = ["/primary", "/secondary", "/forbidden"];
      const calls = paths.map((path) => request(path, { baseUrl }).then(dataOf));
      return settled([...calls, graphql("{ viewer { login } }", { baseUrl })]);
    },
  },
};
