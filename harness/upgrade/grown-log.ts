import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import type { BackedUpData } from './old-backup.js';
import { connectRelease, currentRelease } from './release.js';

const name = 'grown';
const keys = Array.from({ length: 32 }, (_, at) => `key-${at}`);

/** The records of each key in order, as `<log> <offset> <value>`. */
type Records = ReadonlyMap<string, string[]>;

/** A log that doubles its partitions before, during and after an upgrade. */
export class GrownLog implements BackedUpData {
  readonly #old: Commitlog;
  readonly #new: Commitlog;
  readonly #records: Records = noRecords();
  #backedUp: Records = noRecords();
  #partitions = 2;

  private constructor(old: Commitlog, current: Commitlog) {
    this.#old = old;
    this.#new = current;
  }

  /** @param release the directory of a release that can add partitions, and that all nodes run */
  static async write(cluster: ProcessCluster, release: string): Promise<GrownLog> {
    const old = await connectRelease(release, cluster);
    const log = new GrownLog(old, await connectRelease(currentRelease, cluster));
    await old.partitioned(name, log.#partitions);
    await log.#append(old);
    await log.#grow(old);
    await log.#append(old);
    log.#backedUp = structuredClone(log.#records);
    return log;
  }

  async work(): Promise<void> {
    await this.#grow(this.#new);
    for (const client of [this.#old, this.#new]) await this.#append(client);
    for (const client of [this.#old, this.#new]) deepStrictEqual(await recordsOf(client), this.#records);
  }

  async finish(): Promise<void> {
    await this.work();
    await this.#new.logs.delete(name);
    for (const client of [this.#old, this.#new]) await client.close();
  }

  async requireRestored(restored: ProcessCluster): Promise<void> {
    const client = await connectRelease(currentRelease, restored);
    deepStrictEqual((await client.logs.describe(name))?.earlierPartitions, [2]);
    deepStrictEqual(await recordsOf(client), this.#backedUp);
    await client.close();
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
