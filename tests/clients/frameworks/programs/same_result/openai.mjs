// Programs that use OpenAI. The client's own tests compare its retries and streams.
import OpenAI from "openai";

import { moving, settled } from "./routes.mjs";

export const plainClient = (apiKey) => new OpenAI({ apiKey, fetch });

export const programs = {
  "a call has its own key, or else that of its client, and keeps it within the origin": {
    route: moving,
    run({ url, createClient }) {
      const { models } = Object.assign(createClient("alice"), { baseURL: url });
      const calls = [{}, { headers: { Authorization: "Bearer bob" } }].flatMap((own) =>
        ["small", "within", "across"].map((model) => models.retrieve(model, own)),
      );
      return settled(calls);
    },
  },
};
