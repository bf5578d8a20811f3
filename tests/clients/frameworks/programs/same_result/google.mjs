// Programs that use Google Drive.
import { Buffer } from "node:buffer";
import { generateKeyPairSync } from "node:crypto";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { mock } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { URLSearchParams } from "node:url";

import { auth, drive } from "@googleapis/drive";

import { moving, settled } from "./routes.mjs";

export const plainClient = (auth) => drive({ version: "v3", auth });

mock.timers.enable({ apis: ["Date"], now: Date.now() });

export const passAnHour = () => mock.timers.tick(3_600_000);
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

const { privateKey: key } = generateKeyPairSync("rsa", {
  modulusLength: 2048,
  privateKeyEncoding: { type: "pkcs8", format: "pem" },
  publicKeyEncoding: { type: "spki", format: "pem" },
});

/** Gives a client a token server in memory, whose tokens name their user and end with a number. */
function withTokenServer(client, issued = []) {
  const { transporter } = client;
  const send = transporter.request.bind(transporter);
  transporter.request = async (options) => {
    if (!String(options.url).endsWith("/token")) return await send(options);
    const form = new URLSearchParams(options.data);
    const [, claims] = form.get("assertion")?.split(".") ?? [];
    const name = claims
      ? JSON.parse(Buffer.from(claims, "base64url")).sub
      : form.get("refresh_token");
    return { data: { access_token: `${name}-${issued.push(name)}`, expires_in: 3600 } };
  };
  return client;
}

export const oauthClient = (issued) => withTokenServer(new auth.OAuth2(), issued);

export const serviceAccount = (subject) =>
  withTokenServer(new auth.JWT({ email: "robot@example.com", key, scopes: ["drive"], subject }));

/** The ways in which a program gives a shared auth client its next user. */
export const SWITCHES = {
  "a refresh token": {
    create: () => oauthClient(),
    switchTo: (client, name) => client.setCredentials({ refresh_token: name }),
  },
  "a refresh handler": {
    create: () => oauthClient(),
    switchTo(client, name) {
      client.setCredentials({});
      client.refreshHandler = user(name).refreshHandler;
    },
  },
  "the subject of a service account": {
    create: () => serviceAccount(),
    switchTo: (client, subject) => Object.assign(client, { subject, gtoken: null }).authorize(),
  },
  "the token of another service account": {
    create: () => serviceAccount(),
    switchTo: async (client, name) => client.setCredentials(await serviceAccount(name).authorize()),
  },
};

/** Makes a call for each user. Nothing here needs more than a turn to sign one. */
export async function callAsEach(client, switchTo, call) {
  const calls = [];
  for (const name of ["alice", "bob", "carol"]) {
    await switchTo(client, name);
    calls.push(call(name));
    await nextTurn();
  }
  return calls;
}

const switching = Object.entries(SWITCHES).map(([way, { create, switchTo }]) => [
  `a shared auth client gets its next user by ${way}`,
  {
    async run({ url: rootUrl, createClient }) {
      const [shared, saved] = [create(), []];
      shared.on("tokens", (it) => saved.push([shared.credentials.refresh_token, it.access_token]));
      const { files } = createClient(shared);
      const get = (fileId) => files.get({ fileId }, { rootUrl });
      const results = await settled(await callAsEach(shared, switchTo, get), dataOf);
      return [results, saved, shared.credentials.access_token];
    },
  },
]);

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
  ...Object.fromEntries(switching),
  "a call without a token fails, although its client gets one later": {
    async run({ url: rootUrl, createClient }) {
      const shared = oauthClient();
      const { files } = createClient(shared);
      const anonymous = settled([files.list({}, { rootUrl })], dataOf);
      await nextTurn();
      shared.setCredentials({ access_token: "bob" });
      return [await anonymous, dataOf(await files.list({}, { rootUrl }))];
    },
  },
  "the client keeps the token that replaces a rejected one, and tells its listener": {
    route: ({ headers }) => (headers.authorization.endsWith("old") ? { status: 401 } : undefined),
    async run({ url: rootUrl, createClient }) {
      const [alice, saved] = [oauthClient(), []];
      alice.setCredentials({ access_token: "old", refresh_token: "alice" });
      alice.on("tokens", ({ access_token }) => saved.push(access_token));
      const list = async () => dataOf(await createClient(alice).files.list({}, { rootUrl }));
      return [await list(), await list(), saved];
    },
  },
  "tokens expire before their requests are sent": {
    async run({ url: rootUrl, createClient, beforeSending }) {
      const [alice, bob] = [user("alice"), user("bob")];
      await beforeSending(passAnHour);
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
