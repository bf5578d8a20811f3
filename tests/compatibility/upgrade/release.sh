#!/usr/bin/env bash
# Takes a release out of git history, and prints the path of its source or of its program.
# The source is kept in target/releases and the program in the cache, so only the first call takes time.
#
#   tests/compatibility/upgrade/release.sh source af25bc0
#   tests/compatibility/upgrade/release.sh program af25bc0
set -euo pipefail
cd "$(dirname "$0")/../../.."
export PATH="$HOME/.cargo/bin:$PATH"

[[ $# = 2 && $1 =~ ^(source|program)$ ]] || { echo "usage: $0 source|program COMMIT" >&2; exit 2; }
wanted=$1 commit=$2
home=$PWD/target/releases/$commit
mkdir -p "$home"

# A second caller waits for the result of the first one. macOS has no `flock`.
exec 9>"$home/$wanted.lock"
python3 -c 'import fcntl; fcntl.flock(9, fcntl.LOCK_EX)'

if [ "$wanted" = source ] && [ ! -d "$home/source" ]; then
    git cat-file -e "$commit^{commit}" 2>/dev/null || {
        echo "release $commit is not in this clone's history: run \`git fetch --unshallow\`" >&2
        exit 1
    }
    rm -rf "$home/unpacking" && mkdir "$home/unpacking"
    git archive "$commit" | tar -x -f - -C "$home/unpacking"
    mv "$home/unpacking" "$home/source"
fi

if [ "$wanted" = source ]; then
    echo "$home/source"
    exit
fi

cached=$(.config/cache_folder.sh)/releases/$commit-$(rustc -vV | git hash-object --stdin | cut -c -12)
if [ ! -x "$cached/turnstile" ]; then
    source=$(tests/compatibility/upgrade/release.sh source "$commit")
    echo "Compiling release $commit. This takes a few minutes, once." >&2
    # With today's profile and the features of today's tests, the dependencies are already compiled.
    # An example and the whole workspace add the features that they have in tests. The release's
    # own crates get neither optimisation nor debug assertions, which is their quickest build.
    rm -rf "$home/build" && mkdir "$home/build" && cp -R "$source" "$home/build/source"
    manifest=$home/build/source/Cargo.toml
    awk '/^\[/ { kept = !/^\[profile/ } kept' "$source/Cargo.toml" >"$manifest"
    awk '/^\[/ { kept = /^\[profile.dev/ } kept && !/^turnstile/' Cargo.toml >>"$manifest"
    for crate in $(sed -n 's/^name = "\(turnstile.*\)"/\1/p' "$source/Cargo.lock"); do
        printf '[profile.dev.package.%s]\ndebug-assertions = false\n' "$crate" >>"$manifest"
    done
    # All suites share the cached program, and those with an API server need its client.
    features=$(WITH_KUBERNETES=1 .config/cargo.sh flags | sed 's/.*--features //' |
        tr , '\n' | grep -xFf <(sed -n 's/ = \[.*//p' "$manifest") | paste -sd , -)
    mkdir -p "${CARGO_TARGET_DIR:-target}"
    CARGO_BUILD_BUILD_DIR=$(cd "${CARGO_TARGET_DIR:-target}" && pwd -P) CARGO_INCREMENTAL=0 \
        cargo build --quiet --locked --manifest-path "$manifest" --target-dir "$home/build" \
        --workspace --features "$features" --bin turnstile --example quickstart
    # The cache may be on another file system, where a move is not atomic.
    mkdir -p "$cached" && mv "$home/build/debug/turnstile" "$cached/partial.$$"
    mv "$cached/partial.$$" "$cached/turnstile"
    rm -rf "$home/build"
fi

echo "$cached/turnstile"
