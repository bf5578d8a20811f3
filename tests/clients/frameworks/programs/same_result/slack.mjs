// Programs that use Slack.
import { WebClient } from "@slack/web-api";

import { moving, settled } from "./routes.mjs";

export const plainClient = (token) => new WebClient(token);

/** The recipe has no option for the URL, nor for the delays between retries. */
function at(url, client) {
  client.slackApiUrl = `${url}/`;
  if ("axios" in client) client.axios.defaults.baseURL = `${url}/`;
  client.retryConfig = { retries: 2, minTimeout: 1 };
  client.logger.setLevel("error");
  return client;
}

export const programs = {
  "a call has its own token, or else that of its client, also after a redirect": {
    route: moving,
    run({ url, createClient }) {
      const slack = at(url, createClient("alice"));
      const methods = ["users.info", "within", "across"];
      const calls = [{}, { token: "bob" }].flatMap((own) =>
        methods.map((method) => slack.apiCall(method, own)),
      );
      return settled(calls);
    },
  },
  "errors are retried as often": {
    route({ path, repeats }) {
      if (path === "/denied") return { json: { ok: false, error: "invalid_auth" } };
      return path === "/broken" || repeats === 0 ? { status: 500 } : undefined;
    },
    run({ url, createClient }) {
      const slack = at(url, createClient("alice"));
      return settled(["flaky", "broken", "denied"].map((method) => slack.apiCall(method)));
    },
  },
};
