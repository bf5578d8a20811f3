#!/usr/bin/env bash
# A cluster of processes on this machine, for experiments. The Makefile calls it: `make cluster`,
# `make kill NODE=2` and others.
#
# Everything is under .run/. The file `nodes` has a line for each node: its number, its public port
# and its port for peers. Each node's directory has its process id, standard output, log and data.
# Only processes with these ids are signalled, and only if they run this program.
#
# CLUSTER_PROGRAM and CLUSTER_DIRECTORY replace target/debug/turnstile and .run. CLUSTER_PORTS
# lists the ports to choose from, in place of those from 7878 and 7978 on.
#
# It must work with what macOS has: bash 3.2, the tools of BSD, and no /proc.

set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

# The path need not exist. Links to directories are resolved.
absolute() { # PATH
    local parent
    if [ -d "$1" ]; then
        (cd "$1" && pwd -P)
    else
        parent=$(absolute "$(dirname "$1")")
        echo "${parent%/}/$(basename "$1")"
    fi
}

binary=$(absolute "${CLUSTER_PROGRAM:-target/debug/turnstile}")
run=$(absolute "${CLUSTER_DIRECTORY:-.run}")
system=$(uname -s)
readonly binary run system
readonly first_port=7878 first_peer_port=7978
readonly forms_within=30 stops_within=10

# Settings come from the flags below, whatever the caller's environment has.
unset ${!TURNSTILE_*}

fail() {
    echo "cluster: $*" >&2
    exit 1
}

numbers() { cut -d ' ' -f 1 "$run/nodes"; }
address() { awk -v node="$1" '$1 == node { print "127.0.0.1:" $2 }' "$run/nodes"; }
peer_address() { awk -v node="$1" '$1 == node { print "127.0.0.1:" $3 }' "$run/nodes"; }
peer_addresses() { awk '{ print "127.0.0.1:" $3 }' "$run/nodes" | paste -sd , -; }

# A node's id, which it prints when it first serves.
id() {
    local id
    id=$(sed -n 's/.*"node":"\([0-9a-f]*\)".*/\1/p' "$run/$1/out" 2>/dev/null | tail -n 1)
    [ -n "$id" ] || fail "node $1 has not served yet, so its id is not known"
    echo "$id"
}

# Small images of Linux have no ps.
if [ "$system" = Linux ]; then
    has_command() { [[ $(tr '\0' ' ' <"/proc/$1/cmdline") == "$2"* ]]; } # PID BEGINNING
    is_stopped() { grep -q '^State:[[:space:]]*T' "/proc/$1/status"; }    # PID
else
    has_command() {
        local pattern
        # How ps shows other characters depends on the system and the locale.
        pattern=$(printf %s "$2" | LC_ALL=C tr -cs 'A-Za-z0-9/._= -' '*')
        [[ $(ps -ww -o args= -p "$1") == $pattern* ]]
    }
    is_stopped() { [[ $(ps -o state= -p "$1") == *T* ]]; }
fi

# The process id of a node, if it runs: this program, on this node's data.
pid() {
    local pid
    pid=$(cat "$run/$1/pid" 2>/dev/null) || return 1
    has_command "$pid" "$binary node --data=$run/$1/data " 2>/dev/null || return 1
    echo "$pid"
}

runs() { pid "$1" >/dev/null; }
is_paused() { runs "$1" && is_stopped "$(pid "$1")" 2>/dev/null; }

signal() { # SIGNAL NODE
    local pid
    pid=$(pid "$2") || fail "node $2 does not run: make restart NODE=$2 starts it"
    kill "-$1" "$pid"
}

need_cluster() {
    [ -s "$run/nodes" ] || fail "no cluster runs here: make cluster starts one"
    [ -x "$binary" ] || fail "$binary is missing: cargo build --locked --features cli"
}

need_node() { # NODE
    need_cluster
    [ -n "${1:-}" ] || fail "NODE is not set: one of $(numbers | paste -sd ' ' -)"
    numbers | grep -Fqx -- "$1" ||
        fail "there is no node $1: NODE is one of $(numbers | paste -sd ' ' -)"
}

# Waits until a condition holds: seconds, then the condition.
within() {
    local until=$((SECONDS + $1))
    shift
    until "$@"; do
        [ "$SECONDS" -lt "$until" ] || return 1
        sleep 0.1
    done
}

