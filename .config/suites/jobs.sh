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
        pytest_in tests/clients/jobs -n 6 --ignore test_generated.py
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

# The large sizes of the clients' backlogs belong to `make bench`.
part_python() {
    local backlogs=(tests/test_{celery,temporal}_backlog.py)
    pytest_in clients/python "${backlogs[@]/#/--ignore=}"
    TURNSTILE_TEST_LONG='' pytest_in clients/python "${backlogs[@]}"
    pytest_in clients/python -n 2 tests/same_result
}

part_typescript() {
    local backlog=build/test/bullmq_backlog.test.js files=() file
    cd clients/typescript || return
    for file in build/test/{,same_result/}*.test.js; do
        [ "$file" = $backlog ] || files+=("$file")
    done
    node_tests "${files[@]}"
    TURNSTILE_TEST_LONG='' node_tests $backlog
}

round() {
    part_settings
}
