/** Bundles the workflows once, so that pods start quickly. */
import { writeFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";

import { bundleWorkflowCode, DefaultLogger } from "@temporalio/worker";
import { workflowInterceptorModule } from "@turnstile/client/temporal";

const { code } = await bundleWorkflowCode({
  workflowsPath: fileURLToPath(new URL("workflows.js", import.meta.url)),
  workflowInterceptorModules: [workflowInterceptorModule],
  logger: new DefaultLogger("WARN"),
});
await writeFile(new URL("workflows.bundle.js", import.meta.url), code);
