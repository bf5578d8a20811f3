"""Reads the cases, and rejects what the runner would not understand."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from cluster import BEHAVIOURS
from hold import OUTCOMES

PARTS = {
    *("errors", "deadlines", "tries", "tickets", "request-ids", "start-reports", "heartbeats"),
    *("tokens", "late-returns", "owners", "closing", "scopes", "holds", "calendar-quotas"),
    *("readings", "backlogs"),
}

SCOPING = "scopes fairness_key fairness_weight"
REQUEST = f"connection limit limits window token_limit niceness cost tokens request_id {SCOPING}"
WAIT = f"{REQUEST} timeout max_wait defer_after ticket ticket_of"
ERROR = "code reason message metadata field details_hex"
ALTERED = "without unknown_fields"
GRANT = "age delivery report_start report_within split lease permit_bytes wants_readings"
RESPONSE = "status headers readings max_pause"

STEPS = {
    "program": {
        **{"acquire": WAIT, "throttle": f"{WAIT} report_return"},
        **{"try": f"{REQUEST} fail_open", "hand_on": "", "take_over": "permit permit_of"},
        **dict.fromkeys(("cancel", "start", "done", "fail", "give_back", "open", "close"), ""),
        **{"reconcile": "tokens", "repeat": "until batch pause timeout new_clients"},
        "observe": RESPONSE,
    },
    "client": {
        "acquire": "waited at place_of attempt_of new_id request_id made_at asks new_attempt",
        **{"cancel": "", "give_back": "", "reconcile": "tokens"},
        "started": "duration",
        "done": "started_age duration keeps_hold may_start_later ran_for",
        **{"renew": "at pause split", "end_hold": "", "observe": RESPONSE},
        **{"stamps": "count", "close": "", "pauses": ""},
    },
    "node": {
        "granted": f"{GRANT} {ALTERED}",
        "renewal": "outcome lease delay",
        "throttled": f"retry_after blocked_by ticket {ALTERED}",
        **{"failed": ERROR, "ended": "", "unknown_message": "", "end": ERROR},
        **{"message": "hex", "body": "hex", "bytes": "hex"},
        **{"become": "", "stop_confirming": "", "confirm": "", "name_owner": ""},
    },
    "nodes": {"become": ""},
    "owner": {"become": ""},
    "result": {
        **dict.fromkeys(("ran", "skipped", "returned", "handed_on", "held"), ""),
        **{"granted": "wants_readings", "lost": "by_clock"},
        **{"error": "reason message retry_after ticket scope", "reconciled": "refunded overage"},
    },
    "expect": {"nothing": ""},
    "time": {"passes": "seconds"},
    "fake": {"advance": "seconds"},
    "process": {"suspend": "", "resume": ""},
}
"""The options of each verb of each actor."""


@dataclass(frozen=True)
class Step:
    actor: str
    verb: str
    names: list[str]
    options: dict[str, Any]
    is_optional: bool
    text: str


@dataclass(frozen=True)
class Case:
    name: str
    needs: list[str]
    """The optional parts. A required case has none."""
    steps: list[Step]
    nodes: list[str] = field(default_factory=lambda: ["serving", "serving"])
    max_streams: int = 100
    max_requests: int | None = None
    fakes: str | None = None
    fixed_by: list[str] = field(default_factory=list)

    def has_actor(self, actor: str) -> bool:
        return any(step.actor == actor for step in self.steps)


def load(folder: Path) -> list[Case]:
    """Raises `ValueError` that names the case and its mistake."""
    cases = []
    for path in sorted(folder.glob("*.yaml")):
        for fields in yaml.safe_load(path.read_text()):
            try:
                cases += map(_case, _variants(fields))
            except (KeyError, TypeError, ValueError) as error:
                raise ValueError(f"{path.name}: {fields.get('name')}: {error!r}") from error
    return cases


def _variants(fields: dict[str, Any]) -> list[dict[str, Any]]:
    """A case for each entry of `each`, which takes the place of the word EACH."""
    if (each := fields.pop("each", None)) is None:
        return [fields]
    entries = each.items() if isinstance(each, dict) else zip(each, each, strict=True)
    text = json.dumps(fields)
    return [
        json.loads(text.replace('"EACH"', json.dumps(entry)))
        | {"name": f"{fields['name']}: {name}"}
        for name, entry in entries
    ]


def _case(fields: dict[str, Any]) -> Case:
    needs = [] if fields["needs"] == "required" else fields["needs"]
    case = Case(**{**fields, "needs": needs, "steps": [_step(step) for step in fields["steps"]]})
    _check_known("part", set(case.needs), PARTS)
    _check_known("behaviour", set(case.nodes), BEHAVIOURS)
    _check_known("kind of fakes", {case.fakes or "all"}, {"all", "queueing"})
    return case


def _step(fields: dict[str, Any]) -> Step:
    (actor, sentence), *options = fields.items()
    _check_known("actor", {actor}, set(STEPS))
    verb, *words = sentence.removeprefix("may ").split()
    _check_known(f"verb of {actor}", {verb}, set(STEPS[actor]))
    _check_known(f"option of {verb}", set(dict(options)), set(STEPS[actor][verb].split()))
    if verb == "become":
        _check_known("behaviour", set(words), BEHAVIOURS)
    if verb == "renewal":
        outcome = dict(options).get("outcome", "renewed")
        _check_known("outcome", {outcome}, {*OUTCOMES, "missing", "error"})
    names = [name for word in words for name in _expand(word)]
    text = ", ".join(f"{key}: {value}" for key, value in fields.items())
    return Step(actor, verb, names, dict(options), sentence.startswith("may "), text)


def _expand(word: str) -> list[str]:
    """`a1..3` stands for `a1 a2 a3`."""
    if (match := re.fullmatch(r"([a-z]+)(\d+)\.\.(\d+)", word)) is None:
        return [word]
    return [f"{match[1]}{number}" for number in range(int(match[2]), int(match[3]) + 1)]


def _check_known(what: str, given: set[str], known: set[str]) -> None:
    if given - known:
        raise ValueError(f"unknown {what} {sorted(given - known)}: must be in {sorted(known)}")
