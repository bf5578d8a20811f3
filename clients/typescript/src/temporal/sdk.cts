/** What needs `require`. This file is CommonJS in every build. */
/* eslint-disable @typescript-eslint/no-require-imports -- They run only on demand. */

/** Returns the version of the installed SDK. */
function sdkVersion(): string {
  return (require("@temporalio/worker/package.json") as { version: string }).version;
}

/** Returns the path of the module that runs in the sandbox of workflows. */
function workflowModulePath(): string {
  return require.resolve("./workflow.js");
}

/** Returns the prototype of the SDK's internal class that encodes the commands of workflows. */
function codecRunnerPrototype(): unknown {
  try {
    const { WorkflowCodecRunner } = require("@temporalio/worker/lib/workflow-codec-runner") as {
      WorkflowCodecRunner: { prototype: unknown };
    };
    return WorkflowCodecRunner.prototype;
  } catch {
    return undefined;
  }
}

/** Returns the export of the module that a worker's `payloadConverterPath` names. */
function payloadConverterAt(path: string): unknown {
  return (require(path) as { payloadConverter: unknown }).payloadConverter;
}

export = { sdkVersion, workflowModulePath, codecRunnerPrototype, payloadConverterAt };
