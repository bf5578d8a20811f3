/** Bundles the workflows once for all tests, as a step of the build. */
import { writeFile } from "node:fs/promises";

import { bundleWorkflowCode, DefaultLogger } from "@temporalio/worker";

import { workflowInterceptorModule } from "../../src/temporal/index.js";
import { bundlePath, workflowsPath } from "./temporal.js";

const { code } = await bundleWorkflowCode({
  workflowsPath,
  workflowInterceptorModules: [workflowInterceptorModule],
  logger: new DefaultLogger("ERROR"),
});
await writeFile(bundlePath, code);
