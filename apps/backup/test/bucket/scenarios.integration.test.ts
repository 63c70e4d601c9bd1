import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { BucketWorld } from '../../sim/bucket-world.js';
import { scenarios } from '../../sim/scenarios.js';

it.each(Object.keys(scenarios))('%s', async (name) => {
  await expect(scenarios[name]!(new BucketWorld(1, nextTurn))).resolves.toBeUndefined();
});
