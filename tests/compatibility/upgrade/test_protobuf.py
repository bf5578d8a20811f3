"""The protobuf definitions break nothing of the previous release, by the rules of buf."""

from __future__ import annotations

import json
import shutil
import subprocess

import pytest
from harness import ROOT

from releases import PREVIOUS

# Several first runs of npx would install into one folder.
pytestmark = pytest.mark.xdist_group("buf")

BUF = ["npx", "--yes", "--package=@bufbuild/buf@1.76.0", "buf"]


def breaks(definitions, against, rules="FILE"):
    config = json.dumps({"version": "v2", "breaking": {"use": [rules]}})
    command = [*BUF, "breaking", ".", "--against", against, "--error-format=json"]
    command += ["--config", config, "--against-config", config]
    result = subprocess.run(command, check=False, capture_output=True, text=True, cwd=definitions)
    assert result.returncode in {0, 100}, result.stderr
    return ["{path}: {message}".format(**json.loads(line)) for line in result.stdout.splitlines()]


def test_no_definition_for_clients_is_broken():
    found = breaks(ROOT / "proto", PREVIOUS.source / "proto")
    # Its default is true, so false has to differ from a field that is not set.
    presence = '"strict_errors" on message "Batching" changed cardinality'
    found = [text for text in found if presence not in text]
    # Only nodes use this file, so its names may change, and its fields may become reserved.
    assert [text for text in found if not text.startswith("turnstile/v1/peer.proto: ")] == []


def test_no_encoding_is_broken():
    assert breaks(ROOT / "proto", PREVIOUS.source / "proto", "WIRE") == []


def test_a_renamed_field_is_found(tmp_path):
    copy = shutil.copytree(PREVIOUS.source / "proto", tmp_path / "proto")
    file = copy / "turnstile/v1/throttle.proto"
    file.write_text(file.read_text().replace(" owner_generation =", " renamed ="))
    found = breaks(copy, PREVIOUS.source / "proto")
    assert any('from "owner_generation" to "renamed"' in text for text in found)
