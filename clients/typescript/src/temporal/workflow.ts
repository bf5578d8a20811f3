/**
 * Passes the niceness in a workflow's memo to its activities and child workflows.
 *
 * The module runs in the sandbox of workflows, so it must not import the client. It adds no
 * command, so histories that were recorded without it still replay.
 */
import {
  defaultPayloadConverter,
  workflowInfo,
  type Headers,
  type WorkflowInterceptorsFactory,
} from "@temporalio/workflow";
import type { Priority } from "@temporalio/common";

import { isNiceness, NICENESS_HEADER, NICENESS_MEMO, priorityKeyOf } from "./niceness.js";

export const interceptors: WorkflowInterceptorsFactory = () => ({
  outbound: [
    {
      scheduleActivity: (input, next) =>
        next({ ...withHeader(input), options: withPriority(input.options, ownNiceness()) }),
      scheduleLocalActivity: (input, next) => next(withHeader(input)),
      startChildWorkflowExecution(input, next) {
        const niceness = input.options.memo?.[NICENESS_MEMO] ?? ownNiceness();
        if (niceness === undefined) return next(input);
        const memo = { ...input.options.memo, [NICENESS_MEMO]: niceness };
        return next({ ...input, options: withPriority({ ...input.options, memo }, niceness) });
      },
    },
  ],
});

function ownNiceness(): unknown {
  return workflowInfo().memo?.[NICENESS_MEMO] ?? undefined;
}

/** A bad niceness is sent too. The activity reports it, and the workflow can catch that error. */
function withHeader<I extends { readonly headers: Headers }>(input: I): I {
  const niceness = ownNiceness();
  if (niceness === undefined) return input;
  const payload = defaultPayloadConverter.toPayload(niceness);
  return { ...input, headers: { ...input.headers, [NICENESS_HEADER]: payload } };
}

/** A priority key in the options stays. */
function withPriority<O extends { priority?: Priority }>(options: O, niceness: unknown): O {
  if (!isNiceness(niceness) || (options.priority?.priorityKey ?? 0) > 0) return options;
  return { ...options, priority: { ...options.priority, priorityKey: priorityKeyOf(niceness) } };
}
