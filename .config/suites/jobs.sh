# shellcheck shell=bash disable=SC2034
# The job integrations beside plain `throttle`. The long form adds the long tests of the clients.

SHORT_PARTS=programs
LONG_PARTS="programs settings backlogs example python typescript"
BUDGET=16

prepare() {
    need_binary
    need python typescript-tests temporal
    if is_long; then need rabbitmq connectors-worker; fi
}

part_programs() {
    if is_long; then
        pytest_in tests/clients/jobs -n 4 --ignore test_generated.py
    else
        pytest_in tests/clients/jobs -n 4
    fi
}

# All settings take an hour, so each seed draws a few. DRAW=1000 runs them all.
part_settings() {
    pytest_in tests/clients/jobs -n 4 --draw "${DRAW:-4}" test_generated.py
}

part_backlogs() {
    SLOWER=1 pytest_in benches/backlogs -n 4
}

part_example() {
    TURNSTILE_BIN=$BINARY node examples/connectors-worker/build/scenario/main.js short
}

part_python() {
    pytest_in clients/python
    pytest_in clients/python -n 2 tests/same_result
}

part_typescript() {
    cd clients/typescript || return
    node_tests build/test/*.test.js build/test/same_result/*.test.js
}

round() {
    part_settings
}
