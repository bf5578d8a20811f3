import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import tseslint from "typescript-eslint";

const FAKED_GLOBALS = [
  "performance",
  "queueMicrotask",
  "setImmediate",
  "setTimeout",
  "clearTimeout",
  "setInterval",
  "clearInterval",
];
const message = "Tests of users fake it: use src/base/clock.ts.";

export default defineConfig(
  globalIgnores(["dist/", "**/build/", "src/gen/"]),
  js.configs.recommended,
  tseslint.configs.strictTypeChecked,
  tseslint.configs.stylisticTypeChecked,
  {
    languageOptions: {
      parserOptions: {
        projectService: { allowDefaultProject: ["eslint.*.js"] },
        tsconfigRootDir: import.meta.dirname,
      },
    },
    rules: {
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
      // It rejects `process` as an EventEmitter, which Node's types declare by an interface.
      "@typescript-eslint/no-unsafe-class-instance-assignment": "off",
      // `test` and `describe` of node:test return promises that the runner awaits.
      "@typescript-eslint/no-floating-promises": [
        "error",
        {
          allowForKnownSafeCalls: [
            { from: "package", name: ["test", "describe", "it"], package: "node:test" },
          ],
        },
      ],
    },
  },
  {
    // The timers of axios belong to the program, so its fakes apply to them.
    files: ["src/**"],
    ignores: ["src/base/clock.ts", "src/adaptors/axios_redirects.ts"],
    rules: {
      "no-restricted-globals": ["error", ...FAKED_GLOBALS.map((name) => ({ name, message }))],
      "no-restricted-imports": ["error", { patterns: [{ regex: "^node:timers", message }] }],
      "no-restricted-properties": [
        "error",
        ...["hrtime", "nextTick"].map((property) => ({ object: "process", property, message })),
      ],
    },
  },
);
