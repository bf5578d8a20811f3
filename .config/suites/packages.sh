# shellcheck shell=bash disable=SC2034
# What users install, in their frameworks, bundlers and browser.

SHORT_PARTS="installs frameworks web_ui"
LONG_PARTS="installs frameworks web_ui versions minimal_client doc_comments"
BUDGET=26

prepare() {
    need_binary
    need python typescript-tests frameworks web-ui
    if is_long; then
        need temporal minimal-client
    fi
}

part_installs() {
    if is_long; then
        pytest_in tests/deployment/packages -n 2 --dist loadfile
    else
        NPM_CLIENT_IS_BUILT=1 PLACEHOLDER_NOTICES=1 pytest_in tests/deployment/packages \
            test_{lock_files,other_systems,registry_names}.py \
            test_notices.py::test_each_package_with_the_binary_has_the_notices \
            "test_without_unix.py::test_python[win32]" test_without_unix.py::test_javascript \
            test_bundles.py::test_a_bundle_needs_no_installed_package \
            test_bundles.py::test_require_and_import_load_one_copy_of_each_entry
    fi
}

part_frameworks() {
    pytest_in tests/clients/frameworks -n 4
}

part_web_ui() {
    if is_long; then
        node_tests tests/surfaces/ui/*.test.js
    else
        node_tests tests/surfaces/ui/{demo,files}.test.js
    fi
}

# The differential suite, on the oldest and the newest version of each framework.
part_versions() {
    TURNSTILE_BIN=$BINARY TURNSTILE_TEST_LONG='' tests/clients/same_result/versions.sh oldest newest
}

# The example has an environment without our client, and generates its messages as a user would.
part_minimal_client() {
    local folder=$ROOT/target/minimal-client
    local adapter=tests/clients/conformance/adapters/minimal_client.py
    local path=$folder/generated:$ROOT/examples/minimal-client
    local python=(env PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$path" "$folder/bin/python")
    mkdir -p "$folder/generated"
    "${python[@]}" -m grpc_tools.protoc -I proto --{python,pyi}_out="$folder/generated" \
        turnstile/v1/throttle.proto
    MYPYPATH=$path "$PYTHON_TOOLS/mypy" --strict --allow-any-generics --cache-dir "$folder/mypy" \
        --python-executable "$folder/bin/python" examples/minimal-client $adapter
    "$PYTHON_TOOLS/python" tests/clients/conformance/run.py "${python[@]}" $adapter
    TURNSTILE_BIN=$BINARY "${python[@]}" -m pytest -q tests/clients/minimal_client
}

part_doc_comments() {
    "$CARGO" test --quiet --doc --no-fail-fast
}

round() {
    pytest_in tests/clients/frameworks -n 2 --draw 10
}
