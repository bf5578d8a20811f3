/** Libraries and SDKs follow pages, repeat requests and give up as they do without Turnstile. */
import axios from "axios";
import OpenAI from "openai";

import { forCustomers, outcomeOf, testPrograms, WITHOUT_AXIOS } from "./http_ways.js";
import type { Page } from "./support.js";

testPrograms("pages and retries", [
  {
    name: "fetch pages through redirects with the key of each customer",
    calls: 4 * 6,
    ways: WITHOUT_AXIOS,
    route: ({ path }) =>
      path.startsWith("/v1/") ? { status: 307, headers: { location: path.slice(3) } } : undefined,
    run: ({ url, fetch }) =>
      forCustomers(async (key) => {
        const stored: unknown[] = [];
        const headers = { authorization: `Bearer ${key}` };
        for (let next: number | null = 1; next !== null;) {
          const response = await fetch(`${url}/v1/pages/${next}?of=3`, { headers });
          const page = (await response.json()) as Page;
          stored.push(response.redirected, response.url.replace(url, ""), ...page.items);
          ({ next } = page);
        }
        return stored;
      }),
  },
  {
    name: "axios posts in parallel, and an interceptor repeats a request once",
    calls: 4 * 4,
    route: ({ path }, repeats) =>
      path === "/notes" && repeats === 0 ? { status: 401 } : undefined,
    run: ({ url, createAxios }) => {
      const api = createAxios({ baseURL: url });
      api.interceptors.response.use(undefined, async (error: unknown) => {
        if (!axios.isAxiosError(error) || error.response?.status !== 401 || !error.config)
          throw error;
        return await api.request(error.config);
      });
      const paths = ["/contacts", "/notes", "/missing/deal"];
      return forCustomers((by) =>
        Promise.all(paths.map((path) => outcomeOf(api.post(path, { by })))),
      );
    },
  },
  {
    name: "OpenAI's SDK retries refusals and errors, and gives up",
    calls: 3 + 3 + 3 + 1,
    // The gateway repeats a refused request itself.
    ways: ["instance"],
    route: ({ key }, repeats) => {
      const headers = { "retry-after-ms": "20" };
      if (key === "d") return { status: 400, json: { error: { message: "too long" } } };
      if (key === "c" || repeats < 2) return { status: repeats === 0 ? 429 : 500, headers };
      return { json: { choices: [{ message: { content: `hello ${key}` } }] } };
    },
    run: ({ url, fetch }) =>
      forCustomers((apiKey) => ask(new OpenAI({ baseURL: url, apiKey, fetch }))),
  },
  {
    name: "OpenAI's SDK retries errors, and nothing else repeats them",
    calls: 4 * 3,
    ways: WITHOUT_AXIOS,
    route: () => ({ status: 500, headers: { "retry-after-ms": "20" } }),
    run: ({ url, fetch }) =>
      forCustomers((apiKey) => ask(new OpenAI({ baseURL: url, apiKey, fetch }))),
  },
]);

async function ask(sdk: OpenAI): Promise<unknown> {
  return await sdk.chat.completions.create({ model: "small", messages: [] }).then(
    ({ choices }) => choices[0]?.message.content,
    (error: unknown) => [(error as Error).constructor.name, String(error)],
  );
}
