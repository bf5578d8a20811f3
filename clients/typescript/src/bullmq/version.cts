/** CommonJS, because only its `require` resolves packages from this file in both module systems. */
function installedVersion(ofBundle?: NodeJS.Require): string {
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- It runs only on demand.
  const manifest: unknown = ofBundle?.("bullmq/package.json") ?? require("bullmq/package.json");
  return (manifest as { version: string }).version;
}

export = { installedVersion };
