import { deepStrictEqual, rejects } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { connectRelease, currentRelease } from './release.js';

/** In the logs `placed` and `misplaced`, the hash of this key selects partition 1. */
const key = 'a';
const value = Buffer.from('tea');

/** Two compacted logs. After the upgrade, only the one without a misplaced key is closed. */
export class PlacedKeys {
  readonly #client: Commitlog;

  private constructor(client: Commitlog) {
    this.#client = client;
  }

  static async start(cluster: ProcessCluster, release: string): Promise<PlacedKeys> {
    const old = await connectRelease(release, cluster);
    for (const name of ['placed', 'misplaced']) {
      await (await old.partitioned(name, 2, { compact: true })).append(value, { key });
    }
    await old.log('misplaced/0').appendBatch([{ key, tombstone: true }]);
    await old.close();
    return new PlacedKeys(await connectRelease(currentRelease, cluster));
  }

  /** The old release would accept keys that the lookups in a closed log miss. */
  async work(): Promise<void> {
    deepStrictEqual(await this.#placementAfterWrite('placed'), undefined);
  }

  async finish(): Promise<void> {
    const client = this.#client;
    await until('the log refuses misplaced keys', async () => (await this.#placementAfterWrite('placed')) === 'hash');
    await rejects(client.log('placed/0').append(value, { key }), /expected a key in partition 1/);
    deepStrictEqual(await client.lookup('misplaced', key), undefined);
    deepStrictEqual(await this.#placementAfterWrite('misplaced'), undefined);
    await client.log('misplaced/0').append(value, { key });
    for (const name of ['placed', 'misplaced']) await client.logs.delete(name);
    await client.close();
  }

  async #placementAfterWrite(name: string): Promise<string | undefined> {
    await this.#client.log(name).append(value, { key });
    return (await this.#client.logs.describe(name)).keyPlacement;
  }
}
