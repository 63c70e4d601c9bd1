import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { connectRelease, currentRelease } from './release.js';

const name = 'customers';
const keys = ['ada', 'bob', 'eve'];

/** The newest value of each key with its offset, as `<offset> <value>`. */
type Newest = ReadonlyMap<string, string>;

/** A compacted log through an upgrade. */
export class CompactedLog {
  readonly #old: Commitlog;
  readonly #new: Commitlog;
  readonly #newest = new Map<string, string>();
  /** What the old release has written. */
  #first: Newest = new Map();
  #round = 0;

  private constructor(old: Commitlog, current: Commitlog) {
    this.#old = old;
    this.#new = current;
  }

  /** The old release leaves gaps, a tombstone, and replaced values that it has not removed yet. */
  static async start(cluster: ProcessCluster, release: string): Promise<CompactedLog> {
    const old = await connectRelease(release, cluster);
    const log = new CompactedLog(old, await connectRelease(currentRelease, cluster));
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
  async work(): Promise<void> {
    for (const client of [this.#old, this.#new]) {
      await requireNewest(client, this.#newest);
      await this.#set(client, keys);
      await this.#compact(client);
      await requireNewest(client, this.#newest);
    }
  }

  /** Checks the log in the upgraded cluster, and removes it. */
  async finish(): Promise<void> {
    await this.work();
    await this.#new.logs.delete(name);
    for (const client of [this.#old, this.#new]) await client.close();
  }

  /** @param restored a cluster from a backup that was made right after `start` */
  async requireRestored(restored: ProcessCluster): Promise<void> {
    const client = await connectRelease(currentRelease, restored);
    await this.#compact(client);
    await requireNewest(client, this.#first);
    await client.close();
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
