#!/usr/bin/env bash
# Runs the differential programs of both clients side by side. Those in TypeScript must be compiled.
#
# usage: run.sh PYTHON_ENVIRONMENT TYPESCRIPT_CLIENT [FRAMEWORK_TO_LEAVE_OUT]
set -euo pipefail
environment=$(cd "$1" && pwd -P)
typescript=$(cd "$2" && pwd -P)
left_out=${3:-none}
cd "$(dirname "$0")/../../clients/python"

log=$(mktemp)
trap 'rm "$log"' EXIT
(cd "$typescript" && find build/test/same_result -name '*.test.js' ! -name "$left_out.*" |
    xargs node --disable-warning=TurnstileWarning build/test/support/run.js) >"$log" 2>&1 &
status=0
"$environment/bin/pytest" -n2 tests/same_result --ignore "tests/same_result/test_$left_out.py" || status=$?
wait $! || status=$?
cat "$log"
exit "$status"
