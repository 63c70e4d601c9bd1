import type { PartitionHash } from '@commitlog/api/client';
import { optionalKey, recordsOf, requireKey } from '../append/batch-records.js';
import type { Placed } from '../append/key-router.js';
import type { LogScope } from '../connection/scopes.js';
import { closed, invalidCall } from '../failures.js';
import { type Codec, requireCodec } from '../public/codec.js';
import type {
  AppendStray,
  BareProducer,
  DeletedStrays,
  DeleteOptions,
  KeyedAppendOptions,
  LogHandle,
  PartitionedLog,
} from '../public/commitlog.js';
import { requireOptions } from '../public/known-options.js';
import type { PartitionedProducer, ProducerSettings } from '../public/producer.js';
import type { PartitionedReading, PartitionedReadOptions, ReadOptions } from '../public/reading.js';
import {
  type AppendBatchOptions,
  type AppendOptions,
  localCopyOf,
  type NewRecord,
  recordOf,
  type Tombstone,
  tombstoneOf,
} from '../public/record.js';
import type { ScheduleEntry, ScheduleOptions, SchedulesOptions } from '../public/schedules.js';
import { requireAppendOptions, requireBatchOptions, senderSettingsOf } from './call-options.js';
import type { OpenSenders, Partitions } from './partitions.js';
import { producerOf } from './producers.js';

export type HandleOf = <T>(scope: LogScope, codec: Codec<T>) => LogHandle<T>;

/** The result of `client.partitioned`. It checks options and encodes values for the partitions. */
export class PartitionedView<T> implements PartitionedLog<T> {
  readonly name: string;
  readonly hash: PartitionHash;
  readonly #log: Partitions;
  readonly #codec: Codec<T>;
  readonly #handleOf: HandleOf;
  #handles: readonly LogHandle<T>[];

  /** @param handles those of the partitions, if the caller has them already */
  constructor(log: Partitions, codec: Codec<T>, handleOf: HandleOf, handles: readonly LogHandle<T>[] = []) {
    this.name = log.name;
    this.hash = log.partitioning.hash;
    this.#log = log;
    this.#codec = codec;
    this.#handleOf = handleOf;
    this.#handles = handles;
    this.#addHandles();
  }

  schedule(value: T, options: ScheduleOptions): Promise<{ readonly id: string }> {
    return this.#change((whole) => whole.schedule(value, options));
  }

  cancel(id: string, options?: Pick<ScheduleOptions, 'signal'>): Promise<void> {
    return this.#change((whole) => whole.cancel(id, options));
  }

  schedules(options?: SchedulesOptions): AsyncIterable<ScheduleEntry<T>> {
    return this.#whole.schedules(options);
  }

  #change<Result>(change: (whole: LogHandle<T>) => Promise<Result>): Promise<Result> {
    try {
      return change(this.#whole);
    } catch (error) {
      return this.#log.client.handOut(Promise.reject(error));
    }
  }