is_free() { ! (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# Prints a free port from FIRST on. A listed node keeps its ports while it does not listen.
new_port() { # FIRST [TAKEN]
    local port taken
    taken=" ${2:-} $(cut -d ' ' -f 2,3 "$run/nodes" | paste -sd ' ' -) "
    for port in ${CLUSTER_PORTS:-$(seq "$1" 65535)}; do
        if [[ $taken != *" $port "* ]] && is_free "$port"; then
            echo "$port"
            return
        fi
    done
    fail "no port is free among ${CLUSTER_PORTS:-those from $1 on}"
}

# Lists a new node, and prints its number. A drained node keeps its number, because its directory
# still has its identity and its log.
enlist() {
    local number=1 port peer_port
    while [ -e "$run/$number" ]; do
        number=$((number + 1))
    done
    port=$(new_port "$first_port") && peer_port=$(new_port "$first_peer_port" "$port") || return 1
    mkdir "$run/$number"
    echo "$number $port $peer_port" >>"$run/nodes"
    echo "$number"
}

launch() { # NODE
    local directory="$run/$1"
    mkdir -p "$directory"
    local flags=(
        "--data=$directory/data" "--listen=$(address "$1")" "--peer-listen=$(peer_address "$1")"
        "--peers=$(peer_addresses)" "--name=node-$1" --cold-start-hold=0s --enable-fault-injection
    )
    (
        # In a process group of its own, which the signals of the terminal do not reach.
        set -m
        "$binary" node "${flags[@]}" </dev/null >>"$directory/out" 2>>"$directory/log" &
        echo "$!" >"$directory/pid"
    )
}

ask_all() { # COMMAND [FLAG ...]
    local flags=() number
    for number in $(numbers); do
        flags+=(--node "$(address "$number")")
    done
    "$binary" "$@" "${flags[@]}"
}

# Whether there is a leader and all nodes have joined. Fails at once if one has ended.
is_formed() {
    local number status
    for number in $(numbers); do
        # A process that was just forked still runs bash.
        runs "$number" || within 2 runs "$number" || {
            tail -n 3 "$run/$number/log" >&2
            fail "node $number has ended; its log is $run/$number/log"
        }
    done
    status=$(ask_all status) || return 1
    ! awk '$3 == "down"' <<<"$status" | grep -q .
}

is_member() {
    "$binary" status --node "$(address "$1")" 2>/dev/null |
        awk '$3 ~ /^(leader|voter|learner|observer)$/' | grep -q .
}

describe() { # NODE
    echo "node $1: $(address "$1"), port for peers $(peer_address "$1"), log $run/$1/log"
}

start() { # COUNT
    local count=$1 number
    [[ $count =~ ^[1-9][0-9]?$ ]] ||
        fail "NODES is \"$count\": it must be a whole number from 1 to 99"
    if [ -s "$run/nodes" ]; then
        for number in $(numbers); do
            ! runs "$number" || fail "a cluster runs here already: make stop ends it"
        done
    fi
    rm -rf "$run"
    mkdir -p "$run"
    touch "$run/nodes"
    for _ in $(seq "$count"); do
        enlist >/dev/null
    done
    # A cluster that did not form leaves only its logs.
    trap 'stop >&2' EXIT
    for number in $(numbers); do
        launch "$number"
    done
    within "$forms_within" is_formed ||
        fail "no cluster after $forms_within s; the logs are in $run"
    trap - EXIT
    ask_all status
    echo
    for number in $(numbers); do
        describe "$number"
    done
}

restart() { # NODE
    ! runs "$1" || fail "node $1 runs: make kill NODE=$1 ends it"
    launch "$1"
    if within "$forms_within" is_member "$1"; then
        echo "node $1 serves at $(address "$1")"
    else
        fail "node $1 has not joined after $forms_within s: it needs a majority;" \
            "its log is $run/$1/log"
    fi
}

add() {
    local number
    [ "$(numbers | wc -l)" -lt 99 ] || fail "there are 99 nodes: no more"
    number=$(enlist)
    launch "$number"
    if within "$forms_within" is_member "$number"; then
        describe "$number"
    else
        fail "node $number has not joined after $forms_within s; its log is $run/$number/log"
    fi
}

# Hands a node's connections over, ends it, and removes it from the list.
drain() { # NODE
    local address
    address=$(address "$1")
    runs "$1" || fail "node $1 does not run: make restart NODE=$1 starts it"
    "$binary" drain --node "$address"
    is_gone() { ! runs "$1"; }
    within "$stops_within" is_gone "$1" || fail "node $1 does not end; its log is $run/$1/log"
    sed "/^$1 /d" "$run/nodes" >"$run/nodes.new"
    mv "$run/nodes.new" "$run/nodes"
}

kill_node() { # NODE
    signal KILL "$1"
    is_gone() { ! runs "$1"; }
    within 5 is_gone "$1" || fail "node $1 does not end"
    echo "node $1 is killed"
}

pause() { # NODE
    signal STOP "$1"
    echo "node $1 is paused"
}

resume() { # NODE
    signal CONT "$1"
    echo "node $1 runs again"
}

heal() {
    need_answers
    refuse "$(numbers)" ""
    echo "no node is cut off"
}

# Fails if a node is paused. Otherwise only some nodes would know the partition.
need_answers() {
    local number
    for number in $(numbers); do
        runs "$number" ||
            echo "node $number does not run: it will accept all nodes when it starts" >&2
        ! is_paused "$number" ||
            fail "node $number is paused, so it cannot answer: make resume NODE=$number"
    done
}

# The nodes that run refuse these ids from now on.
refuse() { # NODES IDS
    local number
    for number in $1; do
        if runs "$number"; then
            # Each id is a word.
            # shellcheck disable=SC2086
            "$binary" fault partition --node "$(address "$number")" $2
        fi
    done
}

ids() { # NODES
    local number
    for number in $1; do
        id "$number"
    done | paste -sd ' ' -
}

partition() { # NODES
    local inside="$*" outside="" number ids_inside ids_outside
    [ -n "$inside" ] || fail "NODES is not set: those to cut off, such as NODES=\"1 2\""
    for number in $inside; do
        numbers | grep -Fqx -- "$number" ||
            fail "there is no node $number: NODES are some of $(numbers | paste -sd ' ' -)"
    done
    for number in $(numbers); do
        [[ " $inside " == *" $number "* ]] || outside+="$number "
    done
    [ -n "$outside" ] || fail "NODES names all nodes: none is left to cut them off from"
    need_answers
    ids_inside=$(ids "$inside")
    ids_outside=$(ids "$outside")
    refuse "$inside" "$ids_outside"
    refuse "$outside" "$ids_inside"
    echo "cut off from each other: ${inside} | ${outside% }"
}

prefix_lines() { # PREFIX
    local line
    while IFS= read -r line; do
        printf '%s%s\n' "$1" "$line"
    done
}

# Prints the logs in the order of time, each line with its node. Also reads those of nodes and
# clusters that have ended.
logs() { # FOLLOW [NODE]
    local files file printed=() followers=""
    [[ $1 =~ ^(yes|no)$ ]] || fail "FOLLOW is \"$1\": it must be yes or no"
    [ -d "$run" ] && cd "$run" && files=$(compgen -G '*/log') ||
        fail "there are no logs in $run: make cluster starts a cluster"
    if [ -n "$2" ]; then
        grep -Fqx -- "$2/log" <<<"$files" || fail "there is no log of node $2: NODE is one of" \
            "$(cut -d / -f 1 <<<"$files" | sort -n | paste -sd ' ' -)"
        files=$2/log
    fi
    # Following starts where printing ends, so that no line is lost or repeated.
    for file in $files; do
        printed[${file%/log}]=$(($(wc -l <"$file")))
    done
    # A line without a time, as of a panic, stays behind the line before it.
    for file in $files; do
        awk -v node="${file%/log}" -v last="${printed[${file%/log}]}" 'NR > last { exit }
            /^[0-9]+-[0-9]+-[0-9]+T/ { time = $1 }
            { print time "\t" "node " node " | " $0 }' "$file"
    done | LC_ALL=C sort -s -t $'\t' -k 1,1 | cut -f 2-
    [ "$1" = yes ] || return 0
    for file in $files; do
        tail -n "+$((${printed[${file%/log}]} + 1))" -f "$file" \
            > >(prefix_lines "node ${file%/log} | ") &
        followers+=" $!"
    done
    # Commands in the background ignore Ctrl-C. The ids are expanded now, as they are local.
    # shellcheck disable=SC2064
    trap "kill $followers 2>/dev/null" EXIT
    wait
}

all_are_gone() {
    local number
    for number in $(numbers); do
        ! runs "$number" || return 1
    done
}

# Ends all nodes, even paused ones.
stop() {
    local number signal pid
    for number in $(numbers); do
        # A paused node can't end before it continues.
        for signal in TERM CONT; do
            ! pid=$(pid "$number") || kill "-$signal" "$pid" 2>/dev/null || true
        done
    done
    if ! within "$stops_within" all_are_gone; then
        for number in $(numbers); do
            if runs "$number"; then
                echo "node $number did not end within $stops_within s and is killed" >&2
                kill_node "$number"
            fi
        done
    fi
    # Logs and data stay until the next cluster.
    rm -f "$run/nodes"
    echo "the cluster has ended; its logs are in $run"
}

command=${1:-}
shift || true
case "$command" in
start) start "${1:-3}" ;;
status) need_cluster && ask_all status ;;
top) need_cluster && ask_all top "$@" ;;
logs) logs "${1:-yes}" "${2:-}" ;;
kill) need_node "${1:-}" && kill_node "$1" ;;
add) need_cluster && add ;;
drain) need_node "${1:-}" && drain "$1" ;;
restart) need_node "${1:-}" && restart "$1" ;;
pause) need_node "${1:-}" && pause "$1" ;;
resume) need_node "${1:-}" && resume "$1" ;;
partition) need_cluster && partition "$@" ;;
heal) need_cluster && heal ;;
stop) need_cluster && stop ;;
*)
    fail "\"$command\" is none of start, status, top, logs, add, drain, kill, restart, pause," \
        "resume, partition, heal, stop"
    ;;
esac
