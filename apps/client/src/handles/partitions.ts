import { inspect } from 'node:util';
import { countsOf, type Partitioning, partitionName, partitionOf } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import { isDeletion, optionalKey, requireKey, requireValidKeys } from '../append/batch-records.js';
import { allWritten, KeyRouter, type Placed } from '../append/key-router.js';
import type { FoundPartitions } from '../append/log-router.js';
import { PartitionSenders } from '../append/partition-senders.js';
import type { SenderSettings } from '../append/pending-appends.js';
import type { AppendLimits } from '../append/pending-batch.js';
import type { ClientScope, LogScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { invalidCall, needsOnePartition } from '../failures.js';
import { PartitionWatch } from '../logs/partition-watch.js';
import { type OpenPartitions, openPartitioned } from '../logs/partitions-client.js';
import { StrayDeletions } from '../logs/stray-deletions.js';
import type { AppendStray, DeletedStrays, GetOptions, KeyedAppendOptions, LogHandle } from '../public/commitlog.js';
import type { InPartition, PartitionedReadOptions, ReadFrom, Reading, ReadOptions } from '../public/reading.js';
import { type AppendedBatch, type LogRecord, type Position, unpooledCopyOfRecord } from '../public/record.js';
import { PartitionsReading, partOptions } from './partitions-reading.js';
import { roundRobin } from './round-robin.js';

/** The senders of one producer, and a function that closes their connections. */
export interface OpenSenders {
  readonly sender: PartitionSenders;
  readonly router: KeyRouter;
  readonly release: () => void;
}

/** Returns the handle of a partition, with the codec of the caller. */
export type PartitionHandle<T> = (partition: number) => LogHandle<T>;

/** Looks up the partitions of a scope's name. @throws CommitlogError `LOG_NOT_FOUND` */
export async function findPartitions({ client, init }: LogScope): Promise<Partitions> {
  return new Partitions(init.log, await openPartitioned(client, init.log), client);
}

/**
 * Appends to the partition of a key, and reads all partitions, for `client.log` and for
 * `client.partitioned`. The methods may throw.
 */
export class Partitions implements FoundPartitions {
  readonly name: string;
  readonly client: ClientScope;
  readonly #router: KeyRouter;
  /** Absent with one partition, and if the log had grown: it then cannot become compacted. */
  readonly #strays: StrayDeletions | undefined;
  /** The newest description that a read has found. */
  #opened: OpenPartitions;

  constructor(name: string, opened: OpenPartitions, client: ClientScope) {
    const { partitioned, partitioning } = opened;
    this.name = name;
    this.client = client;
    this.#opened = opened;
    this.#router = client.routers.sharedBy(name, partitioned?.id, partitioning);
    this.#router.nextPartition = this.#roundRobinOf(this.#router);
    const mayHaveStrays = partitioning.count > 1 && partitioning.earlierCounts === undefined;
    this.#strays = mayHaveStrays ? new StrayDeletions(name, opened, client) : undefined;
    // A scope may still divide records as an earlier log with this name did.
    for (let at = 0; at < this.partitioning.count; at += 1) this.scopeOf(at);
  }

  get partitioning(): Partitioning {
    return this.#router.partitioning;
  }

  scopeOf(partition: number): LogScope {
    return this.client.of(partitionName(this.name, partition)).useAsPartition(this.partitioning);
  }

  numberOf(key: Uint8Array | string): number {
    const { partitioning, end } = this.#router;
    if (end?.code === 'LOG_NOT_FOUND') throw end;
    return partitionOf(requireKey(key), partitioning);
  }

  requireOneOrder(): void {
    const { count } = this.partitioning;
    if (count > 1) throw needsOnePartition('expectedOffset', this.name, count);
  }

  /** @param key that of the record. Short text is faster to hash than its bytes */
  append(
    record: RecordInput,
    expectedOffset?: number,
    limits?: AppendLimits,
    key: Uint8Array | string | undefined = optionalKey(record.key),
  ): Promise<Placed> {
    if (!isDeletion(record) && !this.#mustWait(key)) return this.#router.append(key, record, expectedOffset, limits);
    return this.#inKeyOrder([record], limits?.signal, ([own]) =>
      this.#router.append(own!.key, own!, expectedOffset, limits),
    );
  }

  /** See {@link KeyRouter.appendAtomically}. */
  appendAtomically(
    records: readonly RecordInput[],
    expectedOffset?: number,
    limits?: AppendLimits,
  ): Promise<AppendedBatch> {
    requireValidKeys(records);
    return this.#inKeyOrder(records, limits?.signal, (own) =>
      this.#router.appendAtomically(own, expectedOffset, limits),
    );
  }

  /** Appends each record to the partition of its key. That is not atomic. */
  appendEach(records: readonly RecordInput[], limits?: AppendLimits): Promise<readonly Placed[]> {
    requireValidKeys(records);
    if (!this.#deletesFromAll(records) && !records.some(({ key }) => this.#mustWait(key)))
      return this.#thenDeleteStrays(this.#router.appendBatch(records, limits), records, limits?.signal);
    const writes = records.map((record) => this.append(record, undefined, limits));
    return allWritten(writes, (places) => places);
  }

  async deleteStray(options: KeyedAppendOptions, append?: AppendStray): Promise<DeletedStrays> {
    return (await this.#strays?.delete(options, this.numberOf(options.key), append)) ?? { tombstones: 0 };
  }

  openSenders(
    name: string | undefined,
    how: Pick<SenderSettings, 'mode' | 'isNamed' | 'settleMs'>,
    { deletesStrays }: { readonly deletesStrays: boolean } = { deletesStrays: true },
  ): OpenSenders {
    const { client } = this;
    const releases: (() => void)[] = [];
    const router = new KeyRouter(this.partitioning, (partition) => {
      const { sender, release } = client.of(partitionName(this.name, partition)).openSender(name, how);
      releases.push(release);
      return sender;
    });
    router.nextPartition = this.#roundRobinOf(router);
    client.routers.add(router);
    const onOver = (): void => {
      client.routers.delete(router);
      for (const release of releases) release();
    };
    const deleteStrays = (records: readonly RecordInput[]): Promise<unknown> => this.#deleteStrays(records);
    const sender = new PartitionSenders(
      { pendingBytesMax: client.init.pendingBytesMax, isNamed: how.isNamed },
      { router, deleteStrays: deletesStrays ? this.#strays && deleteStrays : undefined },
    );
    return { sender, router, release: onOver };
  }

  async get<T>(
    at: number | (Position & Partial<InPartition>),
    { logId, signal }: GetOptions,
    handleOf: PartitionHandle<T>,
  ): Promise<LogRecord<T>> {
    this.#requireId(logId);
    const { logs } = this.#opened;
    const partition = (typeof at === 'number' ? undefined : at.partition) ?? (logs.length === 1 ? 0 : undefined);
    if (partition === undefined) throw needsOnePartition('get', this.name, logs.length, 'pass { partition, offset }');
    if (!Number.isInteger(partition) || logs[partition] === undefined) {
      throw invalidCall(`partition: expected a number from 0 to ${logs.length - 1}, got ${inspect(partition)}`);
    }
    const record = await handleOf(partition).get(at, { logId: logs[partition].id, signal });
    return Object.assign(record, { partition });
  }

  read<T>(given: ReadOptions | PartitionedReadOptions, handleOf: PartitionHandle<T>): PartitionsReading<T> {
    const options = this.#forEachPartition(given);
    this.#requireOffsets(options);
    const { offsets = [], lineages } = options;
    const watch = new PartitionWatch(this.name, this.#opened, this.client);
    const read = (partition: number, isNew: boolean, ended?: Reading<T>): Reading<T> => {
      const { partitioning, logs } = watch.current;
      if (logs.length > this.#opened.logs.length) this.#opened = watch.current;
      this.#router.grown(partitioning);
      const offset = ended?.passedOffset ?? offsets[partition];
      const lineage = ended?.lineage ?? lineages?.[partition] ?? undefined;
      // The read that has reached the offsets may not have known this partition.
      const isUnknown =
        offsets.length > 0 && countsOf(partitioning).some((count) => offsets.length <= count && count <= partition);
      return handleOf(partition).read({
        ...partOptions(options, isNew || isUnknown),
        logId: logs[partition]!.id,
        ...(offset !== undefined && { from: { offset, lineage } }),
      });
    };
    return new PartitionsReading(this.name, options, { watch, read, clock: this.client.components.backgroundClock });
  }

  /** Translates the options that a handle takes for one log. */
  #forEachPartition({ from = 'start', atLeast, logId, ...others }: ReadOptions): PartitionedReadOptions {
    this.#requireId(logId);
    const options = { ...others, ...(atLeast && ({ consistency: 'linearizable' } as const)) };
    if (typeof from !== 'object' || !('offset' in Object(from))) return { ...options, from } as PartitionedReadOptions;
    const { offset, lineage } = from as Extract<ReadFrom, { readonly offset: number }>;
    const { count } = this.partitioning;
    if (count === 1) return { ...options, offsets: [offset], lineages: [lineage] };
    throw needsOnePartition('from.offset', this.name, count, `read({ offsets }) of client.partitioned('${this.name}')`);
  }

  #requireOffsets({ offsets = [], lineages = [] }: PartitionedReadOptions): void {
    const { count } = this.partitioning;
    if (!Array.isArray(lineages))
      throw invalidCall(`lineages: expected those of an earlier read, got ${inspect(lineages)}`);
    if (lineages.length > 0 && offsets.length === 0) throw invalidCall('lineages: expected them only with `offsets`');
    const isValid = (offset?: number): boolean => offset === undefined || (Number.isSafeInteger(offset) && offset >= 0);
    if (Array.isArray(offsets) && offsets.length <= count && offsets.every(isValid)) return;
    throw invalidCall(`offsets: expected a list of up to ${count} offsets, by partition, got ${inspect(offsets)}`);
  }

  #roundRobinOf(router: KeyRouter): () => number {
    const { clock, random } = this.client.components;
    return roundRobin({ router, watch: new PartitionWatch(this.name, this.#opened, this.client), clock, random });
  }

  #requireId(expected: string | undefined): void {
    const id = this.#opened.partitioned?.id;
    if (expected === undefined || expected === id) return;
    const message = `expected the log with the id ${expected}, but "${this.name}" has the id ${id}: read it without logId`;
    throw new CommitlogError('LOG_NOT_FOUND', message);
  }

  #mustWait(key: Uint8Array | string | undefined): boolean {
    return key !== undefined && this.client.keyOrder.mustWait(this.name, key);
  }

  /** Whether later writes of a key must wait until these records have deleted it everywhere. */
  #deletesFromAll(records: readonly RecordInput[]): boolean {
    return this.#strays?.isCompacted === true && records.some(isDeletion);
  }

  /** Writes the records of one key after its earlier deletions have reached all partitions. */
  #inKeyOrder<R>(
    given: readonly RecordInput[],
    signal: AbortSignal | undefined,
    append: (records: readonly RecordInput[]) => Promise<R>,
  ): Promise<R> {
    const write = (records: readonly RecordInput[]): Promise<R> =>
      this.#thenDeleteStrays(append(records), records, signal);
    const deletes = this.#deletesFromAll(given);
    if (given[0]!.key === undefined || !(deletes || this.#mustWait(given[0]!.key))) return write(given);
    // The program may change the bytes meanwhile.
    const copies = given.map(unpooledCopyOfRecord);
    const keyed = { log: this.name, key: copies[0]!.key!, signal, isDeletion: deletes };
    return this.#finishBeforeClose(this.client.keyOrder.run(keyed, () => write(copies)));
  }

  /**
   * Completes the deletions among stored records, in case the log has become compacted. Until that
   * is known, later writes do not wait, so a log without compaction keeps the order of the calls.
   */
  #thenDeleteStrays<R>(stored: Promise<R>, records: readonly RecordInput[], signal?: AbortSignal): Promise<R> {
    // The program may change the bytes meanwhile.
    const tombstones = records.filter(isDeletion).map(unpooledCopyOfRecord);
    if (this.#strays === undefined || tombstones.length === 0) return stored;
    return this.#finishBeforeClose(stored.then(() => this.#deleteStrays(tombstones, signal)).then(() => stored));
  }

  #finishBeforeClose<R>(work: Promise<R>): Promise<R> {
    const written = this.client.finishBeforeClose(work);
    // Avoid an unhandled rejection when no caller awaits this promise.
    written.catch(() => {});
    return written;
  }

  /** Deletes the keys of the tombstones among these records from the other partitions. */
  async #deleteStrays(records: readonly RecordInput[], signal?: AbortSignal): Promise<void> {
    const deleteKey = async ({ key, headers, time }: RecordInput): Promise<void> => {
      const { warning } = await this.deleteStray({ key, headers, producerTimeMs: time, signal } as KeyedAppendOptions);
      if (warning !== undefined) this.client.components.warn?.(warning);
    };
    await Promise.all(records.filter(isDeletion).map(deleteKey));
  }
}
