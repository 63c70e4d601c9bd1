import { homesOf, type PartitionHash } from '@commitlog/api';
import type { CatalogLog, LogPartition } from '@commitlog/catalog';
import { partitionedNameOf } from '@commitlog/catalog/internal';
import { BatchError, headerBytes, isTombstone, producerIdOf, records } from '@commitlog/record';
import type { Clock, Logger } from '@commitlog/runtime';

export interface PartitionerCheckComponents {
  readonly clock: Clock;
  readonly logger?: Pick<Logger, 'warn'>;
}

/** What a node samples at most in one period. */
const budget = { periodMs: 10_000, batches: 200, bytes: 4 * 1024 * 1024 } as const;
const recordsPerBatch = 16;
const warnEveryMs = 3_600_000;
const warnedMax = 1000;

const settings: Readonly<Record<PartitionHash, string>> = {
  murmur2:
    'Set partitioner=murmur2_random in librdkafka (kcat, confluent-kafka), createPartitioner: Partitioners.DefaultPartitioner in kafkajs, partitioner: compatibilityPartitioner in @platformatic/kafka, or Producer.Partitioner = sarama.NewMurmur2Partitioner in sarama',
  crc32:
    'Set partitioner=consistent_random in librdkafka (kcat, confluent-kafka). Give other Kafka clients a partitioner (partitioner.class in Java) that returns the CRC-32 of the key modulo the number of partitions, or use a log with --hash murmur2',
};

/**
 * Warns of producers that choose other partitions for their keys than the log's hash does. In each
 * period it samples one batch for each producer and partition, so a busy producer hides no other.
 */
export class PartitionerCheck {
  readonly #with: PartitionerCheckComponents;
  readonly #sampled = new Set<string>();
  #sampledBytes = 0;
  #periodEndMs = Number.NEGATIVE_INFINITY;
  /** By the id of a partitioned log: the time of its last warning. */
  readonly #warnedMs = new Map<string, number>();

  constructor(components: PartitionerCheckComponents) {
    this.#with = components;
  }

  /** @param batch not checked yet */
  sample(log: CatalogLog, batch: Buffer): void {
    const { partition } = log;
    if (partition === undefined || partition.count === 1 || batch.length < headerBytes) return;
    try {
      if (this.#takes(log, batch) && hasStrayKey(batch, partition)) this.#warn(log, partition);
    } catch (error) {
      // The log refuses a batch that cannot be read.
      if (!(error instanceof BatchError)) throw error;
    }
  }

  #takes(log: CatalogLog, batch: Buffer): boolean {
    const nowMs = this.#with.clock.monotonicMs();
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + budget.periodMs;
      this.#sampled.clear();
      this.#sampledBytes = 0;
    }
    if (this.#sampled.size >= budget.batches || this.#sampledBytes >= budget.bytes) return false;
    const source = `${log.id} ${producerIdOf(batch)}`;
    if (this.#sampled.has(source)) return false;
    this.#sampled.add(source);
    this.#sampledBytes += batch.length;
    return true;
  }

  #warn(log: CatalogLog, { of: id, index, hash }: LogPartition): void {
    const { clock, logger } = this.#with;
    const nowMs = clock.monotonicMs();
    for (const [each, warnedMs] of this.#warnedMs) if (nowMs - warnedMs >= warnEveryMs) this.#warnedMs.delete(each);
    if (this.#warnedMs.has(id) || this.#warnedMs.size >= warnedMax) return;
    this.#warnedMs.set(id, nowMs);
    logger?.warn(
      { log: partitionedNameOf(log), partition: index, hash },
      `a producer uses another partitioner than the log, so keys lose their order, and lookups miss them. ${settings[hash]}. To find such a key: commitlog get KEY --log NAME --all-partitions`,
    );
  }
}

function hasStrayKey(batch: Buffer, partition: LogPartition): boolean {
  let left = recordsPerBatch;
  for (const record of records(batch)) {
    // A deletion follows its key to any partition, and Kafka's clients notice a growth late.
    if (record.key !== undefined && !isTombstone(record) && !homesOf(record.key, partition).includes(partition.index))
      return true;
    left -= 1;
    if (left === 0) break;
  }
  return false;
}
