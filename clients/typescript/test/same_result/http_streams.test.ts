/** Streams, timeouts and cancellations end as they do without Turnstile. */
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";

import axios from "axios";
import OpenAI from "openai";

import { gate } from "../support/holds.js";
import { forCustomers, outcomeOf, SILENT, testPrograms, WITHOUT_AXIOS } from "./http_ways.js";

function event(content: string): string {
  return `data: ${JSON.stringify({ choices: [{ index: 0, delta: { content } }] })}\n\n`;
}

testPrograms("streams and their ends", [
  {
    name: "axios downloads streams, and cancels one midway",
    calls: 4,
    route: ({ key }) => ({
      chunks: (async function* () {
        yield* [1, 2, 3].map((row) => `${key}${row}\n`.repeat(20_000));
        if (key === "b") await gate().opened;
      })(),
    }),
    run: ({ url, createAxios }) =>
      forCustomers(async (key) => {
        const cancellation = new AbortController();
        const api = createAxios({ headers: { authorization: key }, responseType: "stream" });
        const { data } = await api.get<Readable>(`${url}/export`, { signal: cancellation.signal });
        const read = text(data);
        if (key === "b") cancellation.abort();
        return await read.catch((error: unknown) => ({ isCancelled: axios.isCancel(error) }));
      }),
  },
  {
    name: "axios and fetch upload streams",
    calls: 2,
    run: async ({ url, createAxios, fetch }) => {
      const body = new Blob(["one", "two"]).stream();
      return await Promise.all([
        outcomeOf(createAxios().put(`${url}/a`, Readable.from(["one", "two"]))),
        fetch(`${url}/b`, { method: "PUT", body, duplex: "half" }).then((it) => it.json()),
      ]);
    },
  },
  {
    name: "OpenAI's SDK streams, and a reader leaves an endless answer",
    calls: 4 * 2,
    ways: WITHOUT_AXIOS,
    route: ({ key, body }) => ({
      headers: { "content-type": "text/event-stream" },
      chunks: (async function* () {
        yield* ["one", "two", key].map(event);
        if (body.includes("endless")) await gate().opened;
        yield "data: [DONE]\n\n";
      })(),
    }),
    run: ({ url, fetch }) =>
      forCustomers(async (apiKey) => {
        const sdk = new OpenAI({ baseURL: url, apiKey, fetch });
        const words: unknown[] = [];
        for (const model of ["endless", "short"]) {
          const stream = await sdk.chat.completions.create({ model, messages: [], stream: true });
          for await (const { choices } of stream)
            if (words.push(choices[0]?.delta.content) === 2) break;
        }
        return words;
      }),
  },
  {
    name: "a request times out, or is cancelled before it is sent",
    calls: 1,
    run: async ({ url, createAxios, fetch }) => {
      const api = createAxios({ baseURL: url });
      const seen: unknown[] = [];
      api.interceptors.response.use(undefined, (error: unknown) => {
        seen.push(String(error));
        throw error;
      });
      const { token: cancelToken, cancel } = axios.CancelToken.source();
      cancel("enough");
      return [
        await outcomeOf(api.get("/first")),
        await outcomeOf(api.post(SILENT, {}, { timeout: 50 })),
        await outcomeOf(api.post("/late", {}, { signal: AbortSignal.abort() })),
        await outcomeOf(api.post("/late", {}, { cancelToken })),
        await fetch(url + SILENT, { signal: AbortSignal.timeout(50) }).catch(String),
        await fetch(`${url}/late`, { signal: AbortSignal.abort() }).catch(String),
        seen,
      ];
    },
  },
]);
