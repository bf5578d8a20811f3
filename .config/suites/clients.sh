# shellcheck shell=bash disable=SC2034
# The clients: the session protocol, and what each language adds. `jobs` has their long tests.

SHORT_PARTS="conformance python typescript"

prepare() {
    need_examples conformance
    need_binary
    need python typescript-tests temporal
}

conformance() { # [--node BINARY] ADAPTER…
    "$PYTHON_TOOLS/python" tests/clients/conformance/run.py ${ONLY:+--only "$ONLY"} "$@"
}

part_conformance() {
    local adapters=tests/clients/conformance/adapters
    local python=("$PYTHON_TOOLS/python" "$adapters/python_client.py")
    local typescript=(node "$adapters/typescript_client.mjs" clients/typescript/dist)
    conformance --node "$BINARY" target/debug/examples/conformance
    conformance --node "$BINARY" "${python[@]}"
    conformance "${python[@]}" fake
    conformance --node "$BINARY" "${typescript[@]}"
    conformance "${typescript[@]}" fake
}

# Installations, large backlogs and the differential suites of job systems are long tests.
part_python() {
    local package="not test_package.py or generated_code or development_node"
    local temporal="not test_temporal.py or grace or priority_key_1 or default_niceness or is_deferred"
    pytest_in tests/support/python
    pytest_in clients/python --ignore=tests/test_{celery_backlog,celery_example,temporal_backlog}.py \
        -k "($package) and ($temporal)"
    pytest_in clients/python -n 2 tests/same_result/test_{adaptors,settings,sdk_recipe,fake,plain}.py
}

part_typescript() {
    local files=() file
    cd clients/typescript || return
    for file in build/test/*.test.js; do
        [[ $file =~ /(bullmq_backlog|cluster|package)\. ]] || files+=("$file")
    done
    node_tests "${files[@]}" build/test/same_result/{http_*,fake,plain}.test.js
}
