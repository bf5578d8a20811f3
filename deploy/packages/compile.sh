#!/usr/bin/env bash
# Compiles the binary of a release once: compile.sh [CARGO_FLAG ...] -- [RUSTC_FLAG ...].
#
# PROFILE=release compiles it as for installing. COMMANDS=commands leaves out the lab.
#
# On Linux it is linked statically, so it needs no C library where it runs. Only the last crate
# gets these flags: procedural macros cannot be static, and other builds can share the rest.
# LINK=dynamic leaves them out.
set -euo pipefail
cd "$(dirname "$0")/../.."

[[ " $* " == *" -- "* ]] || set -- "$@" --
if [ "$(uname -s)" = Linux ]; then
    # jemalloc aborts on a kernel with larger pages than it was built for. On arm64 they have up to
    # 2^16 bytes.
    [ "$(uname -m)" != aarch64 ] || export JEMALLOC_SYS_WITH_LG_PAGE=16
fi
if [ "$(uname -s)" = Linux ] && [ "${LINK:-static}" = static ]; then
    set -- "$@" -Ctarget-feature=+crt-static
    if [[ "$(rustc -vV)" == *-linux-gnu* ]]; then
        # GNU ld has searched the C library before it comes to this file, so it needs the names.
        set -- "$@" -Clink-arg=deploy/packages/static_glibc.c -Clink-arg=-Wl,--wrap=dlsym \
            -Clink-arg=-Wl,-u,__nss_configure_lookup,-u,dlsym,-u,getrandom
    fi
fi
exec cargo rustc --profile "${PROFILE:-dist}" --locked --features "${COMMANDS:-cli}" \
    --features kubernetes,standalone,jemalloc --bin turnstile "$@"
