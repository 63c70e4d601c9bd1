import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import type { Clients, StoredData, Writer } from './stored-data.js';

const name = 'customers';
const keys = ['ada', 'bob', 'eve'];

/** The newest value of each key with its offset, as `<offset> <value>`. */
type Newest = ReadonlyMap<string, string>;

export class CompactedLog implements StoredData {
  readonly #newest = new Map<string, string>();
  /** What the old release has written. */
  #first: Newest = new Map();
  #round = 0;

  /** The old release leaves gaps, a tombstone, and replaced values that it has not removed yet. */
  static async write({ client: old }: Writer): Promise<CompactedLog> {
    const log = new CompactedLog();
    await old.logs.create(name, { compact: true });
    await log.#set(old, [...keys, 'kept', 'erased']);
    await old.log(name).appendBatch([{ key: 'erased', tombstone: true }]);
    log.#newest.delete('erased');
    await log.#set(old, keys);
    await log.#compact(old);
    await log.#set(old, keys);
    log.#first = new Map(log.#newest);
    return log;
  }

  /** Each SDK checks the log, replaces values and compacts. */
  async work({ all }: Clients): Promise<void> {
    for (const client of all) {
      await requireNewest(client, this.#newest);
      await this.#set(client, keys);
      await this.#compact(client);
      await requireNewest(client, this.#newest);
    }
  }

  async finish(clients: Clients): Promise<void> {
    await this.work(clients);
    await clients.successor.logs.delete(name);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    await this.#compact(client);
    await requireNewest(client, this.#first);
  }

  async #set(client: Commitlog, changed: readonly string[]): Promise<void> {
    this.#round += 1;
    const records = changed.map((key) => ({ key, value: Buffer.from(`${key}-${this.#round}`) }));
    const { firstOffset } = await client.log(name).appendBatch(records);
    for (const [at, { key, value }] of records.entries()) this.#newest.set(key, `${firstOffset + at} ${value}`);
  }

  /** One record of each key remains, and the tombstone. */
  async #compact(client: Commitlog): Promise<void> {
    const [compacted] = await client.logs.compact(name);
    deepStrictEqual(compacted?.run?.recordsAfter, this.#newest.size + 1);
  }
}

async function requireNewest(client: Commitlog, expected: Newest): Promise<void> {
  const found = new Map<string, string>();
  for await (const record of client.log(name).read({ from: 'start', consistency: 'linearizable' })) {
    if (record.isTombstone) found.delete(`${record.key}`);
    else found.set(`${record.key}`, `${record.offset} ${Buffer.from(record.value)}`);
  }
  deepStrictEqual(found, expected);
}
