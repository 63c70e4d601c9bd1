import { nodeDatagrams } from '@commitlog/runtime/node';
import { until } from '@commitlog/simulation/test/until.js';
import { expect, test } from 'vitest';
import { startMember } from './world.js';

test('streams keep members alive and announce a leave when all packets are lost', async () => {
  // The rest of a probe's time was not a whole number of milliseconds, so no connection was made
  // and streams never helped.
  const deaf: typeof nodeDatagrams = {
    bind: async (local, _receive) => nodeDatagrams.bind(local, () => {}),
  };
  const components = { datagrams: deaf };
  const a = await startMember('a', { components });
  const b = await startMember('b', { components });
  await b.join([a.self.address]);
  await until('streams saved some probes', () => a.counters.probesSavedByStream >= 3);
  expect(a.counters.probesFailed).toBe(0);
  expect(a.member('b')!.status).toBe('alive');
  await b.leave();
  expect(a.member('b')!.status).toBe('left');
});
