import { ApiError, type PartitionHash, partitionOf } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { partitionedNameOf, refusesMisplacedKeys } from '@commitlog/catalog';
import { isLocalTombstone, type RecordView } from '@commitlog/record';
import type { Clock, Logger } from '@commitlog/runtime';
import type { LocalAppender } from '../routing/routes.js';

export interface MisplacedKeysComponents {
  readonly clock: Clock;
  readonly logger?: Pick<Logger, 'warn'>;
}

const logEveryMs = 60_000;

const clientSettings: Readonly<Record<PartitionHash, string>> = {
  murmur2:
    "Java's default partitioner is right. Set partitioner=murmur2_random in librdkafka (kcat, confluent-kafka), createPartitioner: Partitioners.DefaultPartitioner in kafkajs, partitioner: compatibilityPartitioner in @platformatic/kafka, or Producer.Partitioner = sarama.NewMurmur2Partitioner in sarama",
  crc32:
    'Set partitioner=consistent_random in librdkafka (kcat, confluent-kafka). Give other Kafka clients a partitioner (partitioner.class in Java, createPartitioner in kafkajs) that returns the CRC-32 of the key modulo the number of partitions',
};

/** The first record whose key belongs to another partition, unless it concerns only this one. */
export function findMisplaced({ partition }: CatalogLog, records: Iterable<RecordView>): RecordView | undefined {
  for (const record of records) {
    const isElsewhere = record.key !== undefined && partitionOf(record.key, partition!) !== partition!.index;
    if (isElsewhere && !isLocalTombstone(record)) return record;
  }
  return undefined;
}

/** Refuses misplaced keys in the logs whose lookups read only the key's own partition. */
export class MisplacedKeys {
  readonly #with: MisplacedKeysComponents;
  /** The logs whose refusal was logged since `#loggedMs`. */
  readonly #logged: Set<string> = new Set();
  #loggedMs = Number.NEGATIVE_INFINITY;

  constructor(components: MisplacedKeysComponents) {
    this.#with = components;
  }

  refusalOf({ log, expectedMetadata = '' }: LocalAppender, records: () => Iterable<RecordView>): ApiError | undefined {
    const { partition, settings } = log;
    if (partition === undefined || settings.compaction === undefined) return undefined;
    const misplaced = refusesMisplacedKeys(expectedMetadata, partition) ? findMisplaced(log, records()) : undefined;
    if (misplaced === undefined) return undefined;
    const { index, hash } = partition;
    const name = partitionedNameOf(log)!;
    const message = `the compacted log "${name}" keeps each key in the partition that its ${hash} hash selects: expected a key in partition ${partitionOf(misplaced.key!, partition)}, found it in ${index}. No record of this batch was appended. ${clientSettings[hash]}. To accept any partition instead, run \`commitlog log change ${name} --key-placement any\``;
    this.#log(name, message);
    return new ApiError('INVALID_REQUEST', message, { metadata: { field: 'batch', problem: 'misplaced-key' } });
  }

  /** kafkajs and librdkafka show their users only the code of an error. */
  #log(name: string, message: string): void {
    const { clock, logger } = this.#with;
    if (clock.monotonicMs() - this.#loggedMs >= logEveryMs) {
      this.#logged.clear();
      this.#loggedMs = clock.monotonicMs();
    }
    if (!this.#logged.has(name)) logger?.warn({ log: name }, `refused a batch: ${message}`);
    this.#logged.add(name);
  }
}
