import { deepStrictEqual } from 'node:assert';
import type { S3Server } from '@commitlog/bucket/test-server';
import type { Commitlog } from '@commitlog/client';
import { ArchivedLog } from './archived-log.js';
import { type Copied, requireCutRefused } from './backup-cuts.js';
import { withRestored } from './old-backup.js';
import { currentRelease, runRelease, since } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

type CopiedLog = Copied['logs'][number];

/** An archived log, and a backup of the cluster in a bucket. */
export class BucketData implements StoredData {
  readonly #writer: Writer;
  readonly #server: S3Server;
  readonly #archived: ArchivedLog;
  readonly #backupUrl: string;
  /** The logs that the old release has backed up. */
  #backedUp: readonly CopiedLog[] = [];

  private constructor(writer: Writer, server: S3Server, archived: ArchivedLog) {
    this.#writer = writer;
    this.#server = server;
    this.#archived = archived;
    this.#backupUrl = server.newUrl();
  }

  /** Call this after the old release has written its other data, so that the backup has it. */
  static async write(writer: Writer, server: S3Server): Promise<BucketData> {
    await server.start();
    const data = new BucketData(writer, server, await ArchivedLog.write(writer));
    data.#backedUp = await data.#copy(writer.release, `backup ${data.#backupUrl}`);
    deepStrictEqual(data.#archivedIn(data.#backedUp).nextOffset, data.#archived.endOffset);
    return data;
  }

  async work(clients: Clients): Promise<void> {
    await this.#archived.work(clients);
  }

  async finish(clients: Clients): Promise<void> {
    await Promise.all([this.#archived.extend(clients.successor), this.#requireOldBackup()]);
    await this.#continueBackup();
    await this.#archived.finish(clients);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    await this.#archived.requireRestored(client);
  }

  /** This release verifies and restores the backup as the old release has left it. */
  async #requireOldBackup(): Promise<void> {
    await this.#run(currentRelease, `log verify ${this.#backupUrl}`);
    const restored = await this.#copy(currentRelease, `restore ${this.#backupUrl} old-from-bucket --node-id n1`);
    deepStrictEqual(offsetsOf(restored), offsetsOf(this.#backedUp));
  }

  /** This release adds only the new records, and a cluster from that backup serves all. */
  async #continueBackup(): Promise<void> {
    const { endOffset } = this.#archived;
    const { isCut, logs }: Copied = JSON.parse(await this.#run(currentRelease, `backup ${this.#backupUrl} --json`));
    const { nextOffset, added } = this.#archivedIn(logs);
    const newRecords = endOffset - this.#archivedIn(this.#backedUp).nextOffset;
    deepStrictEqual({ isCut, nextOffset, added }, { isCut: true, nextOffset: endOffset, added: newRecords });
    if (this.#writer.protocol < since.backupCuts) {
      await requireCutRefused(this.#writer, this.#backupUrl, this.#server.environment);
    }
    const archiveUrl = this.#server.newUrl();
    const settings = {
      name: 'restored-from-bucket',
      source: `${this.#backupUrl} --log ${this.#archived.name} --archive ${archiveUrl}`,
      environment: { ...this.#server.environment, COMMITLOG_ARCHIVE_URL: archiveUrl },
    };
    await withRestored(this.#writer.cluster, settings, (restored) => this.#archived.requireCurrent(restored));
  }

  #archivedIn(logs: readonly CopiedLog[]): CopiedLog {
    const found = logs.find(({ log }) => log === this.#archived.name);
    if (found === undefined) throw new Error(`expected the archived log in the backup, found ${JSON.stringify(logs)}`);
    return found;
  }

  async #copy(release: string, line: string): Promise<readonly CopiedLog[]> {
    return JSON.parse(await this.#run(release, `${line} --json`)).logs;
  }

  #run(release: string, line: string): Promise<string> {
    return runRelease(this.#writer.cluster, release, line, { environment: this.#server.environment });
  }
}

function offsetsOf(logs: readonly CopiedLog[]): Record<string, string> {
  return Object.fromEntries(logs.map(({ log, firstOffset, nextOffset }) => [log, `${firstOffset} to ${nextOffset}`]));
}
