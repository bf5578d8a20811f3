/** What needs `require`. This file is CommonJS in every build. `bundled.ts` explains `ofBundle`. */
/* eslint-disable @typescript-eslint/no-require-imports -- They run only on demand. */

/** Returns the version of the installed SDK. */
function sdkVersion(ofBundle?: NodeJS.Require): string {
  const manifest: unknown =
    ofBundle?.("@temporalio/worker/package.json") ?? require("@temporalio/worker/package.json");
  return (manifest as { version: string }).version;
}

/** Returns the path or the name of the module that runs in the sandbox of workflows. */
function workflowModulePath(): string {
  // A bundler gives its modules no `path`. Beside a bundle, `workflow.js` would be the user's.
  const folder = module.path as string | undefined;
  return folder === undefined ? "@turnstile/client/temporal/workflow" : `${folder}/workflow.js`;
}

/** Returns the prototype of the SDK's internal class that encodes the commands of workflows. */
function codecRunnerPrototype(ofBundle?: NodeJS.Require): unknown {
  try {
    const runner: unknown =
      ofBundle?.("@temporalio/worker/lib/workflow-codec-runner") ??
      require("@temporalio/worker/lib/workflow-codec-runner");
    return (runner as { WorkflowCodecRunner: { prototype: unknown } }).WorkflowCodecRunner
      .prototype;
  } catch {
    return undefined;
  }
}

/** Returns the export of the module that a worker's `payloadConverterPath` names. */
function payloadConverterAt(path: string, ofBundle?: NodeJS.Require): unknown {
  return ((ofBundle?.(path) ?? require(path)) as { payloadConverter: unknown }).payloadConverter;
}

export = { sdkVersion, workflowModulePath, codecRunnerPrototype, payloadConverterAt };
