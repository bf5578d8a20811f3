/** Each request has the credentials and cookies that it has without Turnstile, and no others. */
import { createHash } from "node:crypto";

import axios from "axios";

import { customer, forCustomers, outcomeOf, testPrograms, WITHOUT_AXIOS } from "./http_ways.js";
import type { Call } from "./support.js";

function moving({ path }: Call, _repeats: number, other: string) {
  const location = { "/within": "here", "/across": `${other}/there` }[path];
  return location === undefined ? undefined : { status: 307, headers: { location } };
}

const SECRETS = { authorization: "Bearer a", cookie: "session=a", "x-api-key": "a" };

testPrograms("credentials", [
  {
    name: "a call of axios has its own credential, or that of its client at the time",
    calls: 6,
    run: ({ url, createAxios }) => {
      const api = createAxios({ baseURL: url });
      const requests = [api.get("/nobody")];
      for (const user of ["alice", "bob"]) {
        api.defaults.headers.common.Authorization = `Bearer ${user}`;
        requests.push(api(`/${user}`));
      }
      requests.push(
        api.delete("/carol", { headers: { Authorization: "Bearer carol" } }),
        api.request({ url: "/dave", auth: { username: "dave", password: "secret" } }),
        api.put("/anonymous", "text", { headers: { Authorization: false } }),
      );
      return Promise.all(requests.map(outcomeOf));
    },
  },
  {
    name: "interceptors sign in order, for their customer, with a token that has not expired",
    calls: 4,
    // An adapter runs after the interceptors.
    ways: ["instance", "gateway"],
    run: ({ url, createAxios, token }) => {
      const api = createAxios({ baseURL: url });
      for (const part of [token, () => customer.getStore()]) {
        api.interceptors.request.use((config) => {
          const before = config.headers.get("x-signature") ?? "";
          config.headers.set("x-signature", `${String(before)}/${String(part())}`);
          return config;
        });
      }
      return forCustomers((by) => outcomeOf(api.post("/notes", { by })));
    },
  },
  {
    name: "a call has the interceptors that its instance had at the time",
    calls: 3,
    run: ({ url, createAxios }) => {
      const api = createAxios({ baseURL: url, headers: { common: { "x-signed": "yes" } } });
      let present = "";
      const requests = ["alice", "bob", "carol"].map((user) => {
        present = user;
        api.interceptors.response.clear();
        api.interceptors.response.use((response) => ({ ...response, data: [user, response.data] }));
        // Those of earlier users stay, and `runWhen` skips them.
        api.interceptors.request.use(
          (config) => ({ ...config, auth: { username: user, password: "secret" } }),
          null,
          { runWhen: ({ headers }) => headers.has("x-signed") && user === present },
        );
        return api.get(`/${user}`);
      });
      api.interceptors.request.clear();
      return Promise.all(requests.map(outcomeOf));
    },
  },
  {
    name: "an interceptor logs in with its own instance, once for all requests",
    calls: 1 + 4,
    run: ({ url, createAxios }) => {
      const api = createAxios({ baseURL: url });
      let login: Promise<{ data: { path: string } }> | undefined;
      api.interceptors.request.use(async (config) => {
        if (config.url === "/login") return config;
        const { data } = await (login ??= api.post("/login"));
        config.headers.setAuthorization(`Bearer ${data.path}`);
        return config;
      });
      return forCustomers((key) => outcomeOf(api.get(`/${key}`)));
    },
  },
  {
    name: "axios answers a challenge once, also with a wrong password",
    calls: 2 * 2,
    route: ({ key }) =>
      key === digest("right") ? undefined : { status: 401, headers: { "www-authenticate": "n1" } },
    run: ({ url, createAxios }) => {
      const login = (password: string) => {
        const api = createAxios({ baseURL: url });
        api.interceptors.response.use(undefined, async (error: unknown) => {
          if (!axios.isAxiosError(error) || error.config?.headers.has("authorization") !== false)
            throw error;
          const nonce = String(error.response?.headers["www-authenticate"]);
          error.config.headers.setAuthorization(digest(password, nonce));
          return await api(error.config);
        });
        return outcomeOf(api.get("/account"));
      };
      return Promise.all(["right", "wrong"].map(login));
    },
  },
  {
    name: "axios keeps the credentials of a client within their origin",
    calls: 2 * 2,
    route: moving,
    run: ({ url, createAxios }) => {
      const api = createAxios({ baseURL: url, headers: SECRETS });
      return Promise.all(["/within", "/across"].map((path) => outcomeOf(api.post(path, "a"))));
    },
  },
  {
    name: "fetch keeps the credentials of a call within their origin",
    calls: 2 * 2,
    ways: WITHOUT_AXIOS,
    route: moving,
    run: ({ url, fetch }) => {
      const get = async (path: string) => (await fetch(url + path, { headers: SECRETS })).json();
      return Promise.all(["/within", "/across"].map(get));
    },
  },
  {
    name: "each customer gets and returns its own cookies",
    calls: 4 * 3,
    // The gateway has its own tests with cookie jars.
    ways: ["instance", "adapter"],
    route: ({ key }) => ({ headers: { "set-cookie": `session=${key}; Path=/` } }),
    run: ({ url, fetch, createAxios }) =>
      forCustomers(async (key) => {
        const login = await fetch(`${url}/login`, { headers: { authorization: key } });
        const [cookie = ""] = login.headers.getSetCookie();
        const api = createAxios({ baseURL: url });
        const { headers } = await api.get("/me", { headers: { cookie } });
        return [cookie, headers["set-cookie"], await outcomeOf(api.get("/public"))];
      }),
  },
]);

function digest(password: string, nonce = "n1"): string {
  return createHash("sha256").update(`${password}:${nonce}`).digest("hex");
}
