#!/usr/bin/env bash
# Prints the folder that keeps compiled dependencies, tools and the binaries of releases.
folder=${TURNSTILE_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/turnstile-build}
[[ $folder = /* ]] || folder=$PWD/$folder
echo "$folder"
