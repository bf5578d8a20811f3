#!/usr/bin/env bash
# Runs the real cargo in the long form of test_installing.py. Before `cargo install --path CLONE`,
# the sources of the clone get the times that they have in the checkout. Otherwise cargo would
# compile the same sources again for each clone.
set -euo pipefail

if [ "$1 ${2:-}" = "install --path" ]; then
    (cd "$3" && find Cargo.toml proto src -type f) | while IFS= read -r file; do
        touch -r "$LONG_CARGO_CHECKOUT/$file" "$3/$file"
    done
fi
exec "$REAL_CARGO" "$@"