  /** All partitions share one schedule. */
  get #whole(): LogHandle<T> {
    return this.#handleOf(this.#log.client.of(this.name), this.#codec);
  }

  get partitions(): readonly LogHandle<T>[] {
    if (this.#handles.length < this.#log.partitioning.count) this.#addHandles();
    return this.#handles;
  }

  partitionOf(key: Uint8Array | string): LogHandle<T> {
    return this.partitions[this.#log.numberOf(key)]!;
  }

  withCodec<U>(codec: Codec<U>): PartitionedLog<U> {
    requireCodec(codec, 'encode', 'decode');
    const handles = this.#handles.map((partition) => partition.withCodec(codec));
    return new PartitionedView(this.#log, codec, this.#handleOf, handles);
  }

  append(value: T, options: AppendOptions = {}): Promise<Placed> {
    try {
      requireAppendOptions('append', value, options);
      const { expectedOffset, signal } = options;
      const key = optionalKey(options.key);
      if (key === undefined && expectedOffset !== undefined) this.#log.requireOneOrder();
      return this.#log.client.handOut(
        this.#log.append(recordOf(this.#codec, value, options, this.#nowMs), expectedOffset, signal && { signal }, key),
      );
    } catch (error) {
      return this.#log.client.handOut(Promise.reject(error));
    }
  }

  appendBatch(
    records: readonly (NewRecord<T> | Tombstone)[],
    options: AppendBatchOptions = {},
  ): Promise<readonly Placed[]> {
    try {
      requireBatchOptions(options);
      if (options.expectedOffset !== undefined) {
        throw invalidCall('expectedOffset belongs to one partition: use `partitionOf(key).appendBatch`');
      }
      const { signal } = options;
      return this.#log.client.handOut(
        this.#log.appendEach(recordsOf(records, this.#codec, this.#nowMs), signal && { signal }),
      );
    } catch (error) {
      return this.#log.client.handOut(Promise.reject(error));
    }
  }

  delete(key: Uint8Array | string, options: DeleteOptions = {}): Promise<Placed> {
    try {
      requireKey(key);
      requireAppendOptions('delete', key, options);
      const { headers, producerTimeMs, expectedOffset, signal } = options;
      return this.#log.client.handOut(
        this.#log.append(
          tombstoneOf({ key, headers, producerTimeMs }, this.#nowMs),
          expectedOffset,
          signal && { signal },
        ),
      );
    } catch (error) {
      return this.#log.client.handOut(Promise.reject(error));
    }
  }

  deleteStray(options: KeyedAppendOptions, append?: AppendStray): Promise<DeletedStrays> {
    return this.#log.deleteStray(options, append);
  }

  producer(settings: ProducerSettings = {}): PartitionedProducer<T> {
    return this.#openProducer(settings, { deletesStrays: true }).producer;
  }

  bareProducer(settings: ProducerSettings): BareProducer<T> {
    const { producer, sender, router } = this.#openProducer(settings, { deletesStrays: false });
    const { count } = router.partitioning;
    return {
      producer,
      appendStray: async (partition, options) => {
        const tombstone = tombstoneOf(options, this.#nowMs);
        // Without the copy, an older value of the key would count until the caller's tombstone.
        await sender.append(tombstone);
        return await sender.appendTo(partition, localCopyOf(tombstone));
      },
      hasGrown: () => router.partitioning.count > count,
    };
  }

  read(options: PartitionedReadOptions = {}): PartitionedReading<T> {
    this.#requireForAll(options);
    requireOptions('partitioned.read', options);
    return this.#log.read(options, (partition) => this.partitions[partition]!);
  }

  get #nowMs(): number {
    return this.#log.client.components.clock.wallMs();
  }

  #addHandles(): void {
    const handleAt = (at: number): LogHandle<T> => this.#handleOf(this.#log.scopeOf(at), this.#codec);
    this.#handles = Array.from({ length: this.#log.partitioning.count }, (_, at) => this.#handles[at] ?? handleAt(at));
  }

  #openProducer(
    settings: ProducerSettings,
    options: { readonly deletesStrays: boolean },
  ): OpenSenders & { readonly producer: PartitionedProducer<T> } {
    const { client } = this.#log;
    const how = senderSettingsOf(settings);
    if (client.isClosed) throw closed('the log', { outcome: 'not-applied' });
    const { name } = settings;
    const opened = this.#log.openSenders(name, how, options);
    return { ...opened, producer: producerOf({ log: this.name, name, codec: this.#codec }, opened, client) };
  }

  /** Refuses options that make sense for only one log. */
  #requireForAll(options: PartitionedReadOptions): void {
    const { from, atLeast, logId } = Object(options) as ReadOptions;
    if (!('offset' in Object(from)) && atLeast === undefined && logId === undefined) return;
    throw invalidCall(
      `from.offset, atLeast and logId belong to one log, but "${this.name}" has the partitions ${this.name}/0 to ${this.name}/${this.partitions.length - 1}: use \`offsets\` or \`consistency\`, or read one of \`partitions\``,
    );
  }
}
