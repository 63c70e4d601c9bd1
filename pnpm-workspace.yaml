packages:
  - packages/*
  - apps/*
  - harness
  - deploy
  - scripts
# Otherwise a pnpm of another version tries to download itself, and fails where there is no network.
managePackageManagerVersions: false
pmOnFail: ignore
strictDepBuilds: true
allowBuilds:
  esbuild: true
  "@bufbuild/buf": true
  protobufjs: false
# Versions of the tools that most packages use.
catalog:
  fast-check: 4.10.2
  tsup: 8.5.1
  tsx: 4.23.15
  vitest: 4.1.12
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
# A clone that was installed with other patterns is installed again, also without a terminal.
confirmModulesPurge: false
