import { deepStrictEqual, rejects } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { protocolNumbers } from '@commitlog/api/peer';
import type { Commitlog, PartitionedLog as SdkPartitionedLog } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { connectRelease, currentRelease, protocolOf } from './release.js';

const name = 'keyed';
const partitions = 3;
const keys = ['tea', 'coffee', 'water', 'milk', 'wine', 'café', ''];

/** A partitioned log through an upgrade. */
export class PartitionedLog {
  readonly #old: Commitlog;
  readonly #new: Commitlog;
  /** Whether the old release stores only the partitions, as ordinary logs. */
  readonly #needsAdoption: boolean;
  /** Whether the old release can add partitions. Then `GrownLog` tests that. */
  readonly #hasGrowth: boolean;
  /** Number of records with each key. */
  #count = 0;

  private constructor(old: Commitlog, current: Commitlog, oldProtocol: number) {
    this.#old = old;
    this.#new = current;
    this.#needsAdoption = oldProtocol < protocolNumbers.partitionedLogs;
    this.#hasGrowth = oldProtocol >= protocolNumbers.growth;
  }

  /** Call this while all nodes run the release. */
  static async start(cluster: ProcessCluster, release: string): Promise<PartitionedLog> {
    const old = await connectRelease(release, cluster);
    const log = new PartitionedLog(old, await connectRelease(currentRelease, cluster), await protocolOf(release));
    await log.work();
    if (log.#needsAdoption) await rejects(log.#new.partitioned(name), { code: 'UNSUPPORTED' });
    return log;
  }

  /** Both SDKs append. Call this while at least one node runs the release. */
  async work(): Promise<void> {
    for (const client of [this.#old, this.#new]) await this.#append(await client.partitioned(name, partitions));
    if (this.#hasGrowth) return;
    if (!this.#needsAdoption) {
      return await rejects(this.#new.logs.change(name, { partitions: 2 * partitions }), { code: 'UNSUPPORTED' });
    }
    await rejects(this.#new.partitioned('hashed', 2, { hash: 'murmur2' }), { code: 'UNSUPPORTED' });
    await rejects(this.#new.logs.adopt(name, { partitions }), { code: 'UNSUPPORTED' });
    await this.#new.logs.delete(`${name}/1`);
    await this.#new.logs.undelete(`${name}/1`);
  }

  /** Adopts the partitions in the upgraded cluster if needed, checks them, and removes them. */
  async finish(): Promise<void> {
    const old = await this.#old.partitioned(name, partitions);
    if (this.#needsAdoption) {
      await rejects(this.#new.partitioned(name), { code: 'LOG_NOT_FOUND', message: /adopt/ });
      await this.#new.logs.adopt(name, { partitions });
    }
    const adopted = await this.#new.partitioned(name);
    for (const log of [old, adopted, await this.#old.partitioned(name, partitions)]) await this.#append(log);
    if (this.#needsAdoption) await this.#changeOnePartition();

    const found = new Map(keys.map((key) => [key, [] as string[]]));
    for await (const { partition, key, value } of adopted.read()) {
      found.get(`${key}`)!.push(`${name}/${partition} ${Buffer.from(value)}`);
    }
    for (const key of keys) {
      const expected = Array.from({ length: this.#count }, (_, at) => `${old.partitionOf(key).name} ${at}`);
      deepStrictEqual(found.get(key), expected);
    }

    if (!this.#hasGrowth) await this.#grow(old, adopted);
    await this.#new.partitioned('hashed', 2, { hash: 'murmur2' });
    const hashed = this.#old.partitioned('hashed', 2);
    await (this.#needsAdoption ? rejects(hashed, { code: 'LOG_EXISTS', message: /murmur2/ }) : hashed);
    for (const log of [name, 'hashed']) await this.#new.logs.delete(log);
    for (const client of [this.#old, this.#new]) await client.close();
  }

  /** The old SDK's producer is refused a key that has moved, and its group continues in order. */
  async #grow(old: SdkPartitionedLog<Uint8Array>, current: SdkPartitionedLog<Uint8Array>): Promise<void> {
    const found = new Map(keys.map((key) => [key, [] as number[]]));
    const consumer = this.#old.consumer({ group: name, logs: `${name}/*`, from: 'start' });
    const running = consumer.run(async ({ key, value }) => {
      // Slowly, so that the new partitions could overtake.
      await sleep(100);
      found.get(`${key}`)!.push(Number(`${Buffer.from(value)}`));
    });
    await until('the old member has its partitions', () => consumer.logs.length === partitions);
    await this.#new.logs.change(name, { partitions: 2 * partitions });
    await this.#append(await this.#new.partitioned(name));
    const key = keys.find((each) => old.partitionOf(each).name !== current.partitionOf(each).name)!;
    await rejects(old.append(Buffer.from('late'), { key }), { code: 'LOG_NOT_FOUND', message: /has grown to 6/ });
    await until('the old member has all records', () =>
      [...found.values()].every(({ length }) => length >= this.#count),
    );
    await Promise.all([consumer.close(), running]);
    const expected = Array.from({ length: this.#count }, (_, at) => at);
    for (const numbers of found.values()) deepStrictEqual(numbers, expected);
    await this.#new.groups.delete(name);
  }

  /** The calls of the old SDK affect no other partition, and never the count. */
  async #changeOnePartition(): Promise<void> {
    const { logs } = this.#old;
    const last = `${name}/${partitions - 1}`;
    await logs.change(last, { retention: { maxBytes: 2 ** 30 } });
    deepStrictEqual(await logs.trim(last, { before: 0 }), 0);
    await logs.delete(last);
    await rejects(this.#new.partitioned(name), { code: 'LOG_NOT_FOUND' });
    await rejects(this.#old.partitioned(name, partitions - 1), { code: 'LOG_EXISTS' });
    await logs.undelete(last);
    const retentions = (await this.#new.logs.describe(name))!.logs!.map(({ retention }) => retention);
    deepStrictEqual(retentions, [{}, {}, { maxBytes: 2 ** 30 }]);
  }

  async #append(log: SdkPartitionedLog<Uint8Array>): Promise<void> {
    await Promise.all(keys.map((key) => log.append(Buffer.from(`${this.#count}`), { key })));
    this.#count += 1;
  }
}
