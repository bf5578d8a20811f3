# shellcheck shell=bash disable=SC2034
# Every guarantee, with Rust alone: the engine, the simulator, real clusters and the docs.

SHORT_PARTS=quick

prepare() {
    "$ROOT/.config/generate.sh" check-proto
    need_rust_tests
}

run_all_except() { # FILTER…
    local status=0
    # The simulator and its build only compute, so they take the CPU time that other tests leave.
    nice -n 7 "$CARGO" test --quiet "${OPTIMISED[@]}" --test engine -- ${ONLY:+"$ONLY"} &
    rust_tests ${ONLY:+"$ONLY"} "${@/#/--skip=}" || status=$?
    wait $! && return $status
}

part_quick() {
    run_all_except timed:: "${SLOW_TESTS[@]}" "${WAITING_TESTS[@]}"
}

# For CI.
part_with_waiting() {
    run_all_except timed:: "${SLOW_TESTS[@]}"
}

# CI builds the tests beside other suites.
part_build() {
    optimised build --test engine
}
