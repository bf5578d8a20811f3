/** The settings of `make lint PART=scripts`, which runs in the root of the repository. */
import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import tseslint from "typescript-eslint";

import client from "./eslint.config.js";

const GLOBALS = [
  "AbortController",
  "AbortSignal",
  "clearInterval",
  "console",
  "crypto",
  "fetch",
  "performance",
  "process",
  "Response",
  "setInterval",
  "URL",
];

export default defineConfig(
  // The examples are TypeScript projects, so the rules that need types apply to them.
  { files: ["examples/**/*.ts"], extends: [client] },
  {
    ignores: ["examples/**/*.ts"],
    extends: [js.configs.recommended, tseslint.configs.strict],
    languageOptions: {
      globals: Object.fromEntries(GLOBALS.map((name) => [name, "readonly"])),
    },
  },
  {
    files: ["**/*.cjs"],
    languageOptions: { sourceType: "commonjs" },
    rules: { "@typescript-eslint/no-require-imports": "off" },
  },
);
