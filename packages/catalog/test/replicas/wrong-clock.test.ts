import { VoterClocks } from '@commitlog/cluster/test/internals.js';
import { expect, it } from 'vitest';
import { SystemCatalog } from '../../src/catalog.js';
import { defaultEntry, TestSystem } from '../logs/test-system.js';
import { LogNodes } from './log-nodes.js';

const dayMs = 86_400_000;

/** The components of a node with a wrong clock. Of the two other voters, only one answers. */
async function nodeAhead(aheadMs: number, system: TestSystem) {
  const { store, clock, random } = system;
  const clocks = new VoterClocks(
    { self: 'a' },
    {
      clock: {
        monotonicMs: () => clock.monotonicMs(),
        wallMs: () => clock.wallMs() + aheadMs,
        after: (delayMs, callback) => clock.after(delayMs, callback),
      },
      voters: () => ['a', 'b', 'c'],
      askTime: (node) => (node === 'b' ? Promise.resolve(clock.wallMs()) : Promise.reject(new Error('down'))),
    },
  );
  clocks.start();
  await Promise.resolve();
  return {
    ...{ self: 'a', store, random: random.fork('wrong'), nodes: () => system.nodes, defaultEntry: () => defaultEntry },
    ...{ clock: clocks.corrected, isClockTrusted: () => clocks.isTrusted, latestMs: () => clocks.latestMs },
  };
}

it('deletes nothing by age while the clock is not trusted, but still by size', async () => {
  const nodes = await LogNodes.open('wrong clock', 'abc', 2000);
  const { system } = nodes;
  const { catalog } = system;
  nodes.isClockTrusted = false;
  const retention = { maxAgeMs: 1000 };
  const small = await nodes.create('small', { retention });
  const own = await nodes.create('own', { retention, replicas: 1 });
  const sized = await nodes.create('sized', { retention: { ...retention, maxBytes: 1 } });
  await nodes.append(sized, 'second');
  await nodes.create('deleted');
  await system.result(catalog.delete('deleted'));
  await system.result(catalog.create('expiring', {}, { ttlSeconds: 1 }));
  const afterCheck = async (): Promise<object> => {
    await system.pass(35_000);
    return {
      starts: [small, own, sized].map((log) => nodes.open(log)[0]!.firstOffset),
      deleted: (await system.result(catalog.list({ isDeleted: true }))).logs.length,
      isExpired: (await system.result(catalog.find('expiring'))) === undefined,
    };
  };

  expect(await afterCheck()).toEqual({ starts: [0, 0, 1], deleted: 1, isExpired: false });
  nodes.isClockTrusted = true;
  expect(await afterCheck()).toEqual({ starts: [1, 1, 2], deleted: 0, isExpired: true });
  await nodes.stop();
});

it('does not replace a log that has expired only by a clock that is not trusted', async () => {
  const system = await TestSystem.open('ahead');
  const ahead = await nodeAhead(2 * dayMs, system);
  const catalog = new SystemCatalog(ahead);
  const stream = { contentType: 'text/plain', expiresAtMs: system.clock.wallMs() + dayMs };
  const { entry } = await system.result(catalog.openStream('chat', stream));
  const refusal = { code: 'unavailable' };
  await expect(system.result(catalog.openStream('chat', stream))).rejects.toMatchObject(refusal);
  await expect(system.result(catalog.create('chat', {}))).rejects.toMatchObject(refusal);
  expect(await system.result(system.catalog.find('chat'))).toEqual(entry);
});

it('keeps a log for its whole time if it is deleted on a node whose clock is behind', async () => {
  const system = await TestSystem.open('behind');
  await system.result(system.catalog.create('orders', {}));
  const catalog = new SystemCatalog(await nodeAhead(-2 * dayMs, system));
  const nowMs = system.clock.wallMs();
  expect((await system.result(catalog.delete('orders'))).deletedMs).toBeGreaterThanOrEqual(nowMs);
});
