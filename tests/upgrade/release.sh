#!/usr/bin/env bash
# Takes a former release out of git history, and prints the path of its source or of its program.
# Both are kept in target/releases, so only the first call takes time.
#
#   tests/upgrade/release.sh source 758cafa
#   tests/upgrade/release.sh program 758cafa
set -euo pipefail
cd "$(dirname "$0")/../.."
export PATH="$HOME/.cargo/bin:$PATH"

[[ $# = 2 && $1 =~ ^(source|program)$ ]] || { echo "usage: $0 source|program COMMIT" >&2; exit 2; }
wanted=$1 commit=$2
home=$PWD/target/releases/$commit
mkdir -p "$home"

# A second caller waits for the result of the first one.
exec 9>"$home/$wanted.lock"
flock 9

if [ "$wanted" = source ] && [ ! -d "$home/source" ]; then
    git cat-file -e "$commit^{commit}" 2>/dev/null || {
        echo "release $commit is not in this clone's history: run \`git fetch --unshallow\`" >&2
        exit 1
    }
    rm -rf "$home/unpacking" && mkdir "$home/unpacking"
    git archive "$commit" | tar -x -C "$home/unpacking"
    mv "$home/unpacking" "$home/source"
fi

if [ "$wanted" = program ] && [ ! -x "$home/turnstile" ]; then
    source=$(tests/upgrade/release.sh source "$commit")
    echo "Compiling release $commit. This takes a few minutes, once." >&2
    # The oldest release has no profile for the demo.
    profile=()
    grep -q '^\[profile.demo\]' "$source/Cargo.toml" || profile=(
        --config 'profile.demo.inherits="dev"' --config profile.demo.opt-level=0
        --config 'profile.demo.package."*".opt-level=0' --config profile.demo.debug=false
    )
    cargo build --quiet --locked --manifest-path "$source/Cargo.toml" --target-dir "$home/build" \
        "${profile[@]}" --profile demo --features cli --bin turnstile
    mv "$home/build/demo/turnstile" "$home/turnstile"
    rm -rf "$home/build"
fi

[ "$wanted" = source ] && echo "$home/source" || echo "$home/turnstile"
