import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import kafkajs, { type Kafka, type Producer, type Transaction } from 'kafkajs';
import { kafkajsOf, patientKafkajs, whileConnected } from '../cluster/kafka-access.js';
import { eventually } from '../cluster/waiting.js';
import { valuesOf } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

/** No transaction times out during the test. */
const timeoutMs = 1_800_000;

/** What readers get from each log while the transactions are open. */
const stableValues = ['committed', 'after the abort'];

/**
 * Two logs with a committed transaction, an aborted one, and two that stay open while the nodes are
 * replaced. Afterwards, its producer commits one of these, and an operator aborts the other.
 */
export class Transactions implements StoredData {
  readonly #name: string;
  /** One log in a shared group, and one with its own. */
  readonly #logs: readonly string[];
  readonly #kafka: Kafka;
  readonly #producers: Producer[] = [];
  #toCommit: Transaction | undefined;
  /** The open transactions, as the release that began them lists them. */
  #listed: readonly object[] = [];

  private constructor(name: string, kafka: Kafka) {
    this.#name = name;
    this.#logs = [`${name}-small`, `${name}-own`];
    this.#kafka = kafka;
  }

  /** Writes the transactions that end at once. Call {@link open} next. */
  static async write({ cluster, client: writer }: Writer, name: string): Promise<Transactions> {
    const data = new Transactions(name, await kafkajsOf(cluster, patientKafkajs));
    for (const [at, log] of data.#logs.entries()) await writer.logs.create(log, { replicas: at === 0 ? 3 : 5 });
    await writer.transaction(data.#logs.map((log) => ({ log, records: [{ value: Buffer.from('committed') }] })));
    await (await data.#begin('aborted')).abort();
    await data.#append(writer, 'after the abort');
    return data;
  }

  /** From now on, a backup of the cluster waits until {@link finish} has ended. */
  async open(writer: Commitlog): Promise<void> {
    this.#toCommit = await this.#begin('to-commit');
    const topics = [{ topic: this.#logs[0]!, partitions: [{ partition: 0, offset: '1' }] }];
    await this.#toCommit.sendOffsets({ consumerGroupId: this.#name, topics });
    await this.#begin('to-abort');
    await this.#append(writer, 'behind the open ones');
    await eventually(async () => {
      this.#listed = await this.#unfinished(writer);
      deepStrictEqual(this.#listed.length, 2);
    });
    await this.work({ successor: writer, all: [writer] });
  }

  async work({ all }: Clients): Promise<void> {
    for (const client of all) {
      deepStrictEqual(await this.#unfinished(client), this.#listed);
      await this.#requireValues(client, stableValues);
    }
    deepStrictEqual(await this.#groupOffset(), '-1');
  }

  async finish(clients: Clients): Promise<void> {
    const { successor, all } = clients;
    await this.work(clients);
    await this.#toCommit!.commit();
    await successor.transactions.abort(`${this.#name}-to-abort`);
    for (const client of all) await this.#requireValues(client, [...stableValues, 'to-commit', 'behind the open ones']);
    await eventually(async () => deepStrictEqual(await this.#unfinished(successor), []));
    deepStrictEqual(await this.#groupOffset(), '1');
    for (const producer of this.#producers) await producer.disconnect();
    await successor.groups.delete(this.#name);
    for (const log of this.#logs) await successor.logs.delete(log);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    await this.#requireValues(client, stableValues);
  }

  /** Begins a transaction that appends its label to both logs. */
  async #begin(label: string): Promise<Transaction> {
    const producer = this.#kafka.producer({
      transactionalId: `${this.#name}-${label}`,
      transactionTimeout: timeoutMs,
      createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
    });
    this.#producers.push(producer);
    await producer.connect();
    const transaction = await producer.transaction();
    for (const topic of this.#logs) await transaction.send({ topic, messages: [{ value: label }] });
    return transaction;
  }

  async #append(writer: Commitlog, value: string): Promise<void> {
    for (const log of this.#logs) await writer.log(log).append(Buffer.from(value));
  }

  /** A linearizable read would wait for the open transactions, and any other may lag behind. */
  async #requireValues(client: Commitlog, expected: readonly string[]): Promise<void> {
    for (const log of this.#logs) await eventually(async () => deepStrictEqual(await valuesOf(client, log), expected));
  }

  async #unfinished(client: Commitlog): Promise<object[]> {
    const found: object[] = [];
    for await (const { id, state, deadlineMs, logs } of client.transactions.list({ log: this.#logs[0]! }))
      found.push({ id, state, deadlineMs, logs: logs.toSorted() });
    return found;
  }

  /** `-1` if the group has none. */
  async #groupOffset(): Promise<string | undefined> {
    const request = { groupId: this.#name, topics: [this.#logs[0]!] };
    const [topic] = await whileConnected(this.#kafka.admin(), (admin) => admin.fetchOffsets(request));
    return topic?.partitions[0]?.offset;
  }
}
