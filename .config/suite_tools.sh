# shellcheck shell=bash disable=SC2034
# The variables and functions that the suites share. run_suites.sh reads this file.

readonly LONG_SUITES="engine model chaos kubernetes platform jobs upgrade packages"
readonly ROOT=$PWD
readonly TOOLS=$ROOT/target/tools
readonly PYTHON_TOOLS=$ROOT/clients/python/.venv/bin
readonly CARGO=$ROOT/.config/cargo.sh
LONG=${LONG:-}
ONLY=${ONLY:-}

export PATH=$HOME/.cargo/bin:$PATH:$ROOT/target/programs/usr/sbin:$ROOT/target/programs/usr/bin
export TEMPORAL_CLI=${TEMPORAL_CLI:-$TOOLS/temporal/bin/temporal}
export RABBITMQ_BIN=$TOOLS/rabbitmq/bin
# How often a trial with a measured time is repeated.
[ -z "${RUNS:-}" ] || export TURNSTILE_TEST_RUNS=$RUNS
# The long suites run many nodes at a time, so they share an optimised binary.
readonly OPTIMISED_BINARY=$ROOT/target/release/turnstile
[ "$LONG" != 1 ] || export TURNSTILE_BIN=${TURNSTILE_BIN:-$OPTIMISED_BINARY}
[[ ${TURNSTILE_BIN:-/} = /* ]] || TURNSTILE_BIN=$ROOT/$TURNSTILE_BIN
BINARY=${TURNSTILE_BIN:-$ROOT/target/debug/turnstile}

is_long() {
    [ "$LONG" = 1 ]
}

# Installs or builds targets of tools.mk.
need() { # TARGET…
    make --silent --file "$ROOT/.config/tools.mk" --directory "$ROOT" "$@"
}

# CI sets IS_BUILT while its compiler holds the lock of the build folder.
need_examples() { # EXAMPLE…
    [ -n "${IS_BUILT:-}" ] || "$CARGO" binary "${@/#/--example=}"
}

need_binary() {
    if [ -z "${TURNSTILE_BIN:-}" ]; then
        [ -n "${IS_BUILT:-}" ] || "$CARGO" binary
    elif [ "$BINARY" = "$OPTIMISED_BINARY" ]; then
        need target/release/turnstile
    elif [ ! -x "$BINARY" ]; then
        echo "make: TURNSTILE_BIN is $BINARY, which is not a program" >&2
        return 1
    fi
}

# nextest runs the tests of all programs side by side. It is not required.
has_nextest() {
    cargo nextest --version >/dev/null 2>&1
}

# With this list, nextest does not wait for a compiler that holds the lock of the build folder.
readonly TEST_PROGRAMS=$ROOT/target/test_programs.json

# Each example links a whole node, so only those that short tests run are built.
need_rust_tests() {
    "$CARGO" build --tests --example={client,connectors_worker,embedded,first}
    if has_nextest; then
        "$CARGO" nextest list --tests --cargo-quiet --list-type binaries-only \
            --message-format json >"$TEST_PROGRAMS"
    fi
}

# The simulator, the model checker and the count of instructions need an optimised engine.
readonly OPTIMISED=(--features turnstile-engine/optimised --config .config/optimised_engine.toml)

optimised() { # COMMAND ARGUMENT…
    "$CARGO" "$1" "${OPTIMISED[@]}" "${@:2}"
}

# Most tests wait, so they need the same number of threads on any machine.
rust_tests() { # FILTER… --skip=FILTER…
    # nextest takes a flag's value only as a word of its own.
    # shellcheck disable=SC2068
    set -- ${@/#--skip=/--skip }
    if has_nextest; then
        cargo nextest run --binaries-metadata "$TEST_PROGRAMS" --no-tests=pass -- "$@"
    else
        "$CARGO" test --tests --no-fail-fast -- --test-threads 4 "$@"
    fi
}

# Runs so many tests of nodes at a time, also the ignored ones, and prints their measurements.
rust_trials() { # THREADS FILTER…
    "$CARGO" test --quiet --test cluster --test surfaces --no-fail-fast -- \
        --include-ignored --nocapture --test-threads "$@"
}

pytest_in() { # FOLDER ARGUMENT…
    local status=0
    (
        cd "$1" || exit
        TURNSTILE_BIN=$BINARY TURNSTILE_TEST_SEED=$SEED \
            "$PYTHON_TOOLS/pytest" --quiet "${@:2}" ${ONLY:+-k "$ONLY"}
    ) || status=$?
    # ONLY may select no test in one of several folders.
    [ $status = 0 ] || { [ $status = 5 ] && [ -n "$ONLY" ]; }
}

node_tests() { # FILE…
    local files=() file
    for file; do [[ $file != *"$ONLY"* ]] || files+=("$file"); done
    [ ${#files[@]} != 0 ] || return 0
    TURNSTILE_BIN=$BINARY node --disable-warning=TurnstileWarning \
        "$ROOT/clients/typescript/build/test/support/run.js" "${files[@]}"
}

# The Rust tests that `make test` leaves out, by a part of their paths.
# docs/internals/testing.md says when a test belongs here.

# These wait for long, but check faults that users have met. CI and `chaos` have them.
readonly WAITING_TESTS=(
    fleet::days::
    fleet::doctor::
    fleet::operator::an_outage
    fleet::replacement::a_cluster_that_ends
    fleet::slow_pods::
    fleet::split_brain::a_cluster_that_may_have_been_replaced
    grpc::client_log::many_long_waits
    slow_disks::
)

# The long suite `chaos` has these.
readonly SLOW_TESTS=(
    bad_sessions::a_stalled_session
    check::tests::servers::a_correct_server
    cli::admin::limits_are_listed_beyond_the_first_page
    cli::export::a_bad_import
    consensus::tests::a_shutdown_while_a_snapshot
    demo::clients_with_shares
    demo::the_demo_heals
    fleet::faults::
    fleet::healing::a_fleet_of_workers_in_rust
    fleet::healing::a_survivor_continues
    format_3::tests::a_converted_entry_gives
    gateway::operators::what_a_call_has_answered
    grpc::rust_backlog::a_long_list_waits
    http::openapi::the_server_conforms
    node::headroom::
    node::memory::idle_connections
    node::snapshots::
    node_status::tests::a_ring_with_the_most_shards
    observers::killing_an_observer_of_a_large
    operations::many_clients::health_checks_with_tls
    pages::every_example_runs
    rolling_deploy::
    snapshots::a_returning_node_restores
)
