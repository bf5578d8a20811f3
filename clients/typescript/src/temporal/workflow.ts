/**
 * Passes the niceness, the tenant and the scopes in a workflow's memo to its activities and child
 * workflows, and gives each activity the priority of its niceness.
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

import { connectionIn } from "../jobs/naming.js";
import { isNiceness, NICENESS_HEADER, NICENESS_MEMO, priorityKeyOf } from "./niceness.js";
import { SCOPING_HEADER, SCOPING_MEMO } from "./scoping.js";

export const interceptors: WorkflowInterceptorsFactory = () => ({
  outbound: [
    {
      scheduleActivity: (input, next) =>
        next({
          ...withHeader(input, NICENESS_HEADER, ownNiceness()),
          options: withPriority(
            input.options,
            connectionIn(input.args[0])?.niceness ?? ownNiceness(),
          ),
        }),
      scheduleLocalActivity: (input, next) =>
        next(withHeader(input, NICENESS_HEADER, ownNiceness())),
      startChildWorkflowExecution(input, next) {
        const niceness = input.options.memo?.[NICENESS_MEMO] ?? ownNiceness();
        if (niceness === undefined) return next(input);
        const memo = { ...input.options.memo, [NICENESS_MEMO]: niceness };
        return next({ ...input, options: withPriority({ ...input.options, memo }, niceness) });
      },
    },
    {
      scheduleActivity: (input, next) => next(withHeader(input, SCOPING_HEADER, ownScoping())),
      scheduleLocalActivity: (input, next) => next(withHeader(input, SCOPING_HEADER, ownScoping())),
      startChildWorkflowExecution(input, next) {
        const scoping = ownScoping();
        if (scoping === undefined) return next(input);
        const memo = { [SCOPING_MEMO]: scoping, ...input.options.memo };
        return next({ ...input, options: { ...input.options, memo } });
      },
    },
  ],
});

function ownNiceness(): unknown {
  return workflowInfo().memo?.[NICENESS_MEMO] ?? undefined;
}

function ownScoping(): unknown {
  return workflowInfo().memo?.[SCOPING_MEMO] ?? undefined;
}

/** A bad value is sent too. The activity reports it, and the workflow can catch that error. */
function withHeader<I extends { readonly headers: Headers }>(
  input: I,
  name: string,
  value: unknown,
): I {
  if (value === undefined) return input;
  const payload = defaultPayloadConverter.toPayload(value);
  return { ...input, headers: { ...input.headers, [name]: payload } };
}

/** A priority key in the options stays. */
function withPriority<O extends { priority?: Priority }>(options: O, niceness: unknown): O {
  if (!isNiceness(niceness) || (options.priority?.priorityKey ?? 0) > 0) return options;
  return { ...options, priority: { ...options.priority, priorityKey: priorityKeyOf(niceness) } };
}
