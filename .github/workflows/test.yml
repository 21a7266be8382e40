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
      - uses: actions/setup-node@v6
        with:
          node-version-file: package.json
      - run: npm ci
      - run: npm run check
      - run: npm test

  macos:
    runs-on: macos-15
    timeout-minutes: 30
    # macOS is untested so far, so a failure does not block a release.
    continue-on-error: true
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with:
          node-version-file: package.json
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
      image: node:26-bookworm
      options: --init --privileged --sysctl net.ipv6.conf.lo.disable_ipv6=0
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory '*'
      - uses: ./.github/actions/setup
      - run: npm run test:${{ matrix.suite }} -- --install --verbose

  docker:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      DOCKER_HOST: unix:///var/run/docker.sock
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
      - run: npm run test:docker -- --install --verbose

  e2e:
    runs-on: ubuntu-24.04
    timeout-minutes: 190
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: ./.github/actions/setup
      - name: Install the kind release that matches the node image in .ci/kind/up
        run: |
          GOBIN="$RUNNER_TEMP/kind" go install sigs.k8s.io/kind@v0.31.0
          echo "$RUNNER_TEMP/kind" >>"$GITHUB_PATH"
      - run: |
          cluster=$(.ci/kind/up)
          eval "$cluster"
          npm run e2e -- --install --verbose
