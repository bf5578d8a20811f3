/** The names under which a tenant and scopes travel. Workflows and activities both use them. */

/** The field of a workflow's memo that holds its `JobScoping`. */
export const SCOPING_MEMO = "turnstileScoping";
/** The header that carries it from a workflow to its activities. */
export const SCOPING_HEADER = "turnstile-scoping";
/**
 * Replaces that header if the worker has a payload codec. It has its own name, because a worker
 * of a former release fails an activity for good if it cannot read the first one.
 */
export const ENCODED_SCOPING_HEADER = "turnstile-scoping-encoded";
