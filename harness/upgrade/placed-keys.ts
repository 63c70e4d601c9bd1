import { deepStrictEqual, rejects } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import { until } from '../cluster/waiting.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

/** In the logs `placed` and `misplaced`, the hash of this key selects partition 1. */
const key = 'a';
const value = Buffer.from('tea');

/** Two compacted logs. After the upgrade, only the one without a misplaced key is closed. */
export class PlacedKeys implements StoredData {
  static async write({ client: old }: Writer): Promise<PlacedKeys> {
    for (const name of ['placed', 'misplaced']) {
      await (await old.partitioned(name, 2, { compact: true })).append(value, { key });
    }
    await old.log('misplaced/0').appendBatch([{ key, tombstone: true }]);
    return new PlacedKeys();
  }

  /** The old release would accept keys that the lookups in a closed log miss. */
  async work({ successor }: Clients): Promise<void> {
    deepStrictEqual(await placementAfterWrite(successor, 'placed'), undefined);
  }

  async finish({ successor: client }: Clients): Promise<void> {
    await until('the log refuses misplaced keys', async () => (await placementAfterWrite(client, 'placed')) === 'hash');
    await rejects(client.log('placed/0').append(value, { key }), /expected a key in partition 1/);
    deepStrictEqual(await client.lookup('misplaced', key), undefined);
    deepStrictEqual(await placementAfterWrite(client, 'misplaced'), undefined);
    await client.log('misplaced/0').append(value, { key });
    for (const name of ['placed', 'misplaced']) await client.logs.delete(name);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    deepStrictEqual(`${Buffer.from((await client.lookup('placed', key))!.value)}`, `${value}`);
    deepStrictEqual(await client.lookup('misplaced', key), undefined);
  }
}

async function placementAfterWrite(client: Commitlog, name: string): Promise<string | undefined> {
  await client.log(name).append(value, { key });
  return (await client.logs.describe(name)).keyPlacement;
}
