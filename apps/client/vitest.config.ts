import { fileURLToPath } from 'node:url';
import { mergeConfig } from 'vitest/config';
import shared from '../../vitest.shared.js';

export default mergeConfig(shared, {
  test: {
    globalSetup: [fileURLToPath(new URL('../../scripts/test-setup/build-program.ts', import.meta.url))],
    // Much of the time these tests wait, for elections, leases and deadlines.
    maxWorkers: 3,
    // A run from the root refuses projects in one group whose numbers of workers differ.
    sequence: { groupOrder: 3 },
  },
});
