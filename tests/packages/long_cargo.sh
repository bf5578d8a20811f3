#!/usr/bin/env bash
# Runs the real cargo in the long form of test_installing.py, but spares it from optimising the same
# code again for each installation. That would take half an hour, and `make dist` proves it anyway.
set -euo pipefail

unoptimised=turnstile
case "$1 ${2:-}" in
"install --path")
    # With the times that they have in the checkout, the crates of all clones are compiled once.
    (cd "$3" && find Cargo.toml proto src -type f) | while IFS= read -r file; do
        touch -r "$LONG_CARGO_CHECKOUT/$file" "$3/$file"
    done
    ;;
# Cargo shares no crate between a path and a git URL.
"install --git") unoptimised="turnstile turnstile-core turnstile-engine turnstile-server" ;;
*) unoptimised="" ;;
esac
for package in $unoptimised; do
    set -- "$@" --config "profile.release.package.$package.opt-level=0"
done
exec "$REAL_CARGO" "$@"
