#!/usr/bin/env bash
# Builds all packages of a release for this platform: build.sh BINARY NOTICES TARGET.
#
# `make dist` calls this script. NOTICES is the file that notices.py has written for BINARY.
# TARGET gets an archive, a wheel, two npm packages and SHA256SUMS, and on Debian also its package.
set -euo pipefail

[ $# -eq 3 ] || { echo "usage: build.sh BINARY NOTICES TARGET" >&2 && exit 2; }
binary=$(cd "$(dirname "$1")" && pwd)/$(basename "$1")
notices=$2
mkdir -p "$3"
target=$(cd "$3" && pwd)
root=$(cd "$(dirname "$0")/../.." && pwd)
version=$("$binary" --version | cut -d ' ' -f 2)
system=$(uname -s | tr '[:upper:]' '[:lower:]')
readonly binary notices target root version system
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
name="turnstile-$version-$system-$(uname -m)"
files="$work/$name"
readonly name files
add() { # MODE SOURCE PATH
    mkdir -p "$(dirname "$files/$3")"
    install -m "$1" "$2" "$files/$3"
}
add 755 "$binary" bin/turnstile
mkdir -p "$files/share/man/man1"
"$binary" man-pages "$files/share/man/man1"
complete() {
    mkdir -p "$(dirname "$files/share/$2")"
    "$binary" completions "$1" >"$files/share/$2"
}
complete bash bash-completion/completions/turnstile
complete zsh zsh/vendor-completions/_turnstile
complete fish fish/vendor_completions.d/turnstile.fish
add 644 "$root/LICENSE" share/doc/turnstile/copyright
add 644 "$notices" share/doc/turnstile/THIRD-PARTY-NOTICES.txt
add 644 "$root/deploy/turnstile.toml" share/doc/turnstile/turnstile.toml
if [ "$system" = linux ]; then
    add 644 "$root/deploy/packages/turnstile.service" lib/systemd/system/turnstile.service
fi
case $(tar --version) in
*GNU*) owner=(--owner 0 --group 0) ;;
*) owner=(--uid 0 --gid 0) ;;
esac
# Without the variable, the tar of macOS adds a file with the attributes of each file.
COPYFILE_DISABLE=1 tar -C "$work" "${owner[@]}" -czf "$target/$name.tar.gz" "$name"

if [ "$system" = linux ] && command -v dpkg-deb >/dev/null; then
    mkdir -p "$work/deb/DEBIAN"
    cp -R "$files" "$work/deb/usr"
    architecture=$(dpkg --print-architecture)
    cat >"$work/deb/DEBIAN/control" <<EOF
Package: turnstile
Version: $version
Architecture: $architecture
Maintainer: The Turnstile authors
Section: net
Priority: optional
Description: Shares the rate limits of APIs between workers
 Strict priority, arrival order and exact rolling windows, without a server.
EOF
    # The program of a release is static, and needs no other package.
    if [[ $(ldd "$binary" 2>&1) == *libc.so* ]]; then
        echo "Depends: libc6, libgcc-s1" >>"$work/deb/DEBIAN/control"
    fi
    dpkg-deb --build --root-owner-group "$work/deb" \
        "$target/turnstile_${version}_$architecture.deb" >/dev/null
fi

# The wheel is built from a copy, because a licence file must be inside the project.
mkdir "$work/python"
cp -R "$root/clients/python"/{src,README.md,LICENSE,hatch_build.py} "$work/python/"
cp "$notices" "$work/python/THIRD-PARTY-NOTICES.txt"
sed 's/^license-files = \[/&"THIRD-PARTY-NOTICES.txt", /' "$root/clients/python/pyproject.toml" \
    >"$work/python/pyproject.toml"
python3 -m venv "$work/venv"
"$work/venv/bin/pip" install -q --disable-pip-version-check build 'hatchling>=1.27'
TURNSTILE_WHEEL_BINARY="$binary" "$work/venv/bin/python" -m build --no-isolation --wheel \
    --outdir "$target" "$work/python" >/dev/null

"$root/deploy/packages/npm-pack.sh" "$target" "$binary" "$notices"

cd "$target"
rm -f SHA256SUMS
if command -v sha256sum >/dev/null; then sha256sum -- *; else shasum -a 256 -- *; fi >"$work/sums"
mv "$work/sums" SHA256SUMS
