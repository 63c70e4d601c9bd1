import { expect, test } from 'vitest';
import { ArrivalSpace } from '../../src/replicas/arrival-space.js';

const open = { bytes: 10e6, isFrozen: false };
const done = async () => {};

test('does not give two copies the same space, unless appends wait for the second', async () => {
  const space = new ArrivalSpace('/logs', { freeBytes: async () => 25e6 });
  await space.use(open, async () => {
    await expect(space.use(open, done)).rejects.toThrow('free bytes to move');
    await expect(space.use({ ...open, isFrozen: true }, done)).resolves.toBeUndefined();
  });
  await expect(space.use(open, () => Promise.reject(new Error('EIO')))).rejects.toThrow('EIO');
  await expect(space.use(open, done)).resolves.toBeUndefined();
});
