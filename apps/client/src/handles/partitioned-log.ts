import { inspect } from 'node:util';
import { countsOf, type PartitionHash, partitionName, partitionOf } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import { isDeletion, optionalKey, recordsOf, requireKey, requireValidKeys } from '../append/batch-records.js';
import { allWritten, KeyRouter, type Placed } from '../append/key-router.js';
import { LogProducer } from '../append/log-producer.js';
import { PartitionSenders, type PartitionSendersComponents } from '../append/partition-senders.js';
import type { LogScope } from '../connection/log-scope.js';
import { CommitlogError } from '../errors.js';
import { closed, invalidCall, needsOnePartition, rejected, writesFailed } from '../failures.js';
import { withNullWarning } from '../logs/null-values.js';
import { PartitionWatch } from '../logs/partition-watch.js';
import type { OpenPartitions } from '../logs/partitions-client.js';
import { StrayDeletions } from '../logs/stray-deletions.js';
import { type Codec, requireCodec } from '../public/codec.js';
import type {
  AppendStray,
  BareProducer,
  Commitlog,
  DeletedStrays,
  DeleteOptions,
  GetOptions,
  KeyedAppendOptions,
  PartitionedLog,
} from '../public/commitlog.js';
import { optionsCheck } from '../public/options.js';
import type { PartitionedProducer, ProducerSettings } from '../public/producer.js';
import type { InPartition, PartitionedReadOptions, Reading, ReadOptions } from '../public/reading.js';
import {
  type AppendBatchOptions,
  type AppendedBatch,
  type AppendOptions,
  copyOfRecord,
  type LogRecord,
  type NewRecord,
  type Position,
  recordOf,
  type Tombstone,
  tombstoneOf,
} from '../public/record.js';
import { requireAppendOptions, requireBatchOptions, senderSettingsOf } from './call-options.js';
import { PartitionsReading } from './partitions-reading.js';
import { roundRobin } from './round-robin.js';

const requireReadOptions = optionsCheck<PartitionedReadOptions>('offsets');

export interface PartitionsInit<T> {
  readonly name: string;
  readonly opened: OpenPartitions;
  readonly codec: Codec<T>;
}

export interface PartitionsComponents {
  readonly client: LogScope;
  readonly handleOf: <T>(partition: LogScope, codec: Codec<T>) => Commitlog<T>;
  /** A handle of the same log with another codec. The two share their state. */
  readonly original?: Partitions<unknown>;
}

/** The senders of one producer, and a function that closes their connections. */
export interface OpenSenders {
  readonly sender: PartitionSenders;
  readonly router: KeyRouter;
  readonly release: () => void;
}

/** Appends to the partition of a key, and reads all partitions. */
export class Partitions<T> implements PartitionedLog<T> {
  readonly name: string;
  readonly hash: PartitionHash;
  readonly #client: LogScope;
  readonly #handleOf: PartitionsComponents['handleOf'];
  readonly #codec: Codec<T>;
  readonly #encoder: Codec<T>;
  readonly #router: KeyRouter;
  /** Absent with one partition, and if the log had grown: it then cannot become compacted. */
  readonly #strays: StrayDeletions | undefined;
  /** The newest description that a read has found. */
  #opened: OpenPartitions;
  #partitions: readonly Commitlog<T>[] = [];

  constructor({ name, opened, codec }: PartitionsInit<T>, { client, handleOf, original }: PartitionsComponents) {
    const { partitioned, partitioning } = opened;
    this.name = name;
    this.hash = partitioning.hash;
    this.#client = client;
    this.#handleOf = handleOf;
    this.#opened = opened;
    this.#codec = codec;
    this.#encoder = withNullWarning(codec, name, client);
    if (original !== undefined) {
      // Its description may be outdated, and would then close the router of newer handles.
      this.#router = original.#router;
      this.#strays = original.#strays;
      this.#partitions = original.#partitions.map((partition) => partition.withCodec(codec));
      return;
    }
    this.#router = client.routers.sharedBy(name, partitioned?.id, partitioning);
    this.#router.nextPartition = this.#roundRobinOf(this.#router);
    const mayHaveStrays = partitioning.count > 1 && partitioning.earlierCounts === undefined;
    this.#strays = mayHaveStrays ? new StrayDeletions(name, opened, client) : undefined;
    this.#addHandles();
  }

