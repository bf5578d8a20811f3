"""The rules of 16 platforms as their vendors describe them, each for one integration.

Nothing here is derived from the statements in docs/platforms.md. That page has the sources, and
marks the figures that are secondhand or only examples.
"""

from __future__ import annotations

from collections.abc import Callable

from rules import DAY, HOUR, MINUTE, Call, Rule

PACIFIC = "America/Los_Angeles"


def by_operation(costs: dict[str, int]) -> Callable[[Call], int]:
    return lambda call: costs[call.operation]


def by_field(name: str) -> Callable[[Call], int]:
    return lambda call: call.fields[name]


SLACK_METHOD = ("workspace", "method")
SLACK = [
    Rule("tier 1", 1, MINUTE, "rtm.connect|apps.connections.open", SLACK_METHOD),
    Rule("tier 2", 20, MINUTE, "users.list|conversations.list", SLACK_METHOD),
    Rule("tier 3", 50, MINUTE, "conversations.history|chat.update", SLACK_METHOD),
    Rule("tier 4", 100, MINUTE, "users.info|conversations.members", SLACK_METHOD),
    Rule("channel", 1, 1, "chat.postMessage", ("workspace", "channel")),
]

NOTION = [
    Rule("queries", 3, 1, "query", ("workspace", "integration")),
    Rule("integration", 180, MINUTE, per=("workspace", "integration")),
    Rule("workspace", 600, MINUTE, per=("workspace",)),
]

DRIVE_UNITS = by_operation({"drive.get": 5, "drive.list": 100, "drive.download": 200})
GMAIL_UNITS = by_operation({"gmail.send": 100})
GOOGLE = [
    Rule("Drive user", 325_000, MINUTE, "drive.*", ("user",), DRIVE_UNITS),
    Rule("Drive project", 1_000_000, MINUTE, "drive.*", cost=DRIVE_UNITS),
    Rule("Gmail user", 6000, MINUTE, "gmail.*", ("user",), GMAIL_UNITS),
    Rule("Gmail project", 1_200_000, MINUTE, "gmail.*", cost=GMAIL_UNITS),
]

SHAREPOINT_UNITS = by_operation({"files.get": 1, "files.list": 2, "files.permissions": 5})
MICROSOFT = [
    Rule("app", 130_000, 10),
    Rule("mailbox", 10_000, 10 * MINUTE, "mail.*", ("mailbox",)),
    Rule("mailbox in flight", 4, "concurrent", "mail.*", ("mailbox",)),
    Rule("SharePoint minute", 1200, MINUTE, "files.*", ("tenant",), SHAREPOINT_UNITS),
    Rule("SharePoint day", 1_200_000, DAY, "files.*", ("tenant",), SHAREPOINT_UNITS),
]

ATLASSIAN = [
    # A call costs a point, and a read one more for each object that it returns.
    Rule("points", 65_000, "hour", cost=lambda call: 1 + call.fields.get("objects", 0)),
    Rule("reads", 100, 1, "GET", ("site", "endpoint"), is_bucket=True),
    Rule("edits", 50, 1, "PUT", ("site", "endpoint"), is_bucket=True),
    Rule("issue in 2 s", 20, 2, "PUT", ("site", "issue")),
    Rule("issue in 30 s", 100, 30, "PUT", ("site", "issue")),
]

SALESFORCE = [
    Rule("day", 15_000, DAY, per=("org",)),
    # The operation stands for a call of 20 s or more, which counts here from its start.
    Rule("long calls", 5, "concurrent", "long query", ("org",)),
]

HUBSPOT = [
    Rule("app", 190, 10, "(?!search).*", ("account", "app")),
    Rule("search", 5, 1, "search", ("account",)),
    Rule("day", 625_000, "day", per=("account",), zone=PACIFIC),
]

ZENDESK = [
    Rule("account", 400, MINUTE, per=("account",)),
    Rule("exports", 10, MINUTE, "export", ("account",)),
    Rule("updates", 100, MINUTE, "update ticket", ("account",)),
    Rule("ticket", 30, 10 * MINUTE, "update ticket", ("account", "user", "ticket")),
    Rule("jobs", 30, "concurrent", "start job", ("account",)),
]

# The limits of a minute are enforced in slices of 10 s.
INTERCOM = [
    Rule("app", 10_000 // 6, 10, per=("app",)),
    Rule("workspace", 25_000 // 6, 10, per=("workspace",)),
]

SHOPIFY = [
    Rule("REST", 40, 40 / 2, "rest", ("store",), is_bucket=True),
    Rule(
        "GraphQL",
        1000,
        1000 / 100,
        "graphql",
        ("store",),
        by_field("requested"),
        is_bucket=True,
        refund=lambda call: call.fields["requested"] - call.fields["actual"],
    ),
]

STRIPE = [
    Rule("account", 100, 1, per=("account",)),
    Rule("endpoint", 25, 1, per=("account", "endpoint")),
    Rule("payment", 1000, HOUR, "update payment", ("account", "payment")),
]

AIRTABLE = [
    Rule("base", 5, 1, per=("base",)),
    Rule("user", 50, 1, per=("user",)),
    Rule("month", 100_000, "month", per=("workspace",)),
]

GONG = [Rule("second", 3, 1, per=("company",)), Rule("day", 10_000, DAY, per=("company",))]


def openai_tokens(call: Call) -> int:
    return max(call.fields["input"], call.fields["maximum"])


OPENAI = [
    Rule("requests", 500, MINUTE, per=("model",)),
    Rule("tokens", 30_000, MINUTE, per=("model",), cost=openai_tokens),
    Rule("requests a day", 10_000, DAY, per=("model",)),
    Rule("tokens a day", 900_000, DAY, per=("model",), cost=openai_tokens),
    Rule(
        "project", 20_000, MINUTE, "chat of a capped project", ("model", "project"), openai_tokens
    ),
]

ANTHROPIC = [
    Rule("requests", 50, MINUTE, per=("models",), is_bucket=True),
    Rule("input", 30_000, MINUTE, per=("models",), cost=by_field("input"), is_bucket=True),
    Rule("output", 8000, MINUTE, per=("models",), cost=by_field("output"), is_bucket=True),
    Rule(
        "workspace",
        20_000,
        MINUTE,
        "message of a capped workspace",
        ("models", "workspace"),
        by_field("input"),
        is_bucket=True,
    ),
]

GEMINI = [
    Rule("requests", 10, MINUTE, per=("model",)),
    Rule("input", 250_000, MINUTE, per=("model",), cost=by_field("input")),
    Rule("day", 250, "day", per=("model",), zone=PACIFIC),
]

VENDORS = {
    "slack": SLACK,
    "notion": NOTION,
    "google": GOOGLE,
    "microsoft": MICROSOFT,
    "atlassian": ATLASSIAN,
    "salesforce": SALESFORCE,
    "hubspot": HUBSPOT,
    "zendesk": ZENDESK,
    "intercom": INTERCOM,
    "shopify": SHOPIFY,
    "stripe": STRIPE,
    "airtable": AIRTABLE,
    "gong": GONG,
    "openai": OPENAI,
    "anthropic": ANTHROPIC,
    "gemini": GEMINI,
}
