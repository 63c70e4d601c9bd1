import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import type { BackedUpData } from './old-backup.js';
import { connectRelease, currentRelease, runRelease, valuesOf } from './release.js';

const backup = 'backup-with-points';
const log = 'points';

/** A backup with several restore points, between which a log has grown and was trimmed. */
export class RestorePoints implements BackedUpData {
  readonly #cluster: ProcessCluster;
  readonly #client: Commitlog;
  /** The values of the log, by the time of each point. */
  readonly #points = new Map<string, readonly string[]>();
  /** The points as the old release lists them. */
  #listed: readonly unknown[] = [];

  private constructor(cluster: ProcessCluster, client: Commitlog) {
    this.#cluster = cluster;
    this.#client = client;
  }

  /** @param release the directory of a release that stores restore points */
  static async write(cluster: ProcessCluster, release: string): Promise<RestorePoints> {
    const data = new RestorePoints(cluster, await connectRelease(currentRelease, cluster));
    await data.#client.logs.create(log, {});
    await data.#addPoint(release, ['first']);
    await data.#client.logs.trim(log, { before: 1 });
    await data.#addPoint(release, ['second']);
    data.#listed = await data.#list(release);
    deepStrictEqual(data.#listed.length, 2);
    return data;
  }

  /** Only `finish` continues the backup, because a run would wait for the open transactions. */
  async work(): Promise<void> {
    deepStrictEqual(await this.#list(currentRelease), this.#listed);
  }

  /** This release adds a point, and restores the log as it was at each one. */
  async finish(): Promise<void> {
    await this.#addPoint(currentRelease, ['second', 'third']);
    await runRelease(this.#cluster, currentRelease, `log verify ${backup}`);
    for (const [at, [point, values]] of [...this.#points].entries()) {
      const copy = `${log}-${at}`;
      await runRelease(this.#cluster, currentRelease, `log restore ${log} --from ${backup} --at ${point} --as ${copy}`);
      deepStrictEqual(await valuesOf(this.#client, copy, 'linearizable'), values);
      await this.#client.logs.delete(copy);
    }
    await this.#client.logs.delete(log);
    await this.#client.close();
  }

  async requireRestored(restored: ProcessCluster): Promise<void> {
    await using client = await connectRelease(currentRelease, restored);
    deepStrictEqual(await valuesOf(client, log, 'linearizable'), ['second']);
  }

  /** @param values all values that the log has once the last one is appended */
  async #addPoint(release: string, values: readonly string[]): Promise<void> {
    await this.#client.log(log).append(Buffer.from(values.at(-1)!));
    const { point } = JSON.parse(await runRelease(this.#cluster, release, `backup ${backup} --json`));
    this.#points.set(point, values);
  }

  async #list(release: string): Promise<unknown[]> {
    return JSON.parse(await runRelease(this.#cluster, release, `backup ${backup} --list --log ${log} --json`)).points;
  }
}
