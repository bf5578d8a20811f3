/** The names under which a tenant and scopes travel. Workflows and activities both use them. */

/** The field of a workflow's memo that holds its `JobScoping`. */
export const SCOPING_MEMO = "turnstileScoping";
/** The header that carries the scoping from a workflow to the activities. */
export const SCOPING_HEADER = "turnstile-scoping";
/**
 * The scoping header after encoding by a payload codec. Its own name lets a worker without the
 * codec fail the activity with a retryable error.
 */
export const ENCODED_SCOPING_HEADER = "turnstile-scoping-encoded";
