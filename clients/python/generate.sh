#!/usr/bin/env bash
# Generates src/turnstile/v1/throttle_pb2.py and .pyi from the proto. Both files are committed, so
# that installing the package needs no compiler.
set -euo pipefail
cd "$(dirname "$0")"

readonly tools=grpcio-tools==1.86.1
readonly venv=.venv/generate

[ -x "$venv/bin/python" ] || python3 -m venv "$venv"
"$venv/bin/pip" install -q --disable-pip-version-check "$tools"
"$venv/bin/python" -m grpc_tools.protoc --proto_path=../../proto --python_out=src --pyi_out=src \
    turnstile/v1/throttle.proto

# The generated file refuses any protobuf that is older than the compiler, although it only passes a
# descriptor to the builder of 3.20. tests/clients/frameworks tries the oldest version of
# pyproject.toml.
readonly module=src/turnstile/v1/throttle_pb2.py
checked=$(<"$module")
sed -e '/import runtime_version/d' -e '/^_runtime_version\./,/^)$/d' <<<"$checked" >"$module"
