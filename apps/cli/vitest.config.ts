import { fileURLToPath } from 'node:url';
import { mergeConfig } from 'vitest/config';
import shared from '../../vitest.shared.js';

export default mergeConfig(shared, {
  test: {
    globalSetup: [fileURLToPath(new URL('../../scripts/test-setup/build-program.ts', import.meta.url))],
    setupFiles: [fileURLToPath(new URL('test/setup.ts', import.meta.url))],
    // Most of the time these tests wait for other processes.
    maxWorkers: 2,
    // A run from the root refuses projects in one group whose numbers of workers differ.
    sequence: { groupOrder: 2 },
  },
});
