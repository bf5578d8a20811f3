/** The settings of `make lint PART=web_ui`, which runs in the root of the repository. */
import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import tseslint from "typescript-eslint";

/** Those of Node, and those of the functions that tests run in the browser. */
const GLOBALS = `AbortController Buffer console fetch performance process setTimeout URL
  URLSearchParams document getSelection MutationObserver requestAnimationFrame`.split(/\s+/);

export default defineConfig(
  globalIgnores(["**/uplot.min.js"]),
  js.configs.recommended,
  {
    // The rules of the TypeScript client.
    files: ["src/server/api/http/ui/*.js"],
    extends: [tseslint.configs.strictTypeChecked, tseslint.configs.stylisticTypeChecked],
    languageOptions: {
      parserOptions: { project: "tsconfig.json", tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
      // tsc checks the names.
      "no-undef": "off",
    },
  },
  {
    files: ["tests/surfaces/ui/**/*.js"],
    extends: [tseslint.configs.strict],
    languageOptions: { globals: Object.fromEntries(GLOBALS.map((name) => [name, "readonly"])) },
  },
);
