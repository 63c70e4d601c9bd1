import { deepStrictEqual } from 'node:assert';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { currentRelease, runRelease } from './release.js';

/** By their names: a log in a shared group, and one with a group of its own. */
const replicasOf = { small: 3, own: 5 };
const names = Object.keys(replicasOf);

/** The logs besides `default`, a consumer group and a backup, through an upgrade. */
export class NamedLogs {
  readonly #cluster: ProcessCluster;
  readonly #release: string;

  /** @param release the directory of a release that has a catalog */
  constructor(cluster: ProcessCluster, release: string) {
    this.#cluster = cluster;
    this.#release = release;
  }

  /** The old release writes everything. */
  async write(): Promise<void> {
    for (const [name, replicas] of Object.entries({ ...replicasOf, deleted: 3 })) {
      await this.#run(this.#release, `log create ${name} --replicas ${replicas}`);
      await this.#run(this.#release, `produce --log ${name}`, 'old\n');
    }
    await this.#run(this.#release, 'consume --log small --group billing --no-follow');
    await this.#run(this.#release, 'backup backup');
  }

  /** Call this while nodes of both releases run. */
  async useMixed(): Promise<void> {
    await this.#run(currentRelease, 'cluster status --wait 2min');
    for (const name of names) await this.#run(currentRelease, `produce --log ${name}`, 'mixed\n');
    await this.#run(currentRelease, 'log delete deleted --yes');
  }

  /** @throws Error if the upgraded cluster, or a restore of the old backup, lacks something */
  async requireWhole(): Promise<void> {
    await this.#run(this.#release, 'cluster status --wait 2min');
    await this.#run(this.#release, 'log undelete deleted');
    const read = (flags: string): Promise<string> => this.#run(this.#release, `consume ${flags}`);
    for (const name of names) deepStrictEqual(await read(`--log ${name} --linearizable`), 'old\nmixed\n');
    deepStrictEqual(await read('--log deleted --linearizable'), 'old\n');
    deepStrictEqual(await read('--log small --group billing --no-follow'), 'mixed\n');
    await this.#run(currentRelease, 'cluster verify');
    deepStrictEqual(await this.#restored('old'), { small: 1, own: 1, deleted: 1 });
    await this.#run(currentRelease, 'backup backup');
    deepStrictEqual(await this.#restored('continued'), { small: 2, own: 2, deleted: 1 });
  }

  /** The number of records that a restore returns, by the name of the log. */
  async #restored(dir: string): Promise<Record<string, number>> {
    const out = await this.#run(currentRelease, `restore backup ${dir} --node-id n1 --json`);
    const { logs } = JSON.parse(out) as { logs: { log: string; records: number }[] };
    return Object.fromEntries(logs.filter(({ log }) => log !== 'default').map(({ log, records }) => [log, records]));
  }

  #run(release: string, line: string, input?: string): Promise<string> {
    return runRelease(this.#cluster, release, line, { input });
  }
}
