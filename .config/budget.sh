#!/usr/bin/env bash
# Runs a tier of tests, and prints its budget and its time. Machines differ too much for a missed
# budget to be a failure.
#
# usage: budget.sh NAME MINUTES COMMAND…
name=$1 minutes=$2
shift 2
echo "$name has a budget of $minutes minutes on two idle cores."
"$@"
status=$?
[ $status = 0 ] && result=passed || result=FAILED
[ $SECONDS -le $((60 * minutes)) ] && verdict=within || verdict=over
printf '%s %s in %d:%02d minutes, %s its budget of %d.\n' \
    "$name" "$result" $((SECONDS / 60)) $((SECONDS % 60)) "$verdict" "$minutes"
exit $status
