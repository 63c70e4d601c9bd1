import type { Commitlog } from '@commitlog/client';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { until } from '../../cluster/waiting.js';
import { Checker, type Counts } from '../../load/checker.js';
import { Ledger, type Numbered } from '../../load/ledger.js';
import { recordsIn, responsesOf } from '../stored-log.js';

/** What each producer writes to each of its topics. */
export interface TopicShape {
  readonly partitions: number;
  /** Record `n` goes to partition `n % partitions`. Its value is `n`, padded with dots. */
  readonly records: number;
  readonly valueBytes: number;
}

/** A partition gets 12.8 MB, so it leaves its carrier while its producer is busy. */
export const shape: TopicShape = { partitions: 3, records: 75_000, valueBytes: 512 };

/** A topic that one producer fills once. */
export class Topic {
  readonly name: string;
  /** Each partition is a key. */
  readonly ledger: Ledger = new Ledger();
  readonly #checker: Checker = new Checker(this.ledger);
  readonly #cluster: ProcessCluster;
  readonly #sdk: Commitlog;
  /** By partition: the offset after the last record that was read. */
  readonly #ends = Array.from({ length: shape.partitions }, () => 0);

  constructor(name: string, { cluster, sdk }: { readonly cluster: ProcessCluster; readonly sdk: Commitlog }) {
    this.name = name;
    this.#cluster = cluster;
    this.#sdk = sdk;
    for (const partition of this.#ends.keys()) this.ledger.take(`${partition}`, shape.records / shape.partitions);
  }

  /** Valid once the topic is full, and was read. */
  get counts(): Counts {
    return this.#checker.counts();
  }

  /** Notes a record that was not acknowledged. It may be stored or not. */
  noteFailed(number: number): void {
    this.ledger.note(recordOf(number), 'optional');
  }

  /** Notes that all other records were acknowledged. */
  noteFull(): void {
    for (const record of this.ledger.records('sent')) this.ledger.note(record, 'acknowledged');
  }

  async create(): Promise<void> {
    await this.#repeated('is created', () => this.#sdk.partitioned(this.name, shape.partitions));
  }

  /** Checks the records that were stored since the last call. */
  async read(): Promise<void> {
    for (const [partition, from] of this.#ends.entries()) {
      const log = `${this.name}/${partition}`;
      for (const bytes of await responsesOf(this.#cluster, this.#readerOf(partition), { log, from })) {
        for (const [offset, value] of recordsIn(bytes)) {
          const record = recordOf(/^\d+$/.test(value) ? Number(value) : Number.NaN);
          if (record.key !== `${partition}`)
            throw new Error(`expected a record that was sent to ${log}, found "${value}"`);
          this.#checker.note(record);
          this.#ends[partition] = offset + 1;
        }
      }
    }
  }

  /** Frees the disk space of the records that were read. A deletion would hide late duplicates. */
  async trim(): Promise<void> {
    for (const [partition, before] of this.#ends.entries()) {
      await this.#repeated('is trimmed', () => this.#sdk.logs.trim(`${this.name}/${partition}`, { before }));
    }
  }

  #readerOf(partition: number): NodeProcess {
    const { nodes } = this.#cluster;
    return nodes[partition % nodes.length]!;
  }

  /** A busy cluster may miss the deadline of a call. The scenario judges only appends. */
  async #repeated(what: string, call: () => Promise<unknown>): Promise<void> {
    await until(`${this.name} ${what}`, async () => {
      await call().catch((error: unknown) => {
        console.error(`expected that ${this.name} ${what}, trying again: ${error}`);
        throw error;
      });
      return true;
    });
  }
}

function recordOf(number: number): Numbered {
  return { key: `${number % shape.partitions}`, number: Math.floor(number / shape.partitions) };
}
