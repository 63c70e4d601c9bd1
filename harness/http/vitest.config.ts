import { fileURLToPath } from 'node:url';
import { defineConfig, type ViteUserConfig } from 'vitest/config';
import shared from '../../vitest.shared.js';

/** Not part of `npm test`: the suites take minutes. */
const config: ViteUserConfig = defineConfig({
  ...shared,
  test: {
    ...shared.test,
    include: ['http/*.suite.ts'],
    globalSetup: [fileURLToPath(new URL('../../scripts/test-setup/build-program.ts', import.meta.url))],
    reporters: ['verbose', ['json', { outputFile: '.results/http.json' }]],
    maxConcurrency: 8,
    runner: fileURLToPath(new URL('./long-tests-first.ts', import.meta.url)),
    // A test that hangs takes the place of others.
    testTimeout: 60_000,
  },
});
export default config;
