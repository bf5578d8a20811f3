#!/usr/bin/env bash
# Runs suites for `make test`, `make lint` and `make bench`: run_suites.sh SUITE…
#
# A suite is a file in the folder `suites`, which defines:
#
#   part_NAME    a function for each part
#   SHORT_PARTS  the parts that run by default
#   LONG_PARTS   the parts that run with LONG=1, within BUDGET minutes
#   round        what fills the rest of that budget, each time with another SEED
#   prepare      builds and installs what the parts need, which takes none of the budget
#
# `make help` lists the variables. A part that fails does not stop the others.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
unset MAKEFLAGS MAKELEVEL
# shellcheck source=.config/suite_tools.sh
source .config/suite_tools.sh

# A round of the simulator takes its seed and the ones that follow.
readonly SEEDS_PER_ROUND=1000

refuse() {
    echo "make: $*" >&2
    exit 2
}

minutes() { # SECONDS
    printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}

# Adds a row to the table that ends the run.
record() { # NAME RESULT SECONDS [REMARK]
    printf '%-28s %-7s %7s  %s\n' "$1" "$2" "$(minutes "$3")" "${4:-}" >>"$results"
}

# Runs a function, which ends at its first failure, and leaves the exit code in `status`. In a
# condition, bash would ignore `set -e`.
attempt() { # FUNCTION
    (
        set -e
        export TURNSTILE_TEST_FIRST=$SEED PROPTEST_RNG_SEED=$SEED
        "$1"
    )
    status=$?
}

command_for() { # PART
    case $suite in
    lint | bench) echo "make $suite PART=$1" ;;
    *) echo "make test SUITE=$suite${LONG:+ LONG=1 SEED=$SEED} PART=$1" ;;
    esac
}

run_part() { # PART
    local began=$SECONDS
    echo "=== $suite: $1"
    if [ "$1" = round ]; then attempt round; else attempt "part_$1"; fi
    if [ "$status" != 0 ]; then
        record "  $1" FAILED $((SECONDS - began)) "$(command_for "$1")"
        result=FAILED
    elif [ "$1" != round ]; then
        record "  $1" passed $((SECONDS - began))
    fi
}

# Begins rounds while the longest one so far would still end in time.
fill_budget() { # END
    local longest=0 began
    while [ "$result" = passed ] && [ $((SECONDS + longest)) -lt "$1" ]; do
        began=$SECONDS SEED=$((SEED + SEEDS_PER_ROUND)) rounds=$((rounds + 1))
        echo "=== $suite has $(minutes $(($1 - SECONDS))) minutes left, for the seed $SEED"
        run_part round
        [ $((SECONDS - began)) -le $longest ] || longest=$((SECONDS - began))
    done
}

run_suite() (
    suite=$1 result=passed rounds=0 remark='' LONG_PARTS=''
    # shellcheck source=/dev/null
    source ".config/suites/$suite.sh"
    parts=$SHORT_PARTS
    if is_long; then
        [ -n "$LONG_PARTS" ] || refuse "$suite has no long form: choose from $LONG_SUITES"
        parts=$LONG_PARTS budget=${MINUTES:-$BUDGET} remark="seed $SEED"
        echo "=== $suite has a budget of $budget minutes, and the seed $SEED"
    fi
    for part in ${PART:-}; do
        declare -F "part_$part" >/dev/null || [ "$part$LONG" = round1 ] ||
            refuse "PART is '$part': choose from $(compgen -A function part_ | cut -c 6- | xargs)"
    done

    attempt prepare
    [ "$status" = 0 ] || { record "$suite" FAILED 0 "it could not be prepared" && exit; }
    began=$SECONDS
    for part in ${PART:-$parts}; do run_part "$part"; done
    if is_long && [ -z "${PART:-}$ONLY" ]; then
        fill_budget $((began + 60 * budget))
        remark+=", $rounds further rounds, a budget of $budget minutes"
    fi
    record "$suite" $result $((SECONDS - began)) "$remark"
)

case $LONG in '' | 1) ;; *) refuse "LONG is '$LONG': must be 1" ;; esac
for name in SEED MINUTES RUNS; do
    [[ ${!name:-0} =~ ^(0|[1-9][0-9]*)$ ]] || refuse "$name is '${!name}': must be a whole number"
done
if is_long; then
    export TURNSTILE_TEST_LONG=1 TURNSTILE_TEST_STRICT=1 WITH_KUBERNETES=1
    SEED=${SEED:-$((RANDOM * 32768 + RANDOM + 1))}
    suites=${*:-$LONG_SUITES}
else
    # The simulator then runs this seed alone, and prints its events.
    [ -z "${SEED:-}" ] || export TURNSTILE_TEST_SEED=$SEED
    SEED=${SEED:-1}
    suites=${*:-rust}
fi
known=$(basename -s .sh .config/suites/*.sh | grep -vx 'lint\|bench' | xargs)
for suite in $suites; do
    [ -f ".config/suites/$suite.sh" ] || refuse "SUITE is '$suite': choose from $known"
done

results=$(mktemp)
trap 'rm "$results"' EXIT
for suite in $suites; do
    # Not in a condition, which would disable `set -e` in the parts.
    run_suite "$suite"
    [ $? != 2 ] || exit 2
done
echo
record all "$(grep -q ' FAILED ' "$results" && echo FAILED || echo passed)" $SECONDS "with builds"
cat "$results"
! grep -q ' FAILED ' "$results"
