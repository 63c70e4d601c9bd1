import { deepStrictEqual, rejects } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import { since } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

const name = 'keyed';
const partitions = 3;
const keys = ['tea', 'coffee', 'water', 'milk', 'wine', 'café', ''];

/** A partitioned log, in which each key must stay in its partition. */
export class PartitionedLog implements StoredData {
  /** Whether the old release stores only the partitions, as ordinary logs. */
  readonly #needsAdoption: boolean;
  /** The log of each key, as the old release has chosen it. */
  readonly #partitionOf: ReadonlyMap<string, string>;
  /** Number of records with each key. */
  #count = 0;

  private constructor(needsAdoption: boolean, partitionOf: ReadonlyMap<string, string>) {
    this.#needsAdoption = needsAdoption;
    this.#partitionOf = partitionOf;
  }

  static async write({ client, protocol }: Writer): Promise<PartitionedLog> {
    const log = await client.partitioned(name, partitions);
    const partitionOf = new Map(keys.map((key) => [key, log.partitionOf(key).name]));
    const data = new PartitionedLog(protocol < since.partitionedLogs, partitionOf);
    await data.#append(client);
    return data;
  }

  async work({ all }: Clients): Promise<void> {
    if (this.#needsAdoption) return;
    for (const client of all) await this.#append(client);
  }

  async finish({ successor, all }: Clients): Promise<void> {
    await this.#adopt(successor);
    for (const client of all) await this.#append(client);
    await this.#requireRecords(successor, this.#count);
    await successor.logs.delete(name);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    await this.#adopt(client);
    await this.#requireRecords(client, 1);
  }

  async #adopt(client: Commitlog): Promise<void> {
    if (!this.#needsAdoption) return;
    await rejects(client.partitioned(name), { code: 'LOG_NOT_FOUND', message: /adopt/ });
    await client.logs.adopt(name, { partitions });
  }

  async #append(client: Commitlog): Promise<void> {
    const log = await client.partitioned(name, partitions);
    await Promise.all(keys.map((key) => log.append(Buffer.from(`${this.#count}`), { key })));
    this.#count += 1;
  }

  async #requireRecords(client: Commitlog, count: number): Promise<void> {
    const found = new Map(keys.map((key) => [key, [] as string[]]));
    const log = await client.partitioned(name);
    for await (const { partition, key, value } of log.read({ consistency: 'linearizable' })) {
      found.get(`${key}`)!.push(`${name}/${partition} ${Buffer.from(value)}`);
    }
    for (const [key, partition] of this.#partitionOf) {
      const expected = Array.from({ length: count }, (_, at) => `${partition} ${at}`);
      deepStrictEqual(found.get(key), expected);
    }
  }
}
