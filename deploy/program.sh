#!/usr/bin/env bash
# Prints the path of a `turnstile` program that is as new as its sources, and builds it if needed.
set -euo pipefail
cd "$(dirname "$0")/.."

is_current() { # PROGRAM
    [ -x "$1" ] && [ -z "$(find Cargo.toml Cargo.lock src -newer "$1")" ]
}

for program in target/{release,debug,demo}/turnstile; do
    if is_current "$program"; then
        echo "$program"
        exit
    fi
done

program=target/demo/turnstile
if [ ! -e "$program" ]; then
    cores=$(getconf _NPROCESSORS_ONLN)
    echo "Compiling the program. The first time, this takes about $((2 + 3 / cores)) minutes" \
        "on $cores cores." >&2
fi
cargo build --locked --features cli --profile demo --bin turnstile >&2
# Cargo keeps the old time if only a comment has changed.
touch "$program"
echo "$program"
