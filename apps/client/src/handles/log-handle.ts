import { hasErrorCode } from '@commitlog/runtime';
import { recordsOf } from '../append/batch-records.js';
import { LogRouter } from '../append/log-router.js';
import type { Cluster } from '../cluster/directory.js';
import type { LogScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { closed, invalidCall, namesPartitions } from '../failures.js';
import { consumersOf } from '../group/consumers.js';
import { nameLost } from '../group/results/output-finder.js';
import { requireGroupName, wireFrom } from '../group/settings.js';
import { findLetters, mayNameLetters } from '../logs/partition-letters.js';
import { type Codec, requireCodec } from '../public/codec.js';
import type { DeleteOptions, GetOptions, LogHandle, PartitionedLog } from '../public/commitlog.js';
import { requireOptions } from '../public/known-options.js';
import type { Producer, ProducerSettings } from '../public/producer.js';
import type { InPartition, Reading, ReadOptions } from '../public/reading.js';
import {
  type AppendBatchOptions,
  type Appended,
  type AppendedBatch,
  type AppendOptions,
  type LogRecord,
  type NewRecord,
  type Position,
  recordOf,
  type Tombstone,
  tombstoneOf,
} from '../public/record.js';
import type { ScheduleEntry, ScheduleOptions, SchedulesOptions } from '../public/schedules.js';
import { LogReading } from '../read/log-reading.js';
import { LogSchedule } from '../schedule/log-schedule.js';
import {
  hasRecordOptions,
  requireAppendOptions,
  requireBatchOptions,
  requireFrom,
  requireOffset,
} from './call-options.js';
import { PartitionedView } from './partitioned-log.js';
import { findPartitions } from './partitions.js';
import { handleProducer } from './producers.js';
import { RoutedReading } from './routed-reading.js';

/** A log with values of one type. Several handles may share their connections. */
class LogView<T> implements LogHandle<T> {
  readonly #scope: LogScope;
  readonly #codec: Codec<T>;

  constructor(scope: LogScope, codec: Codec<T>) {
    this.#scope = scope;
    this.#codec = codec;
  }

  async locate(): Promise<PartitionedLog<T> | undefined> {
    const scope = this.#scope;
    try {
      await scope.connect();
    } catch (error) {
      if (namesPartitions(error)) return new PartitionedView(await findPartitions(scope), this.#codec, handleOf);
      if (!mayNameLetters(scope, error) || (await findLetters(scope.client, this.name)) === undefined) throw error;
    }
    return undefined;
  }

  get name(): string {
    return this.#scope.init.log;
  }

  get cluster(): Cluster {
    return this.#scope.cluster;
  }

  append(value: T, options: AppendOptions = {}): Promise<Appended> {
    try {
      requireAppendOptions('append', value, options);
      const { expectedOffset, signal } = options;
      const { components } = this.#scope.client;
      const record = recordOf(
        this.#codec,
        value,
        hasRecordOptions(options) ? options : undefined,
        components.clock.wallMs(),
      );
      return this.#scope.client.handOut(this.#router().append(record, expectedOffset, signal && { signal }));
    } catch (error) {
      return this.#scope.client.handOut(Promise.reject(error));
    }
  }

  appendBatch(
    records: readonly (NewRecord<T> | Tombstone)[],
    options: AppendBatchOptions = {},
  ): Promise<AppendedBatch> {
    try {
      requireBatchOptions(options);
      const { components } = this.#scope.client;
      const encoded = recordsOf(records, this.#codec, components.clock.wallMs());
      const { expectedOffset, signal } = options;
      return this.#scope.client.handOut(this.#router().appendBatch(encoded, expectedOffset, signal && { signal }));
    } catch (error) {
      return this.#scope.client.handOut(Promise.reject(error));
    }
  }

  delete(key: Uint8Array | string, options: DeleteOptions = {}): Promise<Appended> {
    try {
      requireAppendOptions('delete', key, options);
      const { components } = this.#scope.client;
      const { headers, producerTimeMs, expectedOffset, signal } = options;
      const record = tombstoneOf({ key, headers, producerTimeMs }, components.clock.wallMs());
      return this.#scope.client.handOut(this.#router().append(record, expectedOffset, signal && { signal }));
    } catch (error) {
      return this.#scope.client.handOut(Promise.reject(error));
    }
  }

  schedule(value: T, options: ScheduleOptions): Promise<{ readonly id: string }> {
    return this.#schedule.set(value, options);
  }

  cancel(id: string, options?: Pick<ScheduleOptions, 'signal'>): Promise<void> {
    return this.#schedule.cancel(id, options);
  }

  schedules(options?: SchedulesOptions): AsyncIterable<ScheduleEntry<T>> {
    return this.#schedule.list(options);
  }

  get #schedule(): LogSchedule<T> {
    return new LogSchedule(this.#scope, this.#codec);
  }

  producer(settings: ProducerSettings = {}): Producer<T> {
    return handleProducer(settings, this.#codec, this.#scope);
  }

  read(options: ReadOptions = {}): Reading<T> {
    requireOptions('read', options);
    if (options.onSkipped !== undefined && options.cursor === undefined)
      throw invalidCall('onSkipped: expected it only together with `cursor`. Other reads skip no record');
    const plain = options.cursor === undefined ? this.#read(options) : this.#readWithCursor(options.cursor, options);
    return new RoutedReading(options, { scope: this.#scope, plain, handleOf: (scope) => handleOf(scope, this.#codec) });
  }

  #router(): LogRouter {
    const scope = this.#scope;
    if (scope.isClosedToHandles) throw closed('the log', { outcome: 'not-applied' });
    scope.router ??= routerOf(scope);
    return scope.router;
  }

  #readWithCursor(cursor: string, { from = 'start', onSkipped, ...options }: ReadOptions): Reading<T> {
    requireGroupName('cursor', cursor);
    requireFrom(from);
    if (typeof from === 'object' && 'last' in from) throw invalidCall('from: { last } cannot be used with a cursor');
    // Check the options now, as a read without a cursor does.
    void this.#read({ ...options, from }).close();
    const { init } = this.#scope;
    return consumersOf(this.#scope.client).read({
      ...{ cursor, log: init.log, from: wireFrom(from), deadlineMs: init.deadlineMs, signal: options.signal },
      limit: options.limit,
      onSkipped,
      read: (offset, logId, limit, onPassed) => {
        if (options.logId !== undefined && options.logId !== logId) throw nameLost(options.logId);
        return this.#read({ ...options, from: { offset }, logId, limit }, onPassed);
      },
    });
  }

  #read(options: ReadOptions, onPassed?: (nextOffset: number) => void): Reading<T> {
    const { logId } = options;
    const { from = 'start', follow = false, limit = Number.POSITIVE_INFINITY, consistency, atLeast, signal } = options;
    const isForkSource = options.forkSource === true;
    requireFrom(from);
    if (limit !== Number.POSITIVE_INFINITY) requireOffset('limit', limit);
    if (atLeast !== undefined) requireOffset('atLeast.offset', atLeast.offset);
    if (consistency !== undefined && consistency !== 'committed' && consistency !== 'linearizable') {
      throw invalidCall(`consistency: expected 'committed' or 'linearizable', got ${JSON.stringify(consistency)}`);
    }
    const scope = this.#scope;
    if (scope.isClosedToHandles) throw closed('the log');
    const { readComponents, init } = scope;
    // An acknowledged record is committed, and a linearizable read includes all committed records.
    const isLinearizable = consistency === 'linearizable' || atLeast !== undefined;
    const confirmsEnd = consistency === undefined && atLeast === undefined;
    const { log, deadlineMs } = init;
    const reading: LogReading<T> = new LogReading(
      {
        log,
        logId,
        isForkSource,
        withStubs: options.withStubs === true,
        withBlanks: options.withBlanks === true,
        isUndecoded: options.undecoded === true,
        endsAtStableEnd: options.endsAtStableEnd === true,
        deadlineMs,
        from,
        follow,
        endsIfClosed: options.untilClosed === true,
        limit,
        isLinearizable,
        confirmsEnd,
        codec: this.#codec,
        signal,
      },
      { onOver: () => scope.removeReading(reading), onPassed, ...readComponents },
    );
    scope.addReading(reading);
    return reading;
  }

  async get(at: number | (Position & Partial<InPartition>), given: GetOptions = {}): Promise<LogRecord<T>> {
    requireOptions('get', given);
    const { signal, logId, forkSource = false } = given;
    const offset = typeof at === 'number' ? at : at?.offset;
    requireOffset('offset', offset);
    // The server asks the leader if it does not have the offset.
    const options = {
      from: { offset },
      limit: 1,
      consistency: 'committed',
      withBlanks: true,
      forkSource,
      logId,
      ...(signal && { signal }),
    } as const;
    const reading = this.#read(options);
    try {
      for await (const { firstOffset, records } of reading.batches()) {
        if (firstOffset > offset) break;
        if (records.length > 0) return records[0]!;
        throw new CommitlogError('RECORD_ABORTED', `the record at offset ${offset} was aborted`, { offset });
      }
    } catch (error) {
      if (namesPartitions(error)) {
        const partitions = await findPartitions(this.#scope);
        return await partitions.get(at, given, (partition) => handleOf(partitions.scopeOf(partition), this.#codec));
      }
      if (hasErrorCode(error, 'RECORD_ABORTED')) throw error;
      // The read has continued at a later record, which the codec need not know.
      if (reading.nextOffset === undefined || reading.nextOffset <= offset) throw error;
    }
    if (reading.nextOffset! > offset) {
      const message = `compaction has removed the record at offset ${offset}: its key has a newer record, or was deleted`;
      throw new CommitlogError('RECORD_COMPACTED', message, { offset });
    }
    throw new CommitlogError('OFFSET_OUT_OF_RANGE', `there is no record at offset ${offset} yet: the log ends there`, {
      offset,
      end: offset,
    });
  }

  withCodec<U>(codec: Codec<U>): LogHandle<U> {
    requireCodec(codec, 'encode', 'decode');
    return new LogView(this.#scope, codec);
  }

  async close(): Promise<void> {
    await Promise.all([this.#scope.close(), this.#schedule.drain()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

export function handleOf<T>(scope: LogScope, codec: Codec<T>): LogHandle<T> {
  return new LogView(scope, codec);
}

/** Outside the class, because a closure in `#router` would cost each append an allocation. */
function routerOf(scope: LogScope): LogRouter {
  return new LogRouter(scope, () => findPartitions(scope));
}
