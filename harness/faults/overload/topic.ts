import type { Commitlog } from '@commitlog/client';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { until } from '../../cluster/waiting.js';
import { recordsIn, responsesOf } from '../stored-log.js';
import { Tally, type TopicShape } from './tally.js';

/** A partition gets 12.8 MB, so it leaves its carrier while its producer is busy. */
export const shape: TopicShape = { partitions: 3, records: 75_000, valueBytes: 512 };

/** A topic that one producer fills once. */
export class Topic {
  readonly name: string;
  readonly tally = new Tally(shape);
  readonly #cluster: ProcessCluster;
  readonly #sdk: Commitlog;
  /** By partition: the offset after the last record that was read. */
  readonly #ends = Array.from({ length: shape.partitions }, () => 0);

  constructor(name: string, { cluster, sdk }: { readonly cluster: ProcessCluster; readonly sdk: Commitlog }) {
    this.name = name;
    this.#cluster = cluster;
    this.#sdk = sdk;
  }

  async create(): Promise<void> {
    await this.#repeated('is created', () => this.#sdk.partitioned(this.name, shape.partitions));
  }

  /** Adds the records to the tally that were stored since the last call. */
  async read(): Promise<void> {
    for (const [partition, from] of this.#ends.entries()) {
      const log = `${this.name}/${partition}`;
      for (const bytes of await responsesOf(this.#cluster, this.#readerOf(partition), { log, from })) {
        for (const [offset, value] of recordsIn(bytes)) {
          this.tally.stored(partition, value);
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
