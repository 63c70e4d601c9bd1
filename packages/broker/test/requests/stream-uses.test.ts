import type { CatalogLog } from '@commitlog/catalog';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { StreamUses } from '../../src/requests/stream-uses.js';

const log = { id: 'chat', stream: { ttlSeconds: 60 } } as CatalogLog;

it('a use is reported again while there is no leader, and not after the node has stopped', async () => {
  const clock = new SimulatedClock();
  const reports: (readonly string[])[] = [];
  const report = async (ids: readonly string[]): Promise<void> => {
    reports.push(ids);
    throw new Error('there is no leader');
  };
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms);
    await new Promise((resolve) => setImmediate(resolve));
  };
  const uses = new StreamUses({ clock, report });
  uses.use(log);
  await pass(0);
  await pass(100);
  expect(reports).toEqual([['chat'], ['chat']]);
  uses.stop();
  await pass(100);
  await pass(100);
  expect(reports).toHaveLength(2);
});

it('a live reader keeps a log alive that gets a time to live meanwhile', async () => {
  const clock = new SimulatedClock();
  const reports: unknown[] = [];
  const uses = new StreamUses({ clock, report: async (ids) => void reports.push(ids) });
  const passSeconds = async (seconds: number): Promise<void> => {
    for (let passed = 0; passed < seconds; passed += 1) {
      clock.advance(1000);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  const lasting = { id: 'chat' } as CatalogLog;
  const [first, second] = [uses.hold(lasting), uses.hold(lasting)];
  uses.note(log);
  first();
  await passSeconds(60);
  expect(reports).toHaveLength(11);
  second();
  await passSeconds(60);
  expect(reports).toHaveLength(11);
});
