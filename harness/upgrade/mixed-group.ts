import { deepStrictEqual } from 'node:assert';
import type { Commitlog, Consumer } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { connectRelease, currentRelease } from './release.js';

const inputs = ['mixed/0', 'mixed/1'];
const output = 'mixed-results';
const codec = { encode: (value: Uint8Array) => value, decode: (value: Uint8Array) => value };

type Age = 'old' | 'new';

/** A consumer group whose members have the SDKs of two releases, through an upgrade. */
export class MixedGroup {
  readonly #clients: Readonly<Record<Age, Commitlog>>;
  readonly #members = new Map<Age, Consumer<Uint8Array>>();
  readonly #failures: unknown[] = [];
  /** Number of records in each input. */
  #count = 0;

  private constructor(clients: Readonly<Record<Age, Commitlog>>) {
    this.#clients = clients;
  }

  /** @param release the directory of a release that has consumer groups */
  static async start(cluster: ProcessCluster, release: string): Promise<MixedGroup> {
    const clients = { old: await connectRelease(release, cluster), new: await connectRelease(currentRelease, cluster) };
    for (const log of [...inputs, output]) await clients.old.logs.create(log, {});
    const group = new MixedGroup(clients);
    group.#join('old');
    group.#join('new');
    await group.work();
    return group;
  }

  /** Makes each member process a new record. @throws Error if a member has stopped */
  async work(): Promise<void> {
    const members = [...this.#members.values()];
    await this.#until('the members share the logs', () =>
      members.every(({ logs }) => logs.length === inputs.length / members.length),
    );
    for (const log of inputs) await this.#clients.new.log(log).append(Buffer.from(`${log} ${this.#count}`));
    this.#count += 1;
    const done = () => members.flatMap(({ logs }) => logs).filter(({ cursor }) => cursor === this.#count);
    await this.#until('the members have processed all records', () => done().length === inputs.length);
  }

  /**
   * Lets each SDK take over from the other, and removes the logs.
   *
   * @throws Error unless each record has one result, in order
   */
  async finish(): Promise<void> {
    await this.work();
    await this.#leave('old');
    await this.work();
    await this.#leave('new');
    this.#join('old');
    await this.work();
    await this.#leave('old');
    const client = this.#clients.new;
    const results: string[] = [];
    for await (const { value } of client.log(output).read({ from: 'start' })) results.push(`${Buffer.from(value)}`);
    for (const log of inputs) {
      const expected = Array.from({ length: this.#count }, (_, at) => `${log} ${at}`);
      deepStrictEqual(
        results.filter((result) => result.startsWith(log)),
        expected,
      );
    }
    for (const log of [...inputs, output]) await client.logs.delete(log);
    for (const each of Object.values(this.#clients)) await each.close();
  }

  #join(age: Age): void {
    const member = this.#clients[age].consumer({ group: 'mixed', logs: 'mixed/*' });
    this.#members.set(age, member);
    member.transform({ to: output, codec }, ({ value }) => ({ value })).catch((error) => this.#failures.push(error));
  }

  async #leave(age: Age): Promise<void> {
    await this.#members.get(age)!.close();
    this.#members.delete(age);
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    await until(what, async () => this.#failures.length > 0 || holds());
    deepStrictEqual(this.#failures, []);
  }
}
