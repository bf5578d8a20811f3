#!/usr/bin/env bash
# Writes the files that are derived from the code, or checks the protobuf code:
# generate.sh [check-proto]. Unit tests check the other files.
set -euo pipefail
cd "$(dirname "$0")/.."
export PATH=$HOME/.cargo/bin:$PATH LC_ALL=C

# The generator takes a minute to compile. It is not needed while its inputs and outputs are those of
# its last run.
readonly SUMS=proto/generator/last_run.sha256

sum_proto() {
    $(command -v sha256sum || echo shasum -a 256) proto/turnstile/v1/*.proto \
        proto/generator/{Cargo.*,src/*} src/core/wire/v1/{descriptors.bin,generated.rs}
}

generate_proto() {
    cargo run --quiet --locked --manifest-path proto/generator/Cargo.toml --target-dir target/proto -- "$@"
}

check_proto() {
    cmp -s $SUMS <(sum_proto) || generate_proto --check
}

copy_refusal_table() {
    local table=src/core/refusal/table.json
    cp $table clients/python/src/turnstile/adaptors/refusal_table.json
    printf '%s\n' "// \`make generate\` copies this table from $table. Do not edit it." \
        'import type { Table } from "./refusal.js";' '' "export const TABLE: Table = $(cat $table);" \
        >clients/typescript/src/adaptors/refusal_table.ts
}

case ${1:-} in
check-proto) check_proto ;;
*)
    generate_proto
    sum_proto >$SUMS
    copy_refusal_table
    TURNSTILE_TEST_WRITE=1 .config/cargo.sh test --lib --bins generated_
    ;;
esac
