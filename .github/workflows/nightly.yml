name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml
    with:
      seed: ${{ github.run_number }}

  simulation:
    strategy:
      fail-fast: false
      matrix:
        arguments:
          [
            --seeds 10000,
            --liveness --seeds 5000,
            --operator --seeds 3000,
            --standby --seeds 10000,
            --backups --seeds 2000,
          ]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with:
          node-version-file: package.json
      - run: npm ci
      - run: npm run sim -- ${{ matrix.arguments }} --from $((GITHUB_RUN_NUMBER * 10000))

  mutation:
    strategy:
      fail-fast: false
      matrix:
        paths:
          - node/raft
          - node/data-directory/log
          - node/server/auth node/store/cluster/auth
          - node/store/watch node/etcd/services/watch
          - node/store/cluster/leases node/store/engine/leases node/store/apply/operations/execute-lease.ts node/server/leader/lease-manager.ts node/server/leader/lease-renewals.ts
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with:
          node-version-file: package.json
      - run: npm ci
      # Some mutants are equivalent to the original code, so no test can kill all of them.
      - run: npm run mutate -- --count 100 --seed "$GITHUB_RUN_NUMBER" --min-percent 70 ${{ matrix.paths }}

  allocations:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version-file: package.json
      - run: npm ci
      - run: npm run bench -- allocations
      - run: npm run bench -- promotions

  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with:
          node-version-file: package.json
      - run: npm ci
      - run: npm run soak -- --minutes 60 --seed "$GITHUB_RUN_NUMBER" --keep-going
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: soak-logs
          path: /tmp/quorate-soak-*/*.log

  robustness:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v6
        with:
          go-version-file: test/etcd/robustness/etcd-tests/go.mod
          cache-dependency-path: test/etcd/robustness/etcd-tests/go.sum
      - uses: actions/setup-node@v6
        with:
          node-version-file: package.json
      - run: npm ci
      - run: npm run robustness -- --minutes 60
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: robustness-histories
          path: /tmp/quorate-robustness-*/**/history.html
