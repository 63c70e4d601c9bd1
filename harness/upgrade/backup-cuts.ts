import { deepStrictEqual, match, rejects } from 'node:assert';
import { peerProtocol } from '@commitlog/api/peer';
import type { S3Server } from '@commitlog/bucket/test-server';
import type { Commitlog } from '@commitlog/client';
import { currentRelease, runRelease, since } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

/** Compacted, because the backup of one plain log takes no cut. */
const log = 'cut-keys';

/** What `backup` and `restore` print. Only `backup` has `isCut` and `added`. */
export interface Copied {
  readonly isCut?: boolean;
  readonly logs: readonly {
    readonly log: string;
    readonly firstOffset: number;
    readonly nextOffset: number;
    readonly added?: number;
  }[];
}

type OldRelease = Pick<Writer, 'cluster' | 'release'>;

/**
 * Until the upgrade is final, an operator may go back, so the old release must be able to restore
 * the backups of this one. These have one log, because a backup of all would wait for the
 * transactions that stay open during the upgrade.
 */
export class BackupsWithoutCut implements StoredData {
  readonly #writer: Writer;
  /** A directory, and a bucket if there is a server. */
  readonly #places: readonly string[];
  readonly #environment: NodeJS.ProcessEnv;
  #records = 0;

  private constructor(writer: Writer, server: S3Server | undefined) {
    this.#writer = writer;
    this.#places = ['backup-without-cut', ...(server ? [server.newUrl()] : [])];
    this.#environment = server?.environment ?? {};
  }

  /** Whether this release works with the nodes of that protocol number, which take no cuts. */
  static concerns(protocol: number): boolean {
    return protocol >= peerProtocol.min && protocol < since.backupCuts;
  }

  /** Also backs up all logs from the old nodes, so call it before transactions stay open. */
  static async write(writer: Writer, server: S3Server | undefined): Promise<BackupsWithoutCut> {
    const data = new BackupsWithoutCut(writer, server);
    await writer.client.logs.create(log, { compact: true });
    await data.#append(writer.client);
    await data.#requireNoCut('backup-of-old-nodes', '');
    return data;
  }

  async work({ successor }: Clients): Promise<void> {
    await this.#append(successor);
    await Promise.all(this.#places.map((place) => this.#requireNoCut(place, ` --log ${log}`)));
  }

  /** The first cut continues those backups. */
  async finish({ successor }: Clients): Promise<void> {
    await this.#append(successor);
    const requireCut = async (place: string): Promise<void> => {
      const { isCut, logs } = await this.#copy(currentRelease, `backup ${place}`);
      deepStrictEqual({ isCut, added: logs.map(({ added }) => added) }, { isCut: true, added: [1] });
    };
    await Promise.all(this.#places.map(requireCut));
    await successor.logs.delete(log);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    deepStrictEqual(`${(await client.log(log).get(0)).key}`, 'key-0');
  }

  /** Each record has its own key, so that no compaction begins another copy. */
  async #append(client: Commitlog): Promise<void> {
    await client.log(log).appendBatch([{ key: `key-${this.#records++}`, value: Buffer.from('value') }]);
  }

  async #requireNoCut(place: string, flags: string): Promise<void> {
    let messages = '';
    const backedUp = await this.#copy(currentRelease, `backup ${place}${flags}`, (text) => {
      messages = text;
    });
    deepStrictEqual(backedUp.isCut, false);
    match(messages, /warning: the restore point is not the cluster at one instant, because the upgrade/);
    const restored = await this.#copy(this.#writer.release, `restore ${place} ${newDirectory()} --node-id n1`);
    const endsOf = ({ logs }: Copied) => new Map(logs.map((each) => [each.log, each.nextOffset]));
    deepStrictEqual(endsOf(restored).get(log), this.#records);
    for (const [name, end] of endsOf(backedUp)) deepStrictEqual([name, endsOf(restored).get(name) ?? 0], [name, end]);
  }

  async #copy(release: string, line: string, onMessages?: (text: string) => void): Promise<Copied> {
    const options = { environment: this.#environment, onMessages };
    return JSON.parse(await runRelease(this.#writer.cluster, release, `${line} --json`, options));
  }
}

/**
 * An old release would restore the records of transactions that were undecided at a cut. So it must
 * refuse such a backup, and must not take its list for a damaged one that a run may replace.
 */
export async function requireCutRefused(
  { cluster, release }: OldRelease,
  place: string,
  environment: NodeJS.ProcessEnv = {},
): Promise<void> {
  const refusal = { stderr: /expected (format )?version .*found/ };
  for (const line of [`restore ${place} ${newDirectory()} --node-id n1`, `backup ${place}`]) {
    await rejects(runRelease(cluster, release, line, { environment }), refusal, `the old release has run ${line}`);
  }
}

function newDirectory(): string {
  return `restored-${crypto.randomUUID()}`;
}
