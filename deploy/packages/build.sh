#!/usr/bin/env bash
# Builds all packages of a release for this platform: build.sh BINARY TARGET. `make dist` calls it.
#
# TARGET gets an archive, a Debian package, a Python wheel, two npm packages, and SHA256SUMS.
set -euo pipefail

binary=$(realpath "$1")
mkdir -p "$2"
target=$(realpath "$2")
root=$(realpath "$(dirname "$0")/../..")
version=$("$binary" --version | cut -d ' ' -f 2)
machine=$(uname -m)
readonly binary target root version machine
for file in clients/python/pyproject.toml clients/typescript/package.json; do
    grep -Eq "^ *\"?version\"? ?[=:] \"$version\"" "$root/$file" || {
        echo "build.sh: the version in $file is not $version, which is that of the program" >&2
        exit 1
    }
done
work=$(mktemp -d)
readonly work
trap 'rm -rf "$work"' EXIT

# The files of the archive and of the Debian package, as they are installed.
files="$work/turnstile-$version-linux-$machine"
readonly files
install -D "$binary" "$files/bin/turnstile"
mkdir -p "$files/share/man/man1"
"$binary" man-pages "$files/share/man/man1"
complete() {
    mkdir -p "$(dirname "$files/share/$2")"
    "$binary" completions "$1" >"$files/share/$2"
}
complete bash bash-completion/completions/turnstile
complete zsh zsh/vendor-completions/_turnstile
complete fish fish/vendor_completions.d/turnstile.fish
install -Dm 644 "$root/LICENSE" "$files/share/doc/turnstile/copyright"
install -Dm 644 "$root/deploy/turnstile.toml" "$files/share/doc/turnstile/turnstile.toml"
install -Dm 644 "$root/deploy/packages/turnstile.service" "$files/lib/systemd/system/turnstile.service"
tar -C "$work" --owner 0 --group 0 -czf "$target/$(basename "$files").tar.gz" "$(basename "$files")"

if command -v dpkg-deb >/dev/null; then
    mkdir -p "$work/deb/DEBIAN"
    cp -r "$files" "$work/deb/usr"
    architecture=$(dpkg --print-architecture)
    cat >"$work/deb/DEBIAN/control" <<EOF
Package: turnstile
Version: $version
Architecture: $architecture
Maintainer: The Turnstile authors
Depends: libc6, libgcc-s1
Section: net
Priority: optional
Description: Shares the rate limits of APIs between workers
 Strict priority, arrival order and exact rolling windows, without a server.
EOF
    dpkg-deb --build --root-owner-group "$work/deb" "$target/turnstile_${version}_$architecture.deb" >/dev/null
fi

python3 -m venv "$work/venv"
"$work/venv/bin/pip" install -q --disable-pip-version-check build 'hatchling>=1.27'
TURNSTILE_WHEEL_BINARY="$binary" "$work/venv/bin/python" -m build --no-isolation --wheel \
    --outdir "$target" "$root/clients/python" >/dev/null

"$root/deploy/packages/npm-pack.sh" "$target" "$binary" linux-x64 linux-arm64

cd "$target"
find . -maxdepth 1 -type f ! -name SHA256SUMS -printf '%f\n' | sort | xargs sha256sum >"$work/sums"
mv "$work/sums" SHA256SUMS
