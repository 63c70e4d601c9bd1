import { expect, test } from 'vitest';
import type { ServedLog } from '../../src/index.js';
import { batchOf, Logs } from '../logs.js';

const producers = 1000;

test.each([
  ['a log with its own group', false],
  ['a log that shares a group', true],
])('a reader of %s skips long runs of control batches with few disk reads', async (_name, isCarried) => {
  const logs = await new Logs('control runs', { segmentBytes: 65_536, carriesLogs: isCarried }).startAll();
  const group = await logs.leading();
  const log: ServedLog = isCarried ? group.carried('orders') : group;
  const register = () => logs.settled(Promise.all(Array.from({ length: producers }, () => log.openProducer())));
  for (const value of ['tea', 'milk']) {
    await register();
    await logs.settled(log.append(batchOf([value])));
  }
  await register();
  let reads = 0;
  logs.disks[await logs.leader()]!.onOperation = ({ method }) => {
    if (method === 'read') reads += 1;
  };
  const valuesOf = async (follow: boolean): Promise<string[]> => {
    const values: string[] = [];
    for await (const { value } of log.records({ from: 'start', maxBytes: 1, follow })) {
      if (values.push(`${value}`) === 3) break;
    }
    return values;
  };
  expect(await logs.settled(valuesOf(false))).toEqual(['tea', 'milk']);
  const following = valuesOf(true);
  await logs.pass(1000);
  await logs.settled(log.append(batchOf(['water'])));
  expect(await logs.settled(following)).toEqual(['tea', 'milk', 'water']);
  expect(reads).toBeLessThan(producers / 2);
  await logs.stop();
});
