#!/usr/bin/env bash
# Runs cargo with the flags of the one build that the demo, the local cluster and the tests share.
#
#   .config/cargo.sh test throttle   any command of cargo
#   .config/cargo.sh binary          builds target/debug/turnstile
#   .config/cargo.sh flags           prints the flags
set -euo pipefail
cd "$(dirname "$0")/.."
export PATH=$HOME/.cargo/bin:$PATH

features=cli,standalone,local-async,tower,reqwest-middleware,openapi
# Only tests with an API server need the client of Kubernetes, which is slow to compile.
[ "${WITH_KUBERNETES:-}" != 1 ] || features+=,kubernetes
flags=(--locked --workspace --features "$features")

require() { # PROGRAM REMEDY
    command -v "$1" >/dev/null || { echo "make: $1 is not installed; $2" >&2 && exit 1; }
}

# With huge pages, the allocator of rustc has fewer page faults.
[ ! -d /sys/kernel/mm/transparent_hugepage ] || [ "$1" = test ] || export MALLOC_CONF=thp:always

[ "$1" != flags ] || { echo "${flags[*]}" && exit; }
require cargo "get it from https://rustup.rs (Rust 1.100 or later)"
require cc "install a C compiler: apt-get install gcc libc6-dev"
case $1 in
# --benches builds nothing without the feature `benchmarks`. But the flag gives the dependencies the
# features that they have in tests, so the tests compile none of them again.
binary) exec cargo build "${flags[@]}" --bin turnstile --benches "${@:2}" ;;
nextest) exec cargo nextest "$2" "${flags[@]}" "${@:3}" ;;
*) exec cargo "$1" "${flags[@]}" "${@:2}" ;;
esac
