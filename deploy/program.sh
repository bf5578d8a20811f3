#!/usr/bin/env bash
# Prints the path of a `turnstile` binary that is as new as its sources, the optimised one if possible.
#
# usage: program.sh COMMAND…, which builds target/debug/turnstile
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

if [ ! -e "$program" ]; then
    cores=$(getconf _NPROCESSORS_ONLN)
    echo "Compiling the program. The first time, this takes about $((2 + 4 / cores)) minutes" \
        "on $cores cores." >&2
fi
"$@" >&2
echo "$program"
