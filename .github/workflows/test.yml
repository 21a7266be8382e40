name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      seed:
        description: Seed of the property tests
        type: string
        default: "1"

permissions:
  contents: read

env:
  QUORATE_SEED: ${{ inputs.seed }}

jobs:
  core:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - run: npm ci
      - run: npm test

  suite:
    name: ${{ matrix.suite }}
    strategy:
      fail-fast: false
      matrix:
        suite: [integration, compat, packaging]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The packaging tests need Debian 12, and some tests mount file systems.
    container:
      image: node:24-bookworm
      options: --init --privileged --sysctl net.ipv6.conf.lo.disable_ipv6=0
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory '*'
      - uses: ./.github/actions/setup
      - run: npm run test:${{ matrix.suite }} -- --install

  e2e:
    runs-on: ubuntu-24.04
    timeout-minutes: 190
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: ./.github/actions/setup
      - run: |
          cluster=$(.ci/kind/up)
          eval "$cluster"
          npm run e2e -- --install
