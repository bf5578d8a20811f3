# shellcheck shell=bash disable=SC2034
# The engine in virtual time: its unit tests, the simulator, the oracles and the specification.

SHORT_PARTS="units simulator"
LONG_PARTS="units instructions simulator"
BUDGET=7

# With several codegen units, renaming a module changes what is inlined, and the counts of
# instructions by a sixth.
readonly INSTRUCTIONS=(
    --config profile.dev.package.turnstile-engine.codegen-units=1 --test instructions
)

prepare() {
    "$CARGO" build --lib --tests
    optimised build --test engine
    if is_long; then optimised build "${INSTRUCTIONS[@]}"; fi
}

part_units() {
    "$CARGO" test --quiet --lib -- ${ONLY:+"$ONLY"}
}

part_simulator() {
    TURNSTILE_TEST_SIZE=${SIZE:-} optimised test --quiet --test engine -- ${ONLY:+"$ONLY" --nocapture}
}

part_instructions() {
    optimised test --quiet "${INSTRUCTIONS[@]}"
}

round() {
    optimised test --quiet --test engine -- no_seed_breaks no_ordinary_day sim::crashes limits::
}
