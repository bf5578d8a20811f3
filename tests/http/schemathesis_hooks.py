"""Shortens the waits of generated acquires. Random limits would queue them for days."""

import schemathesis

LONGEST_SECONDS = 0.3


def is_valid_seconds(value, longest=2592000):
    return isinstance(value, (int, float)) and not isinstance(value, bool) and 0 <= value <= longest


@schemathesis.hook
def before_call(context, case, kwargs):
    if case.operation.path != "/v1/acquire" or not isinstance(case.body, dict):
        return
    # Invalid values stay unchanged.
    wait = "deferAfterSeconds" if "deferAfterSeconds" in case.body else "maxWaitSeconds"
    if is_valid_seconds(case.body.get(wait, 0)):
        case.body[wait] = min(case.body.get(wait, 1), LONGEST_SECONDS)
    # A long timeout, so that the request ends with 429 and not with 504.
    timeout = case.body.get("timeoutSeconds")
    if is_valid_seconds(timeout) and timeout > 0:
        case.body["timeoutSeconds"] = 60
