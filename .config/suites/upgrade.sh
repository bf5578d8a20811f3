# shellcheck shell=bash disable=SC2034
# The stored data of all releases, and the programs, clients and nodes of the previous one.

SHORT_PARTS=stored
LONG_PARTS="stored previous"
BUDGET=6

prepare() {
    need_rust_tests
    need python typescript frameworks temporal
    if is_long; then
        need_binary
        tests/compatibility/upgrade/release.sh program \
            "$(sed -n 's/^PREVIOUS = .*"\(.*\)".*/\1/p' tests/compatibility/upgrade/releases.py)"
    fi
}

part_stored() {
    pytest_in tests/compatibility/upgrade -n 3 -k "not released_binary"
}

# The verdict of a rolling upgrade compares the times of calls, so these run one after the other.
part_previous() {
    pytest_in tests/compatibility/upgrade -k released_binary
}

round() {
    pytest_in tests/compatibility/upgrade --draw 2 test_rolling.py test_jobs.py
}
