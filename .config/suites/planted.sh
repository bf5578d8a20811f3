# shellcheck shell=bash disable=SC2034
# Plants bugs one at a time, and checks that a test finds each. Run it when those tests change.

SHORT_PARTS="engine chaos clients"

prepare() {
    need python typescript
}

# A fault is planted in the whole process, so each of these tests has a process of its own.
part_engine() {
    local test
    for test in is_found of_budgets of_guards of_stated_limits; do
        optimised test --quiet --features planted-faults --test engine -- --nocapture \
            "every_planted_fault_$test"
    done
    optimised test --quiet --features planted-faults --test engine -- --ignored --nocapture \
        wrong_quorum_rules
    cargo test --quiet --locked --package turnstile-engine --features serde,planted-faults --lib -- \
        --ignored --nocapture planted_faults_are_found
}

part_chaos() {
    TURNSTILE_BIN='' "$CARGO" test --quiet --features planted-faults --test cluster -- \
        --ignored --nocapture planted_faults_are_found
}

# ONLY is rust, python or typescript.
part_clients() {
    "$PYTHON_TOOLS/python" tests/clients/conformance/plant.py ${ONLY:+"$ONLY"}
}
