// Programs that use Notion.
import { Client } from "@notionhq/client";

import { moving, replaceUrl, settled } from "./routes.mjs";

export const plainClient = (auth) => new Client({ auth });

export const programs = {
  "a call has its own token, or else that of its client": {
    route: (request) => (request.path.includes("missing") ? { status: 404 } : moving(request)),
    run({ url, createClient }) {
      replaceUrl("https://api.notion.com", url);
      const { pages } = createClient("alice");
      const calls = [{}, { auth: "bob" }].flatMap((own) =>
        ["page", "missing", "within", "across"].map((page_id) =>
          pages.retrieve({ page_id, ...own }),
        ),
      );
      return settled(calls);
    },
  },
};
