#!/usr/bin/env bash
# Runs the real cargo in the long test of test_installing.py. pip and npm share one whole build.
# Cargo shares none of Turnstile's own crates between a path and a git URL, so from a URL they are
# not optimised.
set -euo pipefail
[ "$1" = install ] || exec "$REAL_CARGO" "$@"

if [ "$2" = --path ]; then
    # With the times that they have in the checkout, the crates of all clones are compiled once.
    (cd "$3" && find Cargo.toml proto src -type f) | while IFS= read -r file; do
        touch -r "$LONG_CARGO_CHECKOUT/$file" "$3/$file"
    done
    exec "$REAL_CARGO" "$@"
fi
exec "$REAL_CARGO" "$@" --config=profile.release.package.turnstile-{core,engine,server}.opt-level=0
