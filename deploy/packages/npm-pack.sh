#!/usr/bin/env bash
# Builds the npm packages in the folder TARGET: npm-pack.sh TARGET [BINARY [PLATFORM...]].
#
# One package has the client. With BINARY, a second one has that program. The client names the
# program's package for each PLATFORM as an optional dependency, so npm installs the one that fits.
set -euo pipefail

target=$(realpath "$1")
binary=${2:-}
root=$(realpath "$(dirname "$0")/../..")
client="$root/clients/typescript"
version=$(node -p 'require(process.argv[1]).version' "$client/package.json")
work=$(mktemp -d)
readonly target binary root client version work
trap 'rm -rf "$work"' EXIT

if [ -n "$binary" ]; then
    platform=$(node -p 'process.platform + "-" + process.arch')
    mkdir -p "$work/platform/bin"
    cp "$binary" "$work/platform/bin/turnstile"
    cp "$root/LICENSE" "$work/platform/"
    cat >"$work/platform/package.json" <<EOF
{
  "name": "@turnstile/$platform",
  "version": "$version",
  "description": "The turnstile program for $platform",
  "license": "MIT OR Apache-2.0",
  "os": ["${platform%-*}"],
  "cpu": ["${platform#*-}"],
  "bin": { "turnstile": "bin/turnstile" }
}
EOF
    (cd "$work/platform" && npm pack --loglevel=error --pack-destination "$target" >/dev/null)
fi

# A copy, so that the checkout stays as it is for whatever else uses it.
mkdir "$work/build"
tar -C "$client" --exclude=node_modules --exclude=./dist --exclude=./build -c . | tar -C "$work/build" -x
cd "$work/build"
if [ -d "$client/node_modules" ]; then
    ln -s "$client/node_modules" .
else
    # The compiler is a development dependency, which NODE_ENV=production would leave out.
    npm ci --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error
fi
npm run --silent build
mkdir "$work/client"
cp -r dist package.json README.md LICENSE "$work/client/"
cd "$work/client"
npm pkg delete scripts devDependencies
for name in "${@:3}"; do
    npm pkg set "optionalDependencies.@turnstile/$name=$version"
done
npm pack --loglevel=error --pack-destination "$target" >/dev/null
