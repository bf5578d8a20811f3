# shellcheck shell=bash disable=SC2034
# The model checker: every order of events in small clusters, and random walks through larger ones.

SHORT_PARTS=small
LONG_PARTS=all
BUDGET=6

prepare() {
    optimised build --test models
}

part_small() {
    optimised test --quiet --test models -- --nocapture ${ONLY:+"$ONLY"}
}

part_all() {
    optimised test --quiet --test models -- --include-ignored ${ONLY:+"$ONLY" --nocapture}
}

round() {
    optimised test --quiet --test models -- --nocapture random_walks
}
