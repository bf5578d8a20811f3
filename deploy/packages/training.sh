#!/usr/bin/env bash
# The load for which the program of a release is optimised: training.sh PROGRAM NODES [SECONDS].
#
# Code that none of its parts runs is compiled for size. SECONDS is the length of each part.
set -euo pipefail

readonly program=$1 nodes=$2 seconds=${3:-6}
readonly first=${nodes%%,*}

call() { # NODES CONNECTION [FLAG ...]
    "$program" load --node "$1" "load/$2" --seconds "$seconds" "${@:3}"
}

fast=(--limit 1000000/1s --concurrency 256)
call "$nodes" fast "${fast[@]}" --connections 1000
# This node passes most requests on.
call "$first" plain "${fast[@]}" --connections 1000
call "$nodes" single --limit 1000000/1s --concurrency 1
call "$nodes" slow --limit 20/1s --connections 50 --concurrency 200 --niceness 0,5
call "$nodes" bucket --limit 1000/1s:units:token_bucket --limit 50000/5s --concurrency 64
call "$nodes" scoped "${fast[@]}" --scope site=200/1s --scope all=20000/1s \
    --fairness-key tenant --tenants 100 --niceness 0,5

work=$(mktemp -d)
mkfifo "$work/ready"
"$program" node --memory --listen 127.0.0.1:0 --gateway-allow-hosts 127.0.0.1 --log error \
    >"$work/ready" &
# A node writes its profile when it ends.
trap 'kill $!; wait; rm -r "$work"' EXIT
read -r gateway <"$work/ready"
gateway=${gateway#*\"listening\":\"}
gateway=${gateway%%\"*}

# The upstream is the HTTP API of a node, which is trained by it, too.
"$program" upstreams set api --node "$gateway" --url "http://$first" --limit 1000000/1s
limit='{"requestCount":1000000,"windowSeconds":1}'
end=$((SECONDS + seconds))
until
    # curl does not send a fragment, so the range only repeats the request.
    curl --disable --no-progress-meter --noproxy '*' --fail --fail-early --parallel \
        --header 'Content-Type: application/json' \
        --data '{"platform":"load","connection":"http","rateLimit":'"$limit"'}' \
        "http://$gateway/proxy/api/v1/acquire#[1-500]" >/dev/null || exit
    [ $SECONDS -ge $end ]
do :; done
