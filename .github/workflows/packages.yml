# Builds the packages of a release on each system, and tests them there. It publishes nothing: the
# packages are kept with the run.
name: packages

on:
  push:
    tags: ["v*"]
  pull_request:
    paths:
      - .github/workflows/packages.yml
      - Cargo.lock
      - Makefile
      - .config/**
      - deploy/*.sh
      - deploy/packages/**
      - tests/deployment/packages/**
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: packages-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash

jobs:
  packages:
    name: ${{ matrix.system }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: linux-x86_64, runner: ubuntu-24.04 }
          - { system: linux-aarch64, runner: ubuntu-24.04-arm }
          - { system: darwin-arm64, runner: macos-15 }
          - { system: darwin-x86_64, runner: macos-15-intel }
    env:
      RUSTUP_TOOLCHAIN: "1.100"
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The tests install from this clone, which must not be shallow.
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component llvm-tools
      - name: Allow the namespace in which a test makes an empty root
        if: runner.os == 'Linux'
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - name: Update glibc, because apt has the source of current versions only
        if: runner.os == 'Linux'
        run: |
          sudo sed -i 's/^Types: deb$/Types: deb deb-src/' /etc/apt/sources.list.d/ubuntu.sources
          sudo apt-get update
          sudo apt-get install -y libc6-dev

      - name: Build the packages
        run: make dist
      - name: Collect the sources that the licence of glibc requires
        if: runner.os == 'Linux'
        run: deploy/packages/sources.sh target/dist/THIRD-PARTY-NOTICES.txt target/sources
      - name: Run a cluster, and kill a node
        env:
          CLUSTER_PROGRAM: target/dist/turnstile
        run: |
          deploy/cluster.sh start 3
          trap 'make logs FOLLOW=no; make stop' EXIT
          make kill NODE=1
          make restart NODE=1
          make status
      - name: Run the demo
        run: target/dist/turnstile demo
      - name: Install the packages, and from git
        run: make test SUITE=packages LONG=1 PART=installs TURNSTILE_BIN=target/dist/turnstile

      - uses: actions/upload-artifact@v5
        with:
          name: packages-${{ matrix.system }}
          path: target/packages
          if-no-files-found: error
      - uses: actions/upload-artifact@v5
        if: runner.os == 'Linux'
        with:
          name: sources-${{ matrix.system }}
          path: target/sources
          if-no-files-found: error
