import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import type { Clients, StoredData, Writer } from './stored-data.js';

const name = 'grown';
const keys = Array.from({ length: 32 }, (_, at) => `key-${at}`);

/** The records of each key in order, as `<log> <offset> <value>`. */
type Records = ReadonlyMap<string, string[]>;

/** A log that doubles its partitions before, during and after an upgrade. */
export class GrownLog implements StoredData {
  readonly #records: Records = noRecords();
  #backedUp: Records = noRecords();
  #partitions = 2;

  static async write({ client: old }: Writer): Promise<GrownLog> {
    const log = new GrownLog();
    await old.partitioned(name, log.#partitions);
    await log.#append(old);
    await log.#grow(old);
    await log.#append(old);
    log.#backedUp = structuredClone(log.#records);
    return log;
  }

  async work({ successor, all }: Clients): Promise<void> {
    await this.#grow(successor);
    for (const client of all) await this.#append(client);
    for (const client of all) deepStrictEqual(await recordsOf(client), this.#records);
  }

  async finish(clients: Clients): Promise<void> {
    await this.work(clients);
    await clients.successor.logs.delete(name);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    deepStrictEqual((await client.logs.describe(name))?.earlierPartitions, [2]);
    deepStrictEqual(await recordsOf(client), this.#backedUp);
  }

  async #grow(client: Commitlog): Promise<void> {
    this.#partitions *= 2;
    await client.logs.change(name, { partitions: this.#partitions });
  }

  async #append(client: Commitlog): Promise<void> {
    const log = await client.partitioned(name);
    await Promise.all(
      Array.from(this.#records, async ([key, records]) => {
        const value = `${records.length}`;
        const { offset } = await log.append(Buffer.from(value), { key });
        records.push(`${log.partitionOf(key).name} ${offset} ${value}`);
      }),
    );
  }
}

function noRecords(): Records {
  return new Map(keys.map((key) => [key, []]));
}

async function recordsOf(client: Commitlog): Promise<Records> {
  const found = noRecords();
  const log = await client.partitioned(name);
  for await (const { partition, offset, key, value } of log.read({ consistency: 'linearizable' })) {
    found.get(`${key}`)!.push(`${name}/${partition} ${offset} ${Buffer.from(value)}`);
  }
  return found;
}
