import { defineConfig } from 'vitest/config';

/**
 * All suites in one run, for editors, coverage and `vitest run <part of a path>`. `npm test` uses
 * scripts/test-runner/all-tests.config.ts.
 */
export default defineConfig({
  test: {
    projects: ['packages/*', 'apps/*', 'harness', 'scripts'],
    coverage: { provider: 'v8', include: ['{packages,apps}/*/src/**/*.ts'] },
  },
});
