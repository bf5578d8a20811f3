# shellcheck shell=bash disable=SC2034
# Odd input for the parsers of all ports and files. Run it when a parser changes.

SHORT_PARTS="parsers batches"

prepare() { :; }

# Each target runs for DURATION seconds. ONLY names some, such as "http tickets".
part_parsers() {
    local build=$ROOT/target/fuzz host target
    host=$(rustc --print host-tuple)
    # libFuzzer counts in all crates which branches an input takes.
    local counters=(level=4 inline-8bit-counters pc-table trace-compares)
    local flags="--cfg fuzzing -Ccodegen-units=1 -Cpasses=sancov-module"
    flags+=" ${counters[*]/#/-Cllvm-args=-sanitizer-coverage-}"
    cd tests/surfaces/fuzz || return
    [ -e Cargo.lock ] || cp "$ROOT/Cargo.lock" .
    RUSTFLAGS=$flags cargo build --bins --target "$host" --target-dir "$build"
    for target in ${ONLY:-$(ls corpus)}; do
        mkdir -p "$build/corpus/$target"
        "$build/$host/debug/$target" -max_total_time="${DURATION:-600}" \
            -artifact_prefix="$build/$target-" "$build/corpus/$target" "corpus/$target"
    done
}

# Merges and splits CASES bodies that are almost valid.
part_batches() {
    # The cases spend their time in these crates.
    PROPTEST_CASES=${CASES:-10000000} cargo test --quiet --locked --package turnstile-server \
        --config=profile.dev.package.{turnstile-server,serde_json,hmac-sha256}.opt-level=1 \
        --lib gateway::batch::fuzz
}
