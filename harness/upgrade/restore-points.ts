import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { currentRelease, runRelease, valuesOf } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

const backup = 'backup-with-points';
const log = 'points';

/** A backup with several restore points, between which a log has grown and was trimmed. */
export class RestorePoints implements StoredData {
  readonly #cluster: ProcessCluster;
  /** The values of the log, by the time of each point. */
  readonly #points = new Map<string, readonly string[]>();
  /** The points as the old release lists them. */
  #listed: readonly unknown[] = [];

  private constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  static async write({ cluster, release, client }: Writer): Promise<RestorePoints> {
    const data = new RestorePoints(cluster);
    await client.logs.create(log, {});
    await data.#addPoint(client, release, ['first']);
    await client.logs.trim(log, { before: 1 });
    await data.#addPoint(client, release, ['second']);
    data.#listed = await data.#list(release);
    deepStrictEqual(data.#listed.length, 2);
    return data;
  }

  /** Only `finish` continues the backup, because a run would wait for the open transactions. */
  async work(): Promise<void> {
    deepStrictEqual(await this.#list(currentRelease), this.#listed);
  }

  /** This release adds a point, and restores the log as it was at each one. */
  async finish({ successor: client }: Clients): Promise<void> {
    await this.#addPoint(client, currentRelease, ['second', 'third']);
    await runRelease(this.#cluster, currentRelease, `log verify ${backup}`);
    for (const [at, [point, values]] of [...this.#points].entries()) {
      const copy = `${log}-${at}`;
      await runRelease(this.#cluster, currentRelease, `log restore ${log} --from ${backup} --at ${point} --as ${copy}`);
      deepStrictEqual(await valuesOf(client, copy, 'linearizable'), values);
      await client.logs.delete(copy);
    }
    await client.logs.delete(log);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    deepStrictEqual(await valuesOf(client, log, 'linearizable'), ['second']);
  }

  /** @param values all values that the log has once the last one is appended */
  async #addPoint(client: Commitlog, release: string, values: readonly string[]): Promise<void> {
    await client.log(log).append(Buffer.from(values.at(-1)!));
    const { point } = JSON.parse(await runRelease(this.#cluster, release, `backup ${backup} --json`));
    this.#points.set(point, values);
  }

  async #list(release: string): Promise<unknown[]> {
    return JSON.parse(await runRelease(this.#cluster, release, `backup ${backup} --list --log ${log} --json`)).points;
  }
}
