# shellcheck shell=bash disable=SC2034
# The model checker: every order of events in small clusters, and random walks through larger ones.

SHORT_PARTS=small
LONG_PARTS=all
BUDGET=4

prepare() {
    optimised build --test models
}

part_small() {
    optimised test --quiet --test models -- --nocapture ${ONLY:+"$ONLY"}
}

# Each exploration of these tests takes minutes. They have no seed, so only a change of founding or
# healing can change their result.
readonly LARGEST=(more_nodes_and_ballots more_events_at_any_times)

part_all() {
    optimised test --quiet --test models -- --include-ignored "${LARGEST[@]/#/--skip=}" \
        ${ONLY:+"$ONLY" --nocapture}
}

part_largest() {
    optimised test --quiet --test models -- --ignored --nocapture "${LARGEST[@]}"
}

round() {
    optimised test --quiet --test models -- --nocapture random_walks
}
