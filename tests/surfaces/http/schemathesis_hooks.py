"""Shortens the waits of generated acquires. Random limits would queue them for days."""

import schemathesis

LONGEST_SECONDS = 0.3


def is_valid_seconds(value, longest=2592000):
    return isinstance(value, (int, float)) and not isinstance(value, bool) and 0 <= value <= longest


def is_whole(value, highest):
    return is_valid_seconds(value, highest) and value == int(value)


def name_scope_once(case):
    """A scope is in the query or in the body, which a schema cannot say. Invalid ones stay."""
    scope = case.body.get("scope") if isinstance(case.body, dict) else None
    is_valid = isinstance(scope, str) and 0 < len(scope) <= 256 and "\0" not in scope
    if is_valid and "scope" in (case.query or {}):
        del case.body["scope"]


def fit_reserves(value):
    """A reserve must be less than its count, which a schema cannot say."""
    if isinstance(value, dict) and isinstance(value.get("headroom"), dict):
        reserve, count = value["headroom"].get("reserve"), value.get("requestCount")
        if is_whole(reserve, 2**31 - 1) and is_whole(count, 2**32 - 1) and count > 0:
            value["headroom"]["reserve"] = reserve % count
    elif isinstance(value, dict | list):
        for part in value.values() if isinstance(value, dict) else value:
            fit_reserves(part)


def replace_nulls(value):
    """The server takes `null` for an absent field on purpose, so try another wrong type."""
    if isinstance(value, dict):
        value.update({name: [[]] for name, field in value.items() if field is None})
    if isinstance(value, dict | list):
        for part in value.values() if isinstance(value, dict) else value:
            replace_nulls(part)


@schemathesis.hook
def before_call(context, case, kwargs):
    replace_nulls(case.body)
    fit_reserves(case.body)
    if case.operation.path.endswith(("/penalize", "/pause", "/resume", "/reset")):
        name_scope_once(case)
        # The server takes these two for an absent body on purpose, so try another wrong type.
        if case.body in (None, ""):
            case.body = False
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
