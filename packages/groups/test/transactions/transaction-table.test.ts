import { expect, it } from 'vitest';
import { TestTransactions } from './transactions.js';

async function idsOf(test: TestTransactions): Promise<string[]> {
  return (await test.result(test.calls.list())).map(({ id }) => id).sort();
}

it('forgets the longest idle id of the subject with the most, also on a successor', async () => {
  const components = { tableLimits: { ids: 4 } };
  const test = await TestTransactions.open(components);
  await test.init('quiet', { subject: 'bob' });
  const [used, forgotten] = [await test.init('a'), await test.init('b'), await test.init('c')];
  await test.result(test.calls.addGroup(used, 'billing'));
  await test.end(used, 'commit');
  await test.init('d');
  expect(await idsOf(test)).toEqual(['a', 'c', 'd', 'quiet']);
  test.elect(components);
  await test.init('e');
  expect(await idsOf(test)).toEqual(['a', 'd', 'e', 'quiet']);
  expect(await test.end(forgotten, 'commit')).toBe('unknown-id');
});

it('never forgets an id with an unfinished transaction', async () => {
  const test = await TestTransactions.open({ tableLimits: { ids: 1 } });
  const producer = await test.begin();
  expect(await test.codeOf(test.init('other'))).toBe('no-room');
  await test.end(producer, 'commit');
  await test.init('other');
  expect(await idsOf(test)).toEqual(['other']);
});

it('forgets ids earlier if their subjects are long', async () => {
  const test = await TestTransactions.open({ tableLimits: { idBytes: 2000 } });
  for (const id of ['a', 'b', 'c']) await test.init(id);
  await test.init('c', { subject: 'x'.repeat(1000) });
  expect(await idsOf(test)).toEqual(['b', 'c']);
});

it('limits the size of all unfinished transactions, but still ends them', async () => {
  const test = await TestTransactions.open({ tableLimits: { transactionBytes: 300 } });
  const first = await test.begin('first');
  expect(await test.codeOf(test.begin('second'))).toBe('no-room');
  expect([await test.end(first, 'commit'), await test.codeOf(test.begin('second'))]).toEqual(['ok', 'ok']);
});
