packages:
  - packages/*
  - apps/*
  - harness
  - deploy
  - scripts
# Otherwise a pnpm of another version tries to download itself, and fails where there is no network.
pmOnFail: ignore
strictDepBuilds: true
allowBuilds:
  esbuild: true
  "@bufbuild/buf": true
  pnpm: true
  protobufjs: false
# Versions of the tools that most packages use.
catalog:
  fast-check: 5.0.1
  tsup: 9.0.0
  tsx: 4.23.18
  vitest: 5.1.2
overrides:
  # The conformance tests of Durable Streams must register with the Vitest that runs them.
  "@durable-streams/server-conformance-tests>vitest": "catalog:"
# The root's scripts use the tools of `scripts`.
publicHoistPattern:
  - "@arethetypeswrong/cli"
  - "@biomejs/biome"
  - "@changesets/cli"
  - "@vitest/coverage-v8"
  - "dependency-cruiser"
  - "fast-check"
  - "knip"
  - "oxlint"
  - "oxlint-tsgolint"
  - "pnpm"
  - "publint"
  - "tsx"
  - "turbo"
  - "vite"
  - "vitest"
# pnpm otherwise refuses a release during its first day.
minimumReleaseAgeExclude:
  - zod@4.7.4
permissions:
  "@durable-streams/client":
    skills: false
