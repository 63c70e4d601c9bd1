import type { Logger } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { LogLoads } from '../../src/replicas/log-loads.js';
import { TestSystem } from '../logs/test-system.js';

it('notes the load of a log when it has doubled or halved', async () => {
  const system = await TestSystem.open('loads');
  const { catalog, clock, store } = system;
  let log = await system.result(catalog.create('orders', {}));
  const replica = { member: { isLeader: true }, endOffset: 0, bytes: 0, describe: () => replica };
  const logger = { debug: (fields: unknown) => expect.unreachable(JSON.stringify(fields)) } as unknown as Logger;
  const loads = new LogLoads({ store, clock, logger, replicas: () => [[log, replica]] });
  loads.start();
  const loadAfter = async (recordsPerSecond: number, gibibytes: number): Promise<number | undefined> => {
    replica.endOffset += 300 * recordsPerSecond;
    replica.bytes = gibibytes * 2 ** 30;
    clock.advance(299_900);
    await system.pass(200);
    ({ log } = (await system.result(catalog.find('orders')))!);
    return log.load;
  };
  expect(await loadAfter(0, 0)).toBeUndefined();
  expect(await loadAfter(5000, 0.2), 'a burst').toBeUndefined();
  expect(await loadAfter(0, 7)).toBe(8);
  expect(await loadAfter(0, 12)).toBe(8);
  expect(await loadAfter(0, 3)).toBe(4);
  for (let check = 0; check < 12; check += 1) await loadAfter(10_000, 3);
  expect(log.load, 'an hour of appends').toBe(8);
  replica.member.isLeader = false;
  expect(await loadAfter(0, 100)).toBe(8);
  loads.stop();
});
