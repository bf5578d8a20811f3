#!/usr/bin/env bash
# Stands in for `cargo install` in the short test of test_installing.py, which can't wait for a
# release build. The real cargo gets the same arguments, finds the package and resolves its lock
# file and features. It is stopped at its first compilation, and a built program is installed.
set -euo pipefail

# Cargo runs this script again as the wrapper of rustc.
if [ "$1" != install ]; then
    [[ " $* " == *" --emit="* ]] || exec "$@"
    touch "$SHORT_CARGO_LOG.compiles"
    exit 1
fi

echo "$*" >>"$SHORT_CARGO_LOG"
rm -f "$SHORT_CARGO_LOG.compiles"
output=$(RUSTC_WRAPPER="$0" "$REAL_CARGO" "$@" 2>&1) || true
[ -e "$SHORT_CARGO_LOG.compiles" ] || { echo "$output" >&2 && exit 1; }
# Without `cli`, cargo compiles the library and then finds no program to install. Without
# `kubernetes`, the installed program refuses `kubernetes:` peers.
features="--features cli,kubernetes,standalone"
[[ " $* " == *" $features "* ]] || { echo "the program needs $features" >&2 && exit 1; }

prefix=$CARGO_INSTALL_ROOT
while [ $# -gt 0 ]; do
    [ "$1" != --root ] || prefix=$2
    shift
done
mkdir -p "$prefix/bin"
cp "$SHORT_CARGO_PROGRAM" "$prefix/bin/turnstile"
