# shellcheck shell=bash disable=SC2034
# Formatters, linters and type checkers, for `make lint`. `licences` runs only if PART names it.

SHORT_PARTS="format rust peers rustdoc small_builds python typescript scripts web_ui shell"

readonly NODE_TOOLS=clients/typescript/node_modules/.bin
readonly PRETTIER_SETTINGS=clients/typescript/.prettierrc.json
readonly ALL_FEATURES=--features=benchmarks,kubernetes,turnstile-engine/optimised

prepare() { :; }

part_format() {
    cargo fmt --all --check
    .config/generate.sh check-proto
}

part_rust() {
    if [ -n "${CLIPPY:-}" ]; then
        # shellcheck disable=SC2046
        "$CLIPPY" $("$CARGO" flags) $ALL_FEATURES --all-targets
    else
        "$CARGO" clippy $ALL_FEATURES --all-targets -- -D warnings
    fi
}

# The comparison with other limiters is a workspace of its own.
part_peers() {
    local manifest=--manifest-path=benches/peers/Cargo.toml
    [ -e benches/peers/Cargo.lock ] || cp Cargo.lock benches/peers
    cargo fmt --check $manifest
    cargo clippy $manifest --target-dir target/peers -- -D warnings
}

# With an example, the docs reuse the dependencies that clippy has checked.
part_rustdoc() {
    RUSTDOCFLAGS="-D warnings" "$CARGO" doc $ALL_FEATURES --lib --example first --no-deps \
        --document-private-items
}

# Cargo checks the dependencies again for each set of features.
part_small_builds() {
    local features
    for features in '' client client,tls local,node server commands; do
        cargo clippy --locked --no-default-features --features "$features" -- -D warnings
    done
}

part_python() {
    need python
    cd clients/python || return
    .venv/bin/ruff format --check
    .venv/bin/ruff check
    .venv/bin/mypy
}

part_typescript() {
    need typescript-tests
    npm run --prefix clients/typescript lint
}

# Git lists the files, so that those of a new folder are checked, too. The clients and the web UI
# have settings of their own.
with_scripts() { # ENDINGS COMMAND…
    local endings
    read -ra endings <<<"$1"
    git ls-files -z --cached --others --exclude-standard "${endings[@]/#/*.}" \
        ':!clients' ':!src/server/api/http/ui' ':!tests/surfaces/ui' | xargs -0 "${@:2}"
}

part_scripts() {
    local javascript="js mjs cjs ts mts cts"
    need python typescript-tests examples/connectors-worker/node_modules/installed
    with_scripts py "$PYTHON_TOOLS/ruff" format --no-cache --config tests/ruff.toml --check
    with_scripts py "$PYTHON_TOOLS/ruff" check --no-cache --config tests/ruff.toml
    with_scripts "$javascript" $NODE_TOOLS/prettier --config $PRETTIER_SETTINGS --check
    $NODE_TOOLS/tsc --noEmit -p examples/connectors-worker
    with_scripts "$javascript" $NODE_TOOLS/eslint --config clients/typescript/eslint.scripts.config.js
}

part_web_ui() {
    local tests=tests/surfaces/ui source=src/server/api/http/ui
    need web-ui
    $tests/node_modules/.bin/prettier --config $PRETTIER_SETTINGS --check \
        "$source/*.{js,css,html}" '!**/uplot.*' "$tests/**/*.js"
    $tests/node_modules/.bin/tsc -p $tests
    $tests/node_modules/.bin/eslint --config $tests/eslint.config.js $source $tests
}

part_shell() {
    local bin=$TOOLS/shell/bin
    need shell
    "$bin/shellcheck" --external-sources .config/*.sh .config/suites/*.sh
    "$bin/actionlint" -shellcheck "$bin/shellcheck" .github/workflows/*.yml
}

# The licences and advisories of all dependencies.
part_licences() {
    command -v cargo-deny >/dev/null || cargo install --locked cargo-deny
    cargo deny check
}
