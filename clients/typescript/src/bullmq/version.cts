/** CommonJS, because only its `require` resolves packages from this file in both module systems. */
function installedVersion(): string {
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- It runs only on demand.
  return (require("bullmq/package.json") as { version: string }).version;
}

export = { installedVersion };
