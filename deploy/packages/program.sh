#!/usr/bin/env bash
# Builds the program of a release, target/dist/turnstile. `make dist` calls it.
#
# Compiles twice. The first program records which functions a cluster runs. The second program is
# optimised for them: it takes a quarter less processor time for a grant. They are also stored next
# to each other, so an idle node needs a fifth less memory.
#
# This needs `rustup component add llvm-tools`, or an equal version of llvm-profdata in
# LLVM_PROFDATA. Without it, the program is compiled once.
set -euo pipefail
cd "$(dirname "$0")/../.."

host=$(rustc -vV | sed -n 's/^host: //p')
profdata=${LLVM_PROFDATA:-$(rustc --print sysroot)/lib/rustlib/$host/bin/llvm-profdata}
work=target/profile
readonly host profdata work

deploy/packages/announce.sh dist

# With --target, RUSTFLAGS do not apply to build scripts.
build() { # NAME RUSTFLAGS [LINK_FLAG ...]
    RUSTFLAGS="${RUSTFLAGS:-} $2" deploy/packages/compile.sh --target "$host" \
        --target-dir "$work/$1" -- "${@:3}"
    program=$work/$1/$host/dist/turnstile
}

# Runs a command while three nodes serve. They write their profiles to $work/NAME-*.profraw.
with_cluster() { # NAME COMMAND
    local LLVM_PROFILE_FILE="$PWD/$work/$1-%p.profraw"
    export LLVM_PROFILE_FILE
    deploy/cluster.sh start 3 >&2
    trap 'deploy/cluster.sh stop >&2' EXIT
    "$2"
    trap - EXIT
    deploy/cluster.sh stop >&2
    "$profdata" merge -o "$work/$1.profdata" "$work/$1"-*.profraw
}

is_running() { # PID
    # A container's first process may never reap it, and `kill` also finds a zombie.
    kill -0 "$1" 2>/dev/null && ! grep -qs '^State:.Z' "/proc/$1/status"
}

# Also starts the node that `turnstile local` shares between programs. It ends when it is unused.
idle() {
    local home node
    home=$(mktemp -d)
    node=$(HOME=$home XDG_RUNTIME_DIR=$home TMPDIR=$home "$program" local --idle-timeout=3s)
    # It writes its profile when it ends.
    node=${node##*\"pid\":}
    while is_running "${node%\}}"; do sleep 0.2; done
    rm -r "$home"
}

load() {
    local nodes
    nodes=$(awk '{ print "127.0.0.1:" $2 }' "$CLUSTER_DIRECTORY/nodes" | paste -sd , -)
    deploy/packages/training.sh "$program" "$nodes" >&2
}

# Prints `NAME RAN FUNCTION` for each function in a profile. RAN is 1 if it ran.
functions() { # NAME
    "$profdata" show --all-functions --counts "$work/$1.profdata" | awk -v profile="$1" '
        /^  [^ ].*:$/ { name = substr($0, 3, length($0) - 3); sub(/^.*;/, "", name) }
        /^    Block counts: / { print profile, /[1-9]/, name }'
}

# Prints the functions of the program that run: first those of an idle node, then those without a
# profile, such as the standard library, then the others.
order() {
    { functions idle && functions load && nm "$program"; } | awk '
        $1 == "idle" && $2 { idle[$3] }
        $1 == "load" { load[$3] = $2 }
        $2 ~ /^[tT]$/ {
            name = $3
            sub(/\.llvm\.[0-9]+$/, "", name)
            rank = name in idle ? 1 : !(name in load) ? 2 : load[name] ? 3 : 4
            if (rank < 4) print rank, $3
        }' | sort -s -n -k 1,1 | cut -d ' ' -f 2
}

if [ -x "$profdata" ]; then
    mkdir -p "$work"
    # Cargo does not notice a new profile.
    rm -rf "$work"/{*.profraw,optimised}
    build recording -Cprofile-generate
    export CLUSTER_PROGRAM=$program CLUSTER_DIRECTORY="$PWD/$work/cluster"
    with_cluster idle idle
    with_cluster load load
    flags="-Cprofile-use=$PWD/$work/load.profdata"
    # Only here, Rust uses a linker by default that can order functions.
    if [ "$host" = x86_64-unknown-linux-gnu ]; then
        build optimised "$flags" -Cstrip=none
        order >"$work/order"
        build optimised "$flags" -Clink-arg=-Wl,--no-warn-symbol-ordering \
            "-Clink-arg=-Wl,--symbol-ordering-file=$PWD/$work/order"
    else
        build optimised "$flags"
    fi
else
    echo "program.sh: $profdata is missing, so the program is not optimised for what it does." \
        "To change this, run: rustup component add llvm-tools && rm target/dist/turnstile" >&2
    build plain ""
fi
mkdir -p target/dist
install "$program" target/dist/turnstile
