import { fileURLToPath } from 'node:url';
import { defineConfig, type ViteUserConfig } from 'vitest/config';
import { compilerOptions } from './scripts/kit/compiler-options.mjs';
import { TestResults } from './scripts/test-runner/results.js';

/** Shared test settings: tests run from source, and each suite writes its results as JSON. */
const shared: ViteUserConfig = defineConfig({
  ssr: { resolve: { conditions: ['@commitlog/source'] } },
  test: {
    // Both tiers: see scripts/test-runner/tiers.mjs.
    include: ['test/**/*.test.ts'],
    pool: 'forks',
    execArgv: [...compilerOptions],
    // Loading the modules again for each test file takes longer than many of the tests.
    isolate: false,
    // Tests wait for conditions. These limits only end a test that hangs, on a busy machine, too.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 120_000 } },
    // Tests of the HTTP protocol wait at the same time until their streams expire.
    maxConcurrency: 50,
    setupFiles: ['seed-tests.ts', 'equal-bytes.ts'].map((name) =>
      fileURLToPath(new URL(`./scripts/test-setup/${name}`, import.meta.url)),
    ),
    reporters: ['default', new TestResults({ outputFile: '.results/vitest.json' })],
  },
});
export default shared;