  get partitions(): readonly Commitlog<T>[] {
    if (this.#partitions.length < this.#router.partitioning.count) this.#addHandles();
    return this.#partitions;
  }

  partitionOf(key: Uint8Array | string): Commitlog<T> {
    return this.partitions[this.#numberOf(key)]!;
  }

  withCodec<U>(codec: Codec<U>): PartitionedLog<U> {
    requireCodec(codec, 'encode', 'decode');
    return new Partitions(
      { name: this.name, opened: this.#opened, codec },
      { client: this.#client, handleOf: this.#handleOf, original: this as Partitions<unknown> },
    );
  }

  append(value: T, options: AppendOptions = {}): Promise<Placed> {
    try {
      requireAppendOptions(options);
      const key = optionalKey(options.key);
      if (key === undefined && options.expectedOffset !== undefined) this.#requireOneOrder();
      this.#client.components.unknownOptions?.check('append', options);
      return this.#append(key, recordOf(this.#encoder, value, options, this.#nowMs), options);
    } catch (error) {
      return rejected(error);
    }
  }

  appendBatch(
    given: readonly (NewRecord<T> | Tombstone)[],
    options: AppendBatchOptions = {},
  ): Promise<readonly Placed[]> {
    try {
      requireBatchOptions(options);
      this.#client.components.unknownOptions?.check('appendBatch', options);
      if (options.expectedOffset !== undefined) {
        throw invalidCall('expectedOffset belongs to one partition: use `partitionOf(key).appendBatch`');
      }
      const records = recordsOf(given, this.#encoder, this.#nowMs);
      requireValidKeys(records);
      const isAlone = (record: RecordInput): boolean =>
        (isDeletion(record) && this.#strays?.isCompacted) || this.#mustWait(record.key);
      if (!records.some(isAlone))
        return this.#thenDeleteStrays(this.#router.appendBatch(records, options.signal), records, options.signal);
      const writes = records.map((record) =>
        isDeletion(record) ? this.#delete(record, options) : this.#append(record.key, record, options),
      );
      return allWritten(writes, (places) => places);
    } catch (error) {
      return rejected(error);
    }
  }

  delete(key: Uint8Array | string, options: DeleteOptions = {}): Promise<Placed> {
    try {
      requireKey(key);
      requireAppendOptions(options);
      this.#client.components.unknownOptions?.check('delete', options);
      const { headers, producerTimeMs } = options;
      return this.#delete(tombstoneOf({ key, headers, producerTimeMs }, this.#nowMs), options);
    } catch (error) {
      return rejected(error);
    }
  }

  /** `append` and `delete` of `client.log`. @throws CommitlogError `INVALID_ARGUMENT` */
  appendRecord(record: RecordInput, options: AppendBatchOptions): Promise<Placed> {
    const key = optionalKey(record.key);
    if (options.expectedOffset !== undefined) this.#requireOneOrder();
    return isDeletion(record) ? this.#delete(record, options) : this.#append(key, record, options);
  }

  /** `appendBatch` of `client.log`. See {@link KeyRouter.appendAtomically}. */
  appendAtomically(
    given: readonly RecordInput[],
    { expectedOffset, signal }: AppendBatchOptions,
  ): Promise<AppendedBatch> {
    requireValidKeys(given);
    if (expectedOffset !== undefined) this.#requireOneOrder();
    const write = (records: readonly RecordInput[]): Promise<AppendedBatch> =>
      this.#thenDeleteStrays(this.#router.appendAtomically(records, expectedOffset, signal), records, signal);
    const { key } = given[0]!;
    const deletes = this.#strays?.isCompacted === true && given.some(isDeletion);
    if (key === undefined || !(deletes || this.#mustWait(key))) return write(given);
    // The program may change the bytes meanwhile.
    const copies = given.map(copyOfRecord);
    return this.#finishBeforeClose(
      this.#client.keyOrder.run({ log: this.name, key, signal, isDeletion: deletes }, () => write(copies)),
    );
  }

  async deleteStray(options: KeyedAppendOptions, append?: AppendStray): Promise<DeletedStrays> {
    return (await this.#strays?.delete(options, this.#numberOf(options.key), append)) ?? { tombstones: 0 };
  }

  producer(settings: ProducerSettings = {}): PartitionedProducer<T> {
    return this.#producerOf(this.openSenders(settings), settings);
  }

  bareProducer(settings: ProducerSettings): BareProducer<T> {
    const opened = this.#openSenders(settings);
    const { count } = opened.router.partitioning;
    return {
      producer: this.#producerOf(opened, settings),
      appendStray: (partition, options) => opened.sender.appendTo(partition, tombstoneOf(options, this.#nowMs)),
      hasGrown: () => opened.router.partitioning.count > count,
    };
  }

  openSenders(settings: ProducerSettings): OpenSenders {
    const deleteStrays = (records: readonly RecordInput[]): Promise<unknown> =>
      Promise.all(records.filter(isDeletion).map((tombstone) => this.#deleteStrays(tombstone)));
    return this.#openSenders(settings, this.#strays && deleteStrays);
  }

  #openSenders(settings: ProducerSettings, deleteStrays?: PartitionSendersComponents['deleteStrays']): OpenSenders {
    const client = this.#client;
    const how = senderSettingsOf(settings, client);
    if (client.isClosed) throw closed('the log', { outcome: 'not-applied' });
    const releases: (() => void)[] = [];
    const { partitioning } = this.#router;
    const router = new KeyRouter(partitioning, (partition) => {
      const { sender, release } = client.of(partitionName(this.name, partition)).openSender(settings.name, how);
      releases.push(release);
      return sender;
    });
    router.nextPartition = this.#roundRobinOf(router);
    client.routers.add(router);
    const onOver = (): void => {
      client.routers.delete(router);
      for (const release of releases) release();
    };
    const sender = new PartitionSenders(
      { pendingBytesMax: client.init.pendingBytesMax, isNamed: how.isNamed },
      { router, deleteStrays },
    );
    return { sender, router, release: onOver };
  }

  #producerOf({ sender, release }: OpenSenders, { name }: ProducerSettings): PartitionedProducer<T> {
    const { clock, unknownOptions, warnAlways } = this.#client.components;
    return new LogProducer(name, {
      sender,
      codec: this.#encoder,
      clock,
      unknownOptions,
      onWriteFailed: (error) => warnAlways?.(writesFailed(this.name, error)),
      onOver: release,
    });
  }

  /** `get` of `client.log`. @throws CommitlogError `INVALID_ARGUMENT`, `LOG_NOT_FOUND` */
  get(at: number | (Position & Partial<InPartition>), { logId, signal }: GetOptions): Promise<LogRecord<T>> {
    this.#requireId(logId);
    const { logs } = this.#opened;
    const partition = (typeof at === 'number' ? undefined : at.partition) ?? (logs.length === 1 ? 0 : undefined);
    if (partition === undefined) throw needsOnePartition('get', this.name, logs.length, 'pass { partition, offset }');
    if (!Number.isInteger(partition) || logs[partition] === undefined) {
      throw invalidCall(`partition: expected a number from 0 to ${logs.length - 1}, got ${inspect(partition)}`);
    }
    const found = this.partitions[partition]!.get(at, { logId: logs[partition].id, signal });
    return found.then((record) => Object.assign(record, { partition }));
  }

  /** `read` of `client.log`. @throws CommitlogError `INVALID_ARGUMENT`, `LOG_NOT_FOUND` */
  readAsOne({ from = 'start', atLeast, logId, ...others }: ReadOptions): PartitionsReading<T> {
    this.#requireId(logId);
    const options = { ...others, ...(atLeast && ({ consistency: 'linearizable' } as const)) };
    if (typeof from === 'string' || !('offset' in from)) return this.read({ ...options, from });
    const { length } = this.partitions;
    if (length === 1) return this.read({ ...options, offsets: [from.offset], lineages: [from.lineage] });
    throw needsOnePartition(
      'from.offset',
      this.name,
      length,
      `read({ offsets }) of client.partitioned('${this.name}')`,
    );
  }

  read(options: PartitionedReadOptions = {}): PartitionsReading<T> {
    this.#requireForAll(options);
    const { offsets = [], lineages, limit, signal, follow = false, consistency } = options;
    const watch = new PartitionWatch(this.name, this.#opened, this.#client);
    const read = (partition: number, isNew: boolean, ended?: Reading<T>): Reading<T> => {
      const { partitioning, logs } = watch.current;
      if (logs.length > this.#opened.logs.length) this.#opened = watch.current;
      this.#router.grown(partitioning);
      const offset = ended?.passedOffset ?? offsets[partition];
      const lineage = ended?.lineage ?? lineages?.[partition] ?? undefined;
      // The read that has reached the offsets may not have known this partition.
      const isUnknown =
        offsets.length > 0 && countsOf(partitioning).some((count) => offsets.length <= count && count <= partition);
      return this.partitions[partition]!.read({
        ...options,
        logId: logs[partition]!.id,
        ...((isNew || isUnknown) && !('time' in Object(options.from)) && { from: 'start' }),
        ...(offset !== undefined && { from: { offset, lineage } }),
        // Node.js warns of a signal with many listeners.
        ...(signal instanceof AbortSignal && { signal: AbortSignal.any([signal]) }),
      });
    };
    const isFromEnd = options.cursor === undefined && (options.from === 'end' || 'last' in Object(options.from));
    return new PartitionsReading(
      { name: this.name, follow, isFromEnd, limit, signal, confirmsEnd: consistency !== 'committed' },
      { watch, read, clock: this.#client.components.backgroundClock },
    );
  }

  get #nowMs(): number {
    return this.#client.components.clock.wallMs();
  }

  #addHandles(): void {
    const { partitioning } = this.#router;
    const handleOf = (at: number): Commitlog<T> =>
      this.#handleOf(this.#client.of(partitionName(this.name, at)).useAsPartition(partitioning), this.#codec);
    this.#partitions = Array.from({ length: partitioning.count }, (_, at) => this.#partitions[at] ?? handleOf(at));
  }

  #roundRobinOf(router: KeyRouter): () => number {
    const { clock, random } = this.#client.components;
    return roundRobin({ router, watch: new PartitionWatch(this.name, this.#opened, this.#client), clock, random });
  }

  #requireId(expected: string | undefined): void {
    const id = this.#opened.partitioned?.id;
    if (expected === undefined || expected === id) return;
    const message = `expected the log with the id ${expected}, but "${this.name}" has the id ${id}: read it without logId`;
    throw new CommitlogError('LOG_NOT_FOUND', message);
  }

  #requireOneOrder(): void {
    const { count } = this.#router.partitioning;
    if (count > 1) throw needsOnePartition('expectedOffset', this.name, count);
  }

  #mustWait(key: Uint8Array | string | undefined): boolean {
    return key !== undefined && this.#client.keyOrder.mustWait(this.name, key);
  }

  #append(key: Uint8Array | string | undefined, record: RecordInput, options: AppendBatchOptions): Promise<Placed> {
    if (this.#mustWait(key)) return this.#inOrder(record, options, false);
    return this.#router.append(key, record, options.expectedOffset, options.signal);
  }

  #delete(tombstone: RecordInput, options: AppendBatchOptions): Promise<Placed> {
    if (this.#strays?.isCompacted) return this.#inOrder(tombstone, options, true);
    return this.#thenDeleteStrays(this.#append(tombstone.key!, tombstone, options), [tombstone], options.signal);
  }

  /**
   * Completes the deletions among stored records, in case the log has become compacted. Until that
   * is known, later writes do not wait, so a log without compaction keeps the order of the calls.
   */
  #thenDeleteStrays<R>(stored: Promise<R>, records: readonly RecordInput[], signal?: AbortSignal): Promise<R> {
    // The program may change the bytes meanwhile.
    const tombstones = records.filter(isDeletion).map(copyOfRecord);
    if (this.#strays === undefined || tombstones.length === 0) return stored;
    const deleted = stored.then(() => Promise.all(tombstones.map((each) => this.#deleteStrays(each, signal))));
    return this.#finishBeforeClose(deleted.then(() => stored));
  }

  /** Writes after the earlier deletions of the key have reached all partitions. */
  #inOrder(given: RecordInput, { expectedOffset, signal }: AppendBatchOptions, deletes: boolean): Promise<Placed> {
    // The program may change the bytes meanwhile.
    const record = copyOfRecord(given);
    const key = record.key!;
    const write = async (): Promise<Placed> => {
      const placed = await this.#router.append(key, record, expectedOffset, signal);
      if (deletes) await this.#deleteStrays(record, signal);
      return placed;
    };
    return this.#finishBeforeClose(
      this.#client.keyOrder.run({ log: this.name, key, signal, isDeletion: deletes }, write),
    );
  }

  #finishBeforeClose<R>(work: Promise<R>): Promise<R> {
    const written = this.#client.finishBeforeClose(work);
    // Avoid an unhandled rejection when no caller awaits this promise.
    written.catch(() => {});
    return written;
  }

  async #deleteStrays({ key, headers, time }: RecordInput, signal?: AbortSignal): Promise<void> {
    const options = { key: key!, headers, producerTimeMs: time, signal } as KeyedAppendOptions;
    const { warning } = await this.deleteStray(options);
    if (warning !== undefined) this.#client.components.warn?.(warning);
  }

  #numberOf(key: Uint8Array | string): number {
    const { partitioning, end } = this.#router;
    if (end?.code === 'LOG_NOT_FOUND') throw end;
    return partitionOf(requireKey(key), partitioning);
  }

  /** Refuses options that make sense for only one log. */
  #requireForAll(options: PartitionedReadOptions): void {
    requireReadOptions(options);
    const { from, atLeast, logId } = options as ReadOptions;
    const count = this.partitions.length;
    if ('offset' in Object(from) || atLeast !== undefined || logId !== undefined) {
      throw invalidCall(
        `from.offset, atLeast and logId belong to one log, but "${this.name}" has the partitions ${this.name}/0 to ${this.name}/${count - 1}: use \`offsets\` or \`consistency\`, or read one of \`partitions\``,
      );
    }
    const { offsets = [], lineages = [] } = options;
    if (!Array.isArray(lineages))
      throw invalidCall(`lineages: expected those of an earlier read, got ${inspect(lineages)}`);
    const isValid = (offset?: number): boolean => offset === undefined || (Number.isSafeInteger(offset) && offset >= 0);
    if (Array.isArray(offsets) && offsets.length <= count && offsets.every(isValid)) return;
    throw invalidCall(`offsets: expected a list of up to ${count} offsets, by partition, got ${inspect(offsets)}`);
  }
}
