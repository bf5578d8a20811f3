// Programs that use Google Drive.
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";

import { auth, drive } from "@googleapis/drive";

import { moving, settled } from "./routes.mjs";

export const plainClient = (auth) => drive({ version: "v3", auth });

const inAnHour = () => Date.now() + 3_600_000;
const dataOf = ({ data }) => data;
const QUICK_RETRY = { retryDelay: 0, retryBackoff: async () => undefined };

/** An auth client that refreshes without a token server. Its tokens are numbered. */
export function user(name, credentials = { expiry_date: inAnHour() }) {
  const client = new auth.OAuth2();
  let tokens = 1;
  client.setCredentials({ access_token: `${name}-1`, ...credentials });
  client.refreshHandler = async () => ({
    access_token: `${name}-${++tokens}`,
    expiry_date: inAnHour(),
  });
  return client;
}

const expire = (client) => (client.credentials.expiry_date = Date.now() - 1);

export const programs = {
  "a call has its own credential, or else that of its client": {
    run({ url: rootUrl, createClient }) {
      const calls = [user("alice"), "key-of-alice", undefined].flatMap((own) => {
        const { files } = createClient(own);
        return [
          files.list({}, { rootUrl }),
          files.list({ auth: user("bob") }, { rootUrl }),
          files.list({}, { rootUrl, auth: user("carol") }),
          files.list({ auth: "key-of-dave" }, { rootUrl }),
          files.list({}, { rootUrl, auth: null }),
          new Promise((resolve) => files.list({}, { rootUrl }, (_, response) => resolve(response))),
        ];
      });
      return settled(calls, dataOf);
    },
  },
  "a shared auth client gets the tokens of one user after the other": {
    run({ url: rootUrl, createClient }) {
      const shared = user("nobody");
      const { files } = createClient(shared);
      const calls = ["alice", "bob", "carol"].map((name) => {
        const refresh_token = name === "bob" ? undefined : name;
        shared.setCredentials({ access_token: name, refresh_token, expiry_date: inAnHour() });
        return files.get({ fileId: name }, { rootUrl });
      });
      return settled(calls, dataOf);
    },
  },
  "tokens expire before their requests are sent": {
    async run({ url: rootUrl, createClient, beforeSending }) {
      const [alice, bob] = [user("alice"), user("bob")];
      await beforeSending(() => [alice, bob].forEach(expire));
      const { files } = createClient(alice);
      const calls = [files.list({}, { rootUrl }), files.list({ auth: bob }, { rootUrl })];
      return await settled(calls, dataOf);
    },
  },
  "a rejected token is refreshed once": {
    route: ({ path, headers }) =>
      path.includes("closed") || headers.authorization.endsWith("1") ? { status: 401 } : undefined,
    run({ url: rootUrl, createClient }) {
      const get = (fileId) => createClient(user(fileId, {})).files.get({ fileId }, { rootUrl });
      return settled(["open", "closed"].map(get), dataOf);
    },
  },
  "errors are retried as often, with the credential of the call": {
    route: ({ path, repeats }) =>
      path.includes("broken") || repeats === 0 ? { status: 500 } : undefined,
    run({ url: rootUrl, createClient }) {
      const { files } = createClient(user("alice"));
      const options = () => ({ rootUrl, retryConfig: { ...QUICK_RETRY } });
      const calls = [
        files.get({ fileId: "flaky", auth: user("bob") }, options()),
        files.get({ fileId: "broken" }, options()),
        files.get({ fileId: "broken", auth: "key" }, options()),
        files.create({ requestBody: { name: "once" } }, options()),
      ];
      return settled(calls, dataOf);
    },
  },
  "a redirect keeps the credential within its origin": {
    route: moving,
    run({ url: rootUrl, createClient }) {
      const { files } = createClient(user("alice"));
      const calls = ["within", "across"].flatMap((fileId) => [
        files.get({ fileId }, { rootUrl }),
        files.get({ fileId }, { rootUrl, redirect: "follow" }),
      ]);
      return settled(calls, dataOf);
    },
  },
  "files are streamed": {
    async run({ url: rootUrl, createClient }) {
      const { files } = createClient(user("alice"));
      const media = { body: Readable.from(["one", "two"]) };
      const { data } = await files.create({ requestBody: { name: "a" }, media }, { rootUrl });
      const download = await files.get({ fileId: "a" }, { rootUrl, responseType: "stream" });
      return [data, await text(download.data)];
    },
  },
  "a call times out or is cancelled": {
    route: ({ path }) => (path.includes("silent") ? null : undefined),
    slots: 3,
    run({ url: rootUrl, createClient }) {
      const calls = [user("alice"), "key"].flatMap((own) => {
        const { files } = createClient(own);
        return [
          files.get({ fileId: "silent" }, { rootUrl, timeout: 50, retry: false }),
          files.get({ fileId: "late" }, { rootUrl, signal: AbortSignal.abort() }),
        ];
      });
      const failure = ({ name, code }) => ({ name, code });
      const answered = createClient("key").files.list({}, { rootUrl }).then(dataOf);
      return Promise.all([answered, ...calls.map((call) => call.catch(failure))]);
    },
  },
};
