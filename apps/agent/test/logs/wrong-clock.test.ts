import { expect, it } from 'vitest';
import { LogNodes } from './log-nodes.js';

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
