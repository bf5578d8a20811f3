# shellcheck shell=bash disable=SC2034
# The measurements of docs/performance.md, for `make bench`. They need an idle machine.

SHORT_PARTS="peers scale utilisation margins workers sdks failover kubernetes memory jobs backlogs"

export TURNSTILE_TEST_LONG=1
# The tuned binary of a release, unless TURNSTILE_BIN names another one.
BINARY=${TURNSTILE_BIN:-$ROOT/target/dist/turnstile}

prepare() {
    [ -n "${TURNSTILE_BIN:-}" ] || need target/dist/turnstile
    need python typescript
}

# The benchmark finds the other limiters on the PATH, and names the rows that it skips without them.
# benches/peers/src/options.rs describes its variables.
part_peers() {
    local build=$ROOT/target/peers
    need peers
    npm install --silent --no-package-lock --prefix benches/peers/node
    [ -e benches/peers/Cargo.lock ] || cp Cargo.lock benches/peers
    cargo build --release --manifest-path benches/peers/Cargo.toml --target-dir "$build"
    env PATH="$build/python/bin:$build/throttlecrab/bin:$PATH:/usr/sbin" ROUNDS="${ROUNDS:-5}" \
        SECONDS="${DURATION:-3}" "$build/release/turnstile-bench-peers" "$BINARY" target/peers.svg
}

cargo_bench() { # NAME ARGUMENT…
    TURNSTILE_BIN=$BINARY "$CARGO" bench --profile dist --features benchmarks,jemalloc --bench "$@"
}

# ONLY names one load, such as keys.
part_scale() {
    cargo_bench scale -- ${ONLY:+"$ONLY"}
}

part_utilisation() {
    cargo_bench utilisation
}

# What guards cover, and what they and headroom cost.
part_margins() {
    need sdks
    optimised test --quiet --test engine -- --nocapture --test-threads 1 \
        sim::backlog:: sim::workers::slow_answers equal_guards_cost
    TURNSTILE_BIN=$BINARY node tests/platforms/sdks/js/octokit_margins.js
    "$CARGO" test --quiet --test surfaces -- --ignored --nocapture --test-threads 3 \
        node::margins:: node::delays::
    pytest_in tests/platforms/direct -m timed test_urgent_waits.py
}

# What late workers cost, and priority and order at a platform.
part_workers() {
    need_examples late_worker
    pytest_in tests/platforms/direct -m timed test_{late_workers,order}.py
}

# How much of the vendors' real limits their SDKs use through the gateway.
part_sdks() {
    need sdks
    pytest_in tests/platforms/sdks
}

# Kills owners RUNS times. Then enforces the bounds on time that the tests of clusters only print.
part_failover() {
    TURNSTILE_TEST_RUNS=${RUNS:-10} rust_trials 1 kills::owners
    TURNSTILE_TEST_TIMED=1 TURNSTILE_TEST_LONG='' "$CARGO" test --test cluster --test surfaces -- \
        --test-threads 1 ${ONLY:+"$ONLY"}
}

# The times without a grant in deploys and faults, against their targets.
part_kubernetes() {
    need kubernetes
    PATH=$TOOLS/kubernetes/bin:$PATH TURNSTILE_TEST_TIMED=1 \
        pytest_in tests/deployment/kubernetes
}

# What fits into nodes of each size. Needs root, for cgroups.
part_memory() {
    pytest_in tests/platforms/direct -m long -o faulthandler_timeout=1800 test_memory.py
}

# The order of 2,000 deferred jobs, and the waits of other work behind them.
part_jobs() {
    need temporal typescript-tests
    pytest_in tests/clients/jobs -m timed
    pytest_in clients/python tests/test_{celery,temporal}_backlog.py
    cd clients/typescript || return
    node_tests build/test/bullmq_backlog.test.js
}

# benches/backlogs/README.md describes the variables.
part_backlogs() {
    need temporal
    TURNSTILE_BIN=$BINARY PYTHONPATH=tests/support/python:clients/python \
        "$PYTHON_TOOLS/python" benches/backlogs/main.py ${ONLY:+--only "$ONLY"} \
        ${MODES:+--modes "$MODES"} ${JOBS:+--jobs "$JOBS"} ${SLOTS:+--slots "$SLOTS"} \
        ${POOL:+--pool "$POOL"} ${RETURN_QUEUE:+--return-queue "$RETURN_QUEUE"}
}
