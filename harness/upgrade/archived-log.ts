import { deepStrictEqual, ok } from 'node:assert';
import { createHash, randomBytes } from 'node:crypto';
import { adminV1 } from '@commitlog/api';
import type { Commitlog } from '@commitlog/client';
import { leaderOf } from '../cluster/log-leader.js';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { connectRelease, currentRelease } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

const name = 'archived';
const afterMs = 1000;
/**
 * A leader looks for records to upload every 30 s, and also after its first 64 KiB of appends. A
 * record of this size saves the test that wait.
 */
const triggerBytes = 64 * 1024;

/** A log whose archive has objects of both releases, and a start inside the first object. */
export class ArchivedLog implements StoredData {
  readonly name: string = name;
  readonly #cluster: ProcessCluster;
  /** The records that were not trimmed, as `<offset> <hash>`. */
  readonly #records: string[] = [];
  #backedUp: readonly string[] = [];
  #endOffset = 0;

  private constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  static async write({ cluster, client: old }: Writer): Promise<ArchivedLog> {
    const log = new ArchivedLog(cluster);
    await old.logs.create(name, { archive: { afterMs } });
    await log.#appendAndArchive(old);
    await old.logs.trim(name, { before: 2 });
    log.#records.splice(0, 2);
    log.#backedUp = [...log.#records];
    return log;
  }

  /** The offset of the next record. */
  get endOffset(): number {
    return this.#endOffset;
  }

  async work({ all }: Clients): Promise<void> {
    for (const client of all) await this.#append(client);
    for (const client of all) await requireRecords(client, this.#records);
  }

  /** Makes the upgraded nodes add an object to the archive. */
  async extend(client: Commitlog): Promise<void> {
    await this.#appendAndArchive(client);
    await this.requireCurrent(this.#cluster);
  }

  /** Checks that a cluster has all records so far, and serves some of them from its bucket. */
  async requireCurrent(cluster: ProcessCluster): Promise<void> {
    await using client = await connectRelease(currentRelease, cluster);
    deepStrictEqual((await client.logs.describe(name))?.archive, { afterMs });
    await requireRecords(client, this.#records);
    ok((await cluster.total('commitlog_archive_read_bytes_total')) > 0, 'expected a read from the bucket');
  }

  async finish(clients: Clients): Promise<void> {
    await this.work(clients);
    await clients.successor.logs.delete(name);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    await requireRecords(client, this.#backedUp);
  }

  /** Appends records, and waits until the leader has them only in the bucket. */
  async #appendAndArchive(client: Commitlog): Promise<void> {
    for (let count = 0; count < 10; count += 1) await this.#append(client);
    const endOffset = this.#endOffset;
    // A leader uploads less than a full object only at twice the configured age.
    const overdueAtMs = Date.now() + 2 * afterMs;
    await until('the records are overdue', () => Date.now() > overdueAtMs);
    await this.#append(client, triggerBytes);
    await until(`the records before offset ${endOffset} are archived`, async () => {
      const admin = this.#cluster.client(await leaderOf(this.#cluster, name), adminV1.AdminServiceDefinition);
      const { localStartOffset = 0n } = await admin.getLogInfo({ log: name });
      return localStartOffset >= endOffset;
    });
  }

  async #append(client: Commitlog, bytes = 100): Promise<void> {
    // Compression would shrink a regular value.
    const value = randomBytes(bytes);
    const { offset } = await client.log(name).append(value);
    this.#records.push(summaryOf(offset, value));
    this.#endOffset = offset + 1;
  }
}

function summaryOf(offset: number, value: Uint8Array): string {
  return `${offset} ${createHash('sha1').update(value).digest('hex')}`;
}

async function requireRecords(client: Commitlog, expected: readonly string[]): Promise<void> {
  const found: string[] = [];
  for await (const { offset, value } of client.log(name).read({ from: 'start', consistency: 'linearizable' })) {
    found.push(summaryOf(offset, value));
  }
  deepStrictEqual(found, expected);
}
