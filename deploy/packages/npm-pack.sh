#!/usr/bin/env bash
# Builds the npm packages in the folder TARGET: npm-pack.sh TARGET [BINARY [NOTICES]].
#
# One package has the client. With BINARY, a second one has that binary. A release adds its
# third-party notices. An install from git has none, because the user compiles the binary.
#
# A lock file must serve all systems. So the client does not name the packages of the program, which
# no registry has. And they have no fields `os` and `cpu`, with which other systems refuse them.
set -euo pipefail

target=$(cd "$1" && pwd)
binary=${2:-}
notices=${3:-}
root=$(cd "$(dirname "$0")/../.." && pwd)
client="$root/clients/typescript"
version=$(node -p 'require(process.argv[1]).version' "$client/package.json")
work=$(mktemp -d)
readonly target binary notices root client version work
trap 'rm -rf "$work"' EXIT

if [ -n "$binary" ]; then
    platform=$(node -p 'process.platform + "-" + process.arch')
    mkdir -p "$work/platform/bin"
    cp "$binary" "$work/platform/bin/turnstile"
    cp "$root/deploy/packages/npm-launcher.sh" "$work/platform/launcher.sh"
    cp "$root/LICENSE" "$work/platform/"
    [ -z "$notices" ] || cp "$notices" "$work/platform/THIRD-PARTY-NOTICES.txt"
    cat >"$work/platform/package.json" <<EOF
{
  "name": "@turnstile/$platform",
  "version": "$version",
  "description": "The turnstile program for $platform",
  "license": "MIT OR Apache-2.0",
  "engines": { "node": ">=26" },
  "bin": { "turnstile": "launcher.sh" }
}
EOF
    (cd "$work/platform" && npm pack --loglevel=error --pack-destination "$target" >/dev/null)
fi

# The smoke test of the packages takes the build that make has kept current.
if [ -n "${NPM_CLIENT_IS_BUILT:-}" ]; then
    cd "$client"
else
    # A copy, so that the checkout stays as it is for whatever else uses it.
    mkdir "$work/build"
    cp -R "$client"/{src,package.json,package-lock.json,tsconfig*.json} "$work/build/"
    cd "$work/build"
    if [ -d "$client/node_modules" ]; then
        ln -s "$client/node_modules" .
    else
        # The compiler is a development dependency, which NODE_ENV=production would leave out.
        npm ci --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error
    fi
    npm run --silent build
fi
mkdir "$work/client"
cp -R dist package.json "$client"/{README.md,LICENSE} "$work/client/"
cd "$work/client"
npm pkg delete scripts devDependencies
npm pack --loglevel=error --pack-destination "$target" >/dev/null
