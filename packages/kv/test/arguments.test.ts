import { expect, test } from 'vitest';
import { Stores } from './stores.js';

test.each([[undefined], ['']])('refuses the directory %j before it creates a file', async (dir) => {
  const stores = new Stores('dir', { dir } as never);
  await expect(stores.start(0)).rejects.toMatchObject({ code: 'invalid' });
  expect(stores.disks[0]!.paths()).toEqual([]);
});

test('refuses a transaction with a field that would be ignored', async () => {
  const stores = await new Stores('fields').startAll();
  const leader = await stores.leader();
  const put = { kind: 'put', key: 'tea', value: Buffer.from('green') };
  const request = { session: await stores.result(leader.openSession()), sequence: 1 };
  for (const transaction of [put, { compare: [{ key: 'tea', modRevision: 7 }], do: [put] }, { do: [put], request }]) {
    await expect(stores.result(leader.transact(transaction as never))).rejects.toMatchObject({ code: 'invalid' });
  }
  expect(await stores.result(leader.get('tea'))).toBeUndefined();

  await stores.result(leader.transact({ do: [put], comment: 'ignored' } as never));
  expect(await stores.result(leader.get('tea'))).toBeDefined();
  await stores.stop();
});
