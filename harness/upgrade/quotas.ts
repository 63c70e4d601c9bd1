import { deepStrictEqual, rejects } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { sdkSettingsOf } from '../cluster/sdk.js';
import { until } from '../cluster/waiting.js';
import { currentRelease, sdkOf } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

/** The other clients of the test are `writer`, so these rates do not slow them down. */
const subject = 'reader';
const readBytesPerSecond = 1000;

/** A quota of each kind. */
export class Quotas implements StoredData {
  readonly #cluster: ProcessCluster;
  #appendBytesPerSecond = 1_000_000;

  private constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  static async write({ cluster, client: old }: Writer): Promise<Quotas> {
    const quotas = new Quotas(cluster);
    await old.quotas.set('append', subject, quotas.#appendBytesPerSecond);
    await old.quotas.set('read', subject, readBytesPerSecond);
    await old.quotas.set('logs', 'limited/*', 1);
    await old.logs.create('limited/first', {});
    return quotas;
  }

  /** Checks the quotas with each SDK, and changes one. */
  async work({ all }: Clients): Promise<void> {
    for (const client of all) {
      const { quotas } = await client.quotas.list();
      deepStrictEqual(quotas, [
        { kind: 'append', name: subject, limit: this.#appendBytesPerSecond },
        { kind: 'logs', name: 'limited/*', limit: 1, used: 1 },
        { kind: 'read', name: subject, limit: readBytesPerSecond },
      ]);
      await rejects(client.logs.create('limited/second', {}), { code: 'LIMIT_REACHED' });
      this.#appendBytesPerSecond += 1;
      await client.quotas.set('append', subject, this.#appendBytesPerSecond);
    }
  }

  async finish(clients: Clients): Promise<void> {
    await this.work(clients);
    const client = clients.successor;
    await this.#requireThrottled(client);
    for (const { kind, name } of (await client.quotas.list()).quotas) await client.quotas.delete(kind, name);
    await client.logs.delete('limited/first');
  }

  /** Quotas are not part of a backup. */
  async requireRestored(client: Commitlog): Promise<void> {
    deepStrictEqual((await client.quotas.list()).quotas, []);
  }

  async #requireThrottled(admin: Commitlog): Promise<void> {
    const { connect } = await sdkOf(currentRelease);
    await using reader = await connect({ ...sdkSettingsOf(this.#cluster), tls: this.#cluster.tlsFiles(subject) });
    const stop = new AbortController();
    const read = async (): Promise<void> => {
      for await (const _ of reader.log('default').read({ from: 'start', signal: stop.signal }));
    };
    // The log has megabytes, so only the abort ends the read.
    const reading = read().catch((error: unknown) => stop.signal.aborted || Promise.reject(error));
    const isThrottled = async (): Promise<boolean> =>
      (await admin.quotas.list()).throttled.some((each) => each.subject === subject && each.kind === 'read');
    await Promise.all([reading, until(`${subject} is throttled`, isThrottled).finally(() => stop.abort())]);
  }
}
