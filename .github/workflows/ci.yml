# Runs the test tiers. See CONTRIBUTING.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

env:
  RUSTUP_TOOLCHAIN: 1.100.1
  CARGO_INCREMENTAL: "0"
  CARGO_TARGET_DIR: ${{ github.workspace }}/target

jobs:
  x86-64:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    env:
      IS_FULL: ${{ github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The full tier builds the last release.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: tests/servers/controlplane/go.mod
          cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt --target wasm32-unknown-unknown
      - name: Keep the built dependencies, the tools and the modules
        # The key covers the toolchain and Cargo.lock. The full tier builds from nothing, so that it notices what a cache would hide.
        if: env.IS_FULL == 'false'
        uses: Swatinem/rust-cache@v2
        with:
          cache-directories: |
            ~/.cache/configurator
            ~/.cache/go-build
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends prometheus
      - if: env.IS_FULL == 'false'
        run: .ci/run
      - name: Run the full tier
        if: env.IS_FULL == 'true'
        run: |
          rustup target add aarch64-apple-darwin aarch64-unknown-linux-gnu
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends shellcheck skopeo umoci
          cargo xtask test --full

  arm64:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target wasm32-unknown-unknown
      - name: Keep the built dependencies
        uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: cargo xtask demo
      - if: runner.os == 'Linux'
        run: cargo xtask test
      # Other tests of the quick tier read /proc or run util-linux's `script`.
      - name: Run the unit tests and the installed program
        if: runner.os == 'macOS'
        run: |
          cargo xtask guests --quick integration-test load-test pod-config rust-hello scripted stages workloads
          cargo build --locked --workspace --bin configurator --example demo
          cargo test --locked --workspace --lib --no-fail-fast
          cargo test --locked --workspace --test program -- installed::
