name: nightly

# The suites that `.ci/run` leaves out or shortens. docs/testing.md describes each.
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency: nightly

jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: kafka, run: "pnpm test:kafka" }
          - { name: faults and overload, run: "pnpm cluster:faults" }
          - { name: fault mutants, run: "pnpm cluster:mutants" }
          - { name: soak, run: "pnpm cluster:soak --minutes 30" }
          - { name: upgrade, run: "pnpm test:upgrade" }
          - { name: http, run: "pnpm test:http --restarts && pnpm test:http-clients --kills 12" }
          - { name: deploy, run: "pnpm test:deploy" }
          - { name: install, run: "pnpm test:install" }
          - { name: release, run: "pnpm release:publish --dry-run" }
          - { name: crash, run: "pnpm --filter @commitlog/log test:crash" }
          - { name: clusters, run: "pnpm sim cluster --seeds 100" }
          - { name: housekeeping, run: "pnpm sim housekeeping --seeds 100" }
          - { name: appends, run: "pnpm sim appends --seeds 100" }
          - { name: backup, run: "pnpm sim backup --seeds 100" }
          - { name: schedules, run: "pnpm sim schedules --seeds 1000" }
          - { name: stores, run: "pnpm sim kv --seeds 100" }
          - { name: kafka-groups, run: "pnpm sim kafka-groups --seeds 100" }
          - { name: gossip, run: "pnpm sim membership --seeds 100" }
          - { name: mutants, run: "pnpm sim:mutants" }
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # Upgrades from released commits are tested.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: "26"
      # The runner already has a JDK, Maven, Go and Python, which the Kafka clients need.
      # The scenario `bucket` and the soak test install their S3 server with micromamba.
      - uses: mamba-org/setup-micromamba@v2
        if: matrix.name == 'deploy' || startsWith(matrix.run, 'pnpm cluster:')
      # Without root, the scenarios that cut the network or fill a disk would be skipped.
      - name: ${{ matrix.run }}
        run: sudo env "PATH=$PWD/node_modules/.bin:$PATH" bash -c "npm run -s setup && $SUITE"
        env:
          SUITE: ${{ matrix.run }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: ${{ matrix.name }}
          path: harness/.results
          include-hidden-files: true
          if-no-files-found: ignore
