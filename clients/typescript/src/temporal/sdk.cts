/** What needs `require`. This file is CommonJS in every build. */

/** Returns the version of the installed SDK. */
function sdkVersion(): string {
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- It runs only on demand.
  return (require("@temporalio/worker/package.json") as { version: string }).version;
}

/** Returns the path of the module that runs in the sandbox of workflows. */
function workflowModulePath(): string {
  return require.resolve("./workflow.js");
}

export = { sdkVersion, workflowModulePath };
