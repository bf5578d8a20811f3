# shellcheck shell=bash disable=SC2034
# Emulators of real platforms, which must accept every call of our clients and of their own SDKs.

SHORT_PARTS="direct sdks"
LONG_PARTS="direct sdks workers memory"
BUDGET=13

prepare() {
    need_examples late_worker
    if is_long; then need target/release/turnstile-dynamic; fi
    need_binary
    need python typescript sdks
}

part_direct() {
    if is_long; then
        pytest_in tests/platforms/direct -n 4 --dist loadfile --ignore test_memory.py
    else
        pytest_in tests/platforms/direct test_{statements,budgets,reported_budgets,memory}.py
    fi
}

# With the vendors' real windows, these take half an hour, and belong to `make bench`.
part_sdks() {
    if is_long; then
        TURNSTILE_TEST_LONG='' pytest_in tests/platforms/sdks -n 2 --dist loadfile
    else
        pytest_in tests/platforms/sdks -n 2 --dist loadfile \
            test_{openai,javascript,cookies,secrets}.py \
            test_presets.py::test_one_call_meets_a_block_of_the_platform \
            test_presets.py::test_every_preset_has_an_emulator_and_a_workload
    fi
}

# These bound real time, so they need an idle machine. `make bench` has their large sizes.
part_workers() {
    TURNSTILE_TEST_LONG='' pytest_in tests/platforms/direct -m timed test_{late_workers,order}.py
}

# Needs root, for cgroups. `make bench` has the larger nodes.
part_memory() {
    pytest_in tests/platforms/direct -m long -k 128 -o faulthandler_timeout=1800 test_memory.py
}

round() {
    TURNSTILE_TEST_LONG='' pytest_in tests/platforms/sdks --draw 2 \
        test_{backlog,following,scopes}.py
}
