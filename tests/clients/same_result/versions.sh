#!/usr/bin/env bash
# Runs the differential programs on other versions of the frameworks.
#
# usage: versions.sh oldest|newest ...
set -euo pipefail
cd "$(dirname "$0")/../../.."

temporal=(@temporalio/{activity,client,common,worker,workflow})

# The oldest versions are those that the clients accept. Celery 5.4 does not work with the newest
# kombu, and Temporal has not published all of its packages as 1.12.0.
oldest_python=('celery[redis]==5.4.0' kombu==5.4.2 temporalio==1.19.0)
oldest_python+=(httpx==0.27.0 httpx2==2.0.0 requests==2.32.0 opentelemetry-api==1.20.0)
oldest_python+=(googleapis-common-protos==1.66.0 h2==4.2.0 protobuf==3.20.2)
oldest_typescript=("${temporal[@]/%/@1.12.1}" bullmq@5.0.0 axios@1.6.0)
newest_python=('celery[redis]<6' 'temporalio<2' 'httpx<1' 'httpx2<3' 'requests<3')
newest_python+=('opentelemetry-api<2' 'googleapis-common-protos<2' 'h2<5' 'protobuf<8')
newest_typescript=("${temporal[@]/%/@1}" bullmq@latest axios@latest)

for versions in "$@"; do
    case $versions in
    oldest) python=("${oldest_python[@]}") typescript=("${oldest_typescript[@]}") ;;
    newest) python=("${newest_python[@]}") typescript=("${newest_typescript[@]}") ;;
    *) echo "versions.sh: \"$versions\" is not known: use oldest or newest" >&2 && exit 2 ;;
    esac
    folder=$PWD/target/same-result/$versions
    rm -rf "$folder"
    mkdir -p "$folder/typescript"

    python3 -m venv "$folder/python"
    pip=("$folder/python/bin/python" -m pip --disable-pip-version-check)
    "${pip[@]}" install -q --upgrade 'pip>=25.1'
    (cd clients/python && "${pip[@]}" install -q --editable . --group dev)
    "${pip[@]}" install -q --upgrade "${python[@]}"
    "${pip[@]}" list | grep -iE '^(celery|temporalio|httpx|requests) '

    (cd clients/typescript && git ls-files -z --cached --others --exclude-standard |
        tar -c -f - --null -T - | tar -x -f - -C "$folder/typescript")
    (
        cd "$folder/typescript"
        quiet=(--no-audit --no-fund --ignore-scripts --loglevel=error)
        npm ci "${quiet[@]}"
        # The types are those of the locked versions, so the tests are compiled first.
        npx tsc -p tsconfig.json
        npm install "${quiet[@]}" --save-dev --save-exact --force "${typescript[@]}"
        npm run --silent build:bundle
        npm ls --depth=0 | grep -E 'temporalio/worker|bullmq|axios'
    )

    tests/clients/same_result/run.sh "$folder/python" "$folder/typescript"
done
