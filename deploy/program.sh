#!/usr/bin/env bash
# Prints the path of a `turnstile` binary that is as new as its sources, the optimised one if possible.
set -euo pipefail
cd "$(dirname "$0")/.."

is_current() { # PROGRAM
    [ -x "$1" ] && [ -z "$(find Cargo.toml Cargo.lock src -newer "$1")" ]
}

for program in target/{release,debug}/turnstile; do
    if is_current "$program"; then
        echo "$program"
        exit
    fi
done

[ -e "$program" ] || deploy/packages/announce.sh debug
.config/cargo.sh binary >&2
echo "$program"
