import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { currentRelease, runRelease, since, valuesOf } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

/** By their names: a log in a shared group, and one with a group of its own. */
const replicasOf = { small: 3, own: 5 } as const;

/** These logs stay until the end of the test. */
export const namedLogs: readonly string[] = Object.keys(replicasOf);

/** Plain logs, a deleted one, and the cursor of a consumer group. */
export class NamedLogs implements StoredData {
  readonly #cluster: ProcessCluster;
  readonly #isGroupBackedUp: boolean;
  readonly #values = ['old'];

  private constructor(cluster: ProcessCluster, isGroupBackedUp: boolean) {
    this.#cluster = cluster;
    this.#isGroupBackedUp = isGroupBackedUp;
  }

  static async write({ cluster, release, protocol, client }: Writer): Promise<NamedLogs> {
    for (const [name, replicas] of Object.entries({ ...replicasOf, deleted: 3 } as const)) {
      await client.logs.create(name, { replicas });
      await client.log(name).append(Buffer.from('old'));
    }
    await client.logs.delete('deleted');
    await runRelease(cluster, release, 'consume --log small --group billing --no-follow');
    return new NamedLogs(cluster, protocol >= since.groupsInBackups);
  }

  async work({ all }: Clients): Promise<void> {
    for (const client of all) {
      const value = `later ${this.#values.length}`;
      for (const name of namedLogs) await client.log(name).append(Buffer.from(value));
      this.#values.push(value);
      for (const name of namedLogs) deepStrictEqual(await valuesOf(client, name, 'linearizable'), this.#values);
    }
  }

  async finish(clients: Clients): Promise<void> {
    const { successor } = clients;
    await this.work(clients);
    await successor.logs.undelete('deleted');
    deepStrictEqual(await valuesOf(successor, 'deleted', 'linearizable'), ['old']);
    const unread = await runRelease(this.#cluster, currentRelease, 'consume --log small --group billing --no-follow');
    deepStrictEqual(unread, `${this.#values.slice(1).join('\n')}\n`);
    await runRelease(this.#cluster, currentRelease, 'cluster verify');
  }

  async requireRestored(client: Commitlog): Promise<void> {
    for (const name of namedLogs) deepStrictEqual(await valuesOf(client, name, 'linearizable'), ['old']);
    if (this.#isGroupBackedUp) deepStrictEqual((await client.groups.describe('billing'))?.logs[0]?.cursor, 1);
  }
}
