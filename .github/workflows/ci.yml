# Checks each push and pull request. Together, the test jobs run all parts of .ci/run.
name: ci
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        parts: [lint, test, pages breaks, changes, race racerest, crossvet, long, lift, benchmarks goredis]
    env:
      REDISLOCK_REQUIRE_HISTORY: 1
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # the compatibility tests build the released locks from history
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: '1.26'
          check-latest: true
          cache: false # the jobs build different things, but would share one cache key
      - run: .ci/run ${{ matrix.parts }}

  # What a reader does with Go alone. The chapter's own lock stands in for the reader's solution.
  reader:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: stable # what a new installation has
          cache: false
      - run: >-
          go test ./01-naive-setnx ./02-set-nx-px ./03-safe-release ./04-watchdog ./05-reentrant
          ./06-redlock ./07-failover-demo
      - run: go tool maketargets exercise CH=03
      - run: cp 03-safe-release/lock.go _exercise/03-safe-release/lock.go
      - run: go tool maketargets try CH=03
