#!/usr/bin/env bash
# Installs this checkout into the project of the current folder: npm-install.sh [--client-only].
#
# npm cannot install a package from a subfolder of a git repository. So this script builds the
# packages, stores them in the project's folder `vendor`, and installs them from there.
set -euo pipefail

if [ $# -gt 0 ] && [ "$*" != --client-only ]; then
    echo "usage: npm-install.sh [--client-only]" >&2
    exit 2
fi
root=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
readonly root work
trap 'rm -rf "$work"' EXIT

# A failure does not end the installation, because a client of remote nodes needs no program.
binary='' problem=''
if [ $# -eq 0 ]; then
    if ! command -v cargo >/dev/null; then
        problem="cargo is not on the PATH"
    elif "$root/deploy/packages/announce.sh" install &&
        cargo install --path "$root" --root "$work" --locked \
            --features cli,kubernetes,standalone; then
        binary="$work/bin/turnstile"
    else
        problem="cargo could not compile it"
    fi
fi
echo "Building the client, which first downloads its compiler." >&2
"$root/deploy/packages/npm-pack.sh" "$work" "$binary"

cd "$(npm prefix)"
add="npm install"
# A workspace of pnpm has its lock file in a folder above.
folder=$PWD
until [ -z "$folder" ] || [ -e "$folder/package-lock.json" ]; do
    [ ! -e "$folder/pnpm-lock.yaml" ] || add="pnpm add"
    folder=${folder%/*}
done
mkdir -p vendor
for package in "$work"/*.tgz; do
    cp "$package" vendor/
    name=$(basename "$package")
    case "$name" in
    turnstile-client-*) $add "./vendor/$name" ;;
    # Optional, so that `--omit=optional` leaves it out where nodes run elsewhere.
    *) $add --save-optional "./vendor/$name" ;;
    esac
done
if [ -n "$problem" ]; then
    echo "Installed the client without the turnstile program, because $problem." \
        "Local and embedded nodes need the program: see docs/installing.md." >&2
fi
