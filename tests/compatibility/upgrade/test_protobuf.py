"""The protobuf definitions break nothing of a release, by the rules of buf."""

from __future__ import annotations

import json
import subprocess

import pytest
from harness import ROOT

from releases import RELEASES, each_release

# Several first runs of npx would install into one folder.
pytestmark = pytest.mark.xdist_group("buf")

BUF = ["npx", "--yes", "--package=@bufbuild/buf@1.76.0", "buf"]

# A field has only one name, so that of the next release has won, and only the wire is compared.
# These differences are known: request ids, whose 16 bytes a node still accepts; a renamed message;
# and the messages between nodes, because those of this release join no cluster with today's.
WIRE_ONLY = {"ed96f4a": ('name "request_id"', 'from "turnstile.v1.LimitRule"', "peer.proto: ")}


def breaks(definitions, against, rules):
    config = json.dumps({"version": "v2", "breaking": {"use": [rules]}})
    command = [*BUF, "breaking", ".", "--against", against, "--error-format=json"]
    command += ["--config", config, "--against-config", config]
    result = subprocess.run(command, check=False, capture_output=True, text=True, cwd=definitions)
    assert result.returncode in {0, 100}, result.stderr
    return ["{path}: {message}".format(**json.loads(line)) for line in result.stdout.splitlines()]


@each_release
def test_no_definition_of_a_release_is_broken(release):
    known = WIRE_ONLY.get(release.commit, ())
    found = breaks(ROOT / "proto", release.source / "proto", "WIRE" if known else "FILE")
    assert [text for text in found if not any(part in text for part in known)] == []


def test_a_renamed_field_is_found():
    found = breaks(RELEASES[1].source / "proto", RELEASES[0].source / "proto", "FILE")
    assert any('from "tenure" to "owner_generation"' in text for text in found)
