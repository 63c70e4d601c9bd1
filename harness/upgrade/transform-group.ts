import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import { until } from '../cluster/waiting.js';
import { valuesOf } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

const inputs = ['inputs/0', 'inputs/1'];
const output = 'results';
const codec = { encode: (value: Uint8Array) => value, decode: (value: Uint8Array) => value };

/** A consumer group that writes exactly one result for each record, whichever SDKs it has. */
export class TransformGroup implements StoredData {
  /** Number of records in each input. */
  #count = 0;

  static async write({ client }: Writer): Promise<TransformGroup> {
    for (const log of [...inputs, output]) await client.logs.create(log, {});
    const group = new TransformGroup();
    await group.#advance([client]);
    return group;
  }

  async work({ all }: Clients): Promise<void> {
    await this.#advance(all);
  }

  /** Lets each SDK take over from the other, and removes the logs. */
  async finish({ successor, all }: Clients): Promise<void> {
    for (const client of all) await this.#advance([client]);
    await requireResults(successor, this.#count);
    for (const log of [...inputs, output]) await successor.logs.delete(log);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    await requireResults(client, 1);
  }

  /** Starts a member with each client, and makes each of them process a new record. */
  async #advance(clients: readonly Commitlog[]): Promise<void> {
    const members = clients.map((client) => client.consumer({ group: 'transform', logs: 'inputs/*' }));
    const running = Promise.all(
      members.map((member) => member.transform({ to: output, codec }, ({ value }) => ({ value }))),
    );
    const wait = (what: string, holds: () => boolean) => Promise.race([running, until(what, holds)]);
    await wait('the members share the logs', () =>
      members.every(({ logs }) => logs.length === inputs.length / members.length),
    );
    for (const log of inputs) await clients[0]!.log(log).append(Buffer.from(`${log} ${this.#count}`));
    this.#count += 1;
    const done = () => members.flatMap(({ logs }) => logs).filter(({ cursor }) => cursor === this.#count);
    await wait('the members have processed all records', () => done().length === inputs.length);
    await Promise.all([running, ...members.map((member) => member.close())]);
  }
}

async function requireResults(client: Commitlog, count: number): Promise<void> {
  const results = await valuesOf(client, output, 'linearizable');
  for (const log of inputs) {
    deepStrictEqual(
      results.filter((result) => result.startsWith(log)),
      Array.from({ length: count }, (_, at) => `${log} ${at}`),
    );
  }
}
