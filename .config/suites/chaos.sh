# shellcheck shell=bash disable=SC2034
# Real clusters under faults. ONLY selects faults by name, such as KillOwner.

SHORT_PARTS="waiting timed"
LONG_PARTS="slow timed faults fleets"
BUDGET=26

prepare() {
    need_rust_tests
    if is_long; then
        need_binary
        need schemathesis
        "$CARGO" build --examples
    fi
}

part_waiting() {
    rust_tests "${WAITING_TESTS[@]}" "${SLOW_TESTS[@]/#/--skip=}"
}

# The slow tests, and the modules that have larger sizes in the long form.
part_slow() {
    local larger
    larger=$(grep -rl 'short_or_long(' tests/cluster tests/surfaces |
        sed -E 's,^tests/[a-z]+/,,; s,(/mod)?\.rs$,/,; s,/,::,g')
    # shellcheck disable=SC2086
    rust_tests --skip=timed:: "${SLOW_TESTS[@]}" $larger
}

# These bound real time, so they need an idle machine.
part_timed() {
    if is_long; then
        rust_trials 1 timed::
    else
        rust_trials 1 chaos::timed:: healing::timed:: many_clients::timed::
    fi
}

part_faults() {
    TURNSTILE_TEST_SEED=$SEED TURNSTILE_TEST_NEMESIS=$ONLY TURNSTILE_TEST_RUNS=${RUNS:-1} \
        rust_trials 2 no_fault_breaks
}

part_fleets() {
    export TURNSTILE_TEST_NEMESIS=$ONLY TURNSTILE_TEST_RUNS=${RUNS:-1}
    rust_trials 1 no_ordinary_day
    rust_trials 2 every_fleet_heals no_fleet_stays_down outlives_its_founder new_pods_wait
}

round() {
    ONLY=Mixed part_faults
}
