#!/usr/bin/env bash
# Collects the sources that the LGPL requires beside a static binary: sources.sh NOTICES TARGET.
#
# TARGET gets the source package of the glibc that NOTICES names, and an archive of the last commit
# with all crates. apt needs the `deb-src` entries of the distribution that built the binary.
set -euo pipefail

[ $# -eq 2 ] || { echo "usage: sources.sh NOTICES TARGET" >&2 && exit 2; }
glibc=$(sed -n 's/^Component: glibc //p' "$1")
[ -n "$glibc" ] || { echo "sources.sh: $1 names no version of glibc" >&2 && exit 1; }
mkdir -p "$2"
target=$(cd "$2" && pwd)
root=$(cd "$(dirname "$0")/../.." && pwd)
name=turnstile-$(awk -F '"' '/^version = / { print $2; exit }' "$root/Cargo.toml")-source
work=$(mktemp -d)
readonly glibc target root name work
trap 'rm -rf "$work"' EXIT

(cd "$target" && apt-get source -qq --download-only "glibc=$glibc")

git -C "$root" archive --prefix "$name/" HEAD | tar -C "$work" -xf -
cd "$work/$name"
mkdir -p .cargo
# Cargo prints the settings that make a build use the copied crates.
cargo vendor --locked --respect-source-config >"$work/config.toml"
cat "$work/config.toml" >>.cargo/config.toml
tar -C "$work" --owner 0 --group 0 -czf "$target/$name.tar.gz" "$name"
