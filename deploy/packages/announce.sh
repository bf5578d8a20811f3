#!/usr/bin/env bash
# Says how long a first build will take: announce.sh debug | install | image | dist
set -euo pipefail

# In minutes: the work that all cores share, and the crates that wait for each other.
case $1 in
debug) shared=4 serial=2 ;;
install) shared=15 serial=2 ;;
image) shared=18 serial=2 ;;
dist) shared=26 serial=9 ;;
esac
cores=$(getconf _NPROCESSORS_ONLN)
echo "Compiling Turnstile. The first time, this takes about $((serial + shared / cores)) minutes" \
    "on $cores cores." >&2
