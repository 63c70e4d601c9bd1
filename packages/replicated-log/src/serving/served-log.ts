import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import type { RaftGroup } from '@commitlog/raft';
import { appendTimeOf, countOf, type RecordView, recordsFrom } from '@commitlog/record';
import type { AppendChain } from '../append/append-chain.js';
import type { DataToAppend } from '../append/append-rules.js';
import type { AppendResult } from '../append/in-flight.js';
import { RequestRefusal } from '../append/leader-state.js';
import type { LogAppender } from '../append/log-appender.js';
import type {
  ArchivedObject,
  ArchiveObjects,
  ArchiveStatus,
  CheckedObject,
  TimeSearch,
} from '../archive/archive-types.js';
import type { CompactionProgress, CompactionStatus, Compactor } from '../compaction/compactor.js';
import { noBucket, ReplicatedLogError, requireInteger } from '../errors.js';
import { changeOf } from '../producers/log-request.js';
import type { ProducerOwner } from '../producers/producer.js';
import type { RequestVerdict } from '../producers/request-table.js';
import { sequenceBitsDefault } from '../producers/self-registration.js';
import type { DataSlice } from '../read/data-slices.js';
import { hasLost, lineageOf } from '../read/lineage.js';
import type { ReadOptions } from '../read/read.js';
import type { Reader } from '../read/reader.js';
import type { LogState } from '../state/log-state.js';
import type { TimeRange } from '../state/time-ranges.js';
import {
  type Marker,
  type OpenTransaction,
  requireMarker,
  type Transaction,
  transactionOf,
} from '../transactions/marker.js';
import { stopsAt, type Uncommitted } from '../transactions/visibility.js';
import type { Administration, LogDescription, TrimOptions } from './administration.js';

/** The Raft member, without the operations that only the log itself may use. */
export type Member = Pick<
  RaftGroup,
  'id' | 'self' | 'state' | 'status' | 'isLeader' | 'leader' | 'appliedIndex' | 'changeMembers' | 'transfer' | 'watch'
>;

export interface AppendOptions {
  /**
   * The offset that the first record must get. If the log ends elsewhere, nothing is appended,
   * unless all records from this offset on are aborted. A retry of a batch that is in the log is
   * answered regardless of this option.
   */
  readonly expectedOffset?: number | undefined;
  /**
   * The metadata on which the caller has based the append. Nothing is appended if the leader has
   * applied another one. That includes every change that was answered before the call.
   */
  readonly expectedMetadata?: string | undefined;
  /** The append fails with this error, unless it is a retry of a batch that is in the log. */
  readonly refusalIfNew?: Error | undefined;
  /** The subject that appends, for which the batch's producer was opened. Default: empty. */
  readonly subject?: string;
  /**
   * The batch's producer was not opened. It has an id from `randomProducerId`, and raises its epoch
   * itself, as Kafka's idempotent producers do. The log registers the id or a higher epoch with the
   * batch that has sequence 0, and refuses others with `unknown-producer`, or `sequence-gap` if it
   * knows the id. After 2^31 − 1, the sequences begin again with 0. Default: false.
   */
  readonly registersProducer?: boolean | undefined;
  /**
   * With `registersProducer`: the first batch of an id may have any sequence. The caller must know
   * that no earlier batch will follow. Every member must run a release that has this option.
   * Default: false.
   */
  readonly beginsAnywhere?: boolean | undefined;
  /**
   * With `registersProducer`: the batch belongs to its producer's open transaction. It is refused
   * with `fenced` if there is none with its epoch and subject. While there is one, so are other
   * batches of that producer. Default: false.
   */
  readonly isTransactional?: boolean | undefined;
  /** The batch is refused with `not-applied` if an earlier append of this chain was refused. */
  readonly chain?: AppendChain | undefined;
  /** Replaces the 31 above, so that a simulation reaches the end of the sequences. */
  readonly sequenceBits?: number;
  /** Stops waiting when it is aborted. A batch that was already proposed may still be appended. */
  readonly signal?: AbortSignal | undefined;
}

export interface OpenProducerOptions {
  /**
   * The subject that opens the producer. No other subject can append with it. At most 255 bytes of
   * UTF-8. Default: empty.
   */
  readonly subject?: string;
  /**
   * A producer that is opened again under the same name has the same id and a higher epoch, and its
   * previous user is fenced. At most 255 bytes of UTF-8.
   */
  readonly name?: string;
  /**
   * For the producer of a consumer group: the epoch in which the group has assigned it. The log
   * refuses a lower epoch than the highest one that has opened this producer.
   */
  readonly groupEpoch?: number | undefined;
  /**
   * The log may forget the producer when it is idle: see `ProducerExpirySettings`. Its batches then
   * fail with `unknown-producer`. Ignored with `groupEpoch`. Default: false. An explicit `false`
   * also says that a program has chosen the name, even if it looks like one that the SDK draws.
   */
  readonly isTemporary?: boolean | undefined;
  readonly signal?: AbortSignal;
}

/**
 * The result of an HTTP request. `end` is the offset after the last record of the log. For
 * `appended`, it is the offset after the last record of the request.
 */
export type RequestResult =
  | { readonly outcome: 'appended'; readonly end: number; readonly isClosed: boolean }
  /** It is in the log already. `sequence` is the last one of its producer. */
  | { readonly outcome: 'duplicate'; readonly end: number; readonly isClosed: boolean; readonly sequence: number }
  | { readonly outcome: 'closed'; readonly end: number }
  | Exclude<RequestVerdict, { readonly outcome: 'next' | 'appended' | 'duplicate' | 'closed' }>;

/**
 * The values that a producer passes to `encodeBatch` for its batches, with sequence numbers that
 * count its records from 0.
 */
export interface OpenedProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Offset of the last record that it has appended, in any epoch. Absent if there is none. */
  readonly lastOffset?: number;
}

/** A producer that a log remembers. The optional members are absent before its first batch. */
export interface RecentProducer {
  readonly id: number;
  readonly epoch: number;
  /** The sequence of its last record. */
  readonly lastSequence?: number;
  /** When that was appended, in ms since 1970. */
  readonly lastAppendTimeMs?: number;
}

export interface ServedLogComponents {
  readonly state: LogState;
  readonly group: RaftGroup;
  readonly appender: LogAppender;
  readonly reader: Pick<Reader, 'batches'>;
  readonly administration: Administration;
  /** Returns one while the log is compacted by key. */
  readonly compactor?: () => Compactor | undefined;
  readonly objects?: ArchiveObjects | undefined;
  readonly archiveStatus?: () => ArchiveStatus | undefined;
}

const ownerBytesMax = 255;

/** A log on one member, for its producers, consumers and administrators. */
export class ServedLog {
  readonly #with: ServedLogComponents;

  protected constructor(components: ServedLogComponents) {
    this.#with = components;
  }

  /** This member, with its view of the others. */
  get member(): Member {
    return this.#with.group;
  }

  /** The member from which reads get new records: another one once the log has moved. */
  get readMember(): Member {
    return this.member;
  }

  /** The offset of the first record that is served. Compaction may have removed that record. */
  get firstOffset(): number {
    return this.#with.state.firstOffset;
  }

  /** Reads from this offset on need no bucket. Without an archive, it is `firstOffset`. */
  get firstLocalOffset(): number {
    return this.lastArchived?.nextOffset ?? this.firstOffset;
  }

  /** The newest object of the archive. `undefined` if no served record is archived. */
  get lastArchived(): ArchivedObject | undefined {
    return this.#with.state.archive?.objects.at(-1);
  }

  /** The offset after the last record that this member knows to be committed. */
  get endOffset(): number {
    return this.#with.state.applied.nextOffset;
  }

  /**
   * The offset at which reads stop: that of the first record of an open transaction, or the end.
   */
  get stableEndOffset(): number {
    return this.#with.state.stableEnd.nextOffset;
  }

  /** The open transaction at whose first record a read stops, and that offset. */
  blockerOf(uncommitted: Uncommitted): (Transaction & { readonly firstOffset: number }) | undefined {
    const { state } = this.#with;
    const { nextOffset: firstOffset } = state.endFor(uncommitted);
    if (firstOffset >= this.endOffset) return undefined;
    const first = state.transactions?.open.find((open) => stopsAt(open, uncommitted));
    return first && { ...transactionOf(first), firstOffset };
  }

  /** Whether the log still knows of a transaction. It forgets one with its producer. */
  get hasTransactions(): boolean {
    return this.#with.state.transactions !== undefined;
  }

  /** As far as this member knows them. The one that holds the stable end comes first. */
  get openTransactions(): readonly OpenTransaction[] {
    const open = this.#with.state.transactions?.open ?? [];
    return open.map((begun) => ({ ...transactionOf(begun), firstOffset: begun.before?.nextOffset }));
  }

  /**
   * A range with this offset, and a time that none of its records exceeds. The time 0 counts as
   * that of the append. The range may reach beyond the log's start and end.
   *
   * @returns `undefined` if only a read can tell: near compressed batches, and for older records
   */
  timeRangeAt(offset: number): Readonly<TimeRange> | undefined {
    return this.#with.state.timeRangeAt(offset);
  }

  /**
   * Whether this member knows that the log was closed. Then `endOffset` is final, and appends fail
   * with `log-closed`.
   */
  get isClosed(): boolean {
    return this.#with.state.isClosed;
  }

  /** Whether the log leaves the Raft group that it shares. Find it again before you append. */
  get isMoving(): boolean {
    return false;
  }

  /** Whether this member knows that the log is in another Raft group now. */
  get hasMoved(): boolean {
    return false;
  }

  /** The metadata of the log's users, as far as this member knows it. Initially empty. */
  get metadata(): string {
    return this.#with.state.metadata;
  }

  /** `undefined` unless the log is compacted by key. */
  get compactionStatus(): CompactionStatus | undefined {
    return this.#with.compactor?.()?.status;
  }

  /** `undefined` for a log that has never had an archive, or the setting for one. */
  get archiveStatus(): ArchiveStatus | undefined {
    return this.#with.archiveStatus?.();
  }

  /**
   * Ranges of archived records, with bounds as in {@link timeRangeAt}.
   *
   * @throws ReplicatedLogError `unconfirmed`, `damaged`
   */
  async *archivedRanges(search: TimeSearch): AsyncGenerator<Readonly<TimeRange>, void, undefined> {
    const { archive } = this.#with.state;
    if (archive !== undefined) yield* this.#objects.reaching(archive, search);
  }

  /**
   * The addresses of the archive's objects that the bucket lacks, or has with another size. It does
   * not download their records.
   *
   * @throws ReplicatedLogError `unconfirmed`
   */
  async *missingObjects(signal: AbortSignal): AsyncGenerator<string, void, undefined> {
    const { archive } = this.#with.state;
    if (archive !== undefined) yield* this.#objects.missing(archive, signal);
  }

  /**
   * Reads the whole object with an archived offset. The result is `undefined` for a later offset.
   *
   * @throws ReplicatedLogError `unconfirmed`
   */
  async checkObjectAt(offset: number, signal: AbortSignal): Promise<CheckedObject | undefined> {
    const { archive } = this.#with.state;
    if (archive === undefined) return undefined;
    if (this.#objects.check === undefined) throw noBucket();
    return await this.#objects.check(archive, offset, signal);
  }

  get #objects(): ArchiveObjects {
    if (this.#with.objects === undefined) throw noBucket();
    return this.#with.objects;
  }

  /** Stands for the records that this member has served so far. See {@link hasLost}. */
  get lineage(): string {
    const { group, state } = this.#with;
    return lineageOf(Math.max(group.term, state.applied.term), state.applied.appendTime);
  }

  /**
   * Whether a recovery or a restore has removed records that a reader has passed. Reads at most one
   * batch. If compaction has removed the record before the offset, any recovery counts.
   *
   * @param lineage that of the member on which the reader has reached the offset
   * @throws ReplicatedLogError as `read` does
   */
  hasLost(offset: number, lineage: string, signal?: AbortSignal): Promise<boolean> {
    return hasLost(this, offset, lineage, signal);
  }

  /** Describes this member's log in numbers. */
  describe(): LogDescription {
    return this.#with.administration.describe();
  }

  /** The producers that were seen last, with their newest batch in their present epoch. */
  recentProducers(limit: number): readonly RecentProducer[] {
    const { producers } = this.#with.state;
    return [...producers].slice(Math.max(producers.size - limit, 0)).map(({ id, epoch, batches }) => {
      const last = [...batches].at(-1);
      if (last === undefined) return { id, epoch };
      return { id, epoch, lastSequence: (last.sequence + last.count - 1) % 2 ** 32, lastAppendTimeMs: last.appendTime };
    });
  }

  /**
   * Returns when the first served batch was appended, in ms since 1970. Reads that batch, but waits
   * at most a second for a bucket.
   *
   * @returns `undefined` if there is no record, or the batch cannot be read at present
   * @throws ReplicatedLogError `closed`, `failed`
   */
  async firstAppendTimeMs(): Promise<number | undefined> {
    if (this.firstOffset === this.endOffset) return undefined;
    const { state, objects } = this.#with;
    if (state.archive?.objects.length) return await objects?.firstAppendTimeMs(state.archive);
    return await this.#appendTimeAt('start');
  }

  /**
   * The same for the last record. The time in {@link describe} also counts entries without records,
   * such as those of trims and uploads.
   */
  async lastAppendTimeMs(): Promise<number | undefined> {
    if (this.firstLocalOffset < this.endOffset) return await this.#appendTimeAt({ offset: this.endOffset - 1 });
    return this.lastArchived?.appendTime;
  }

  async #appendTimeAt(from: ReadOptions['from']): Promise<number | undefined> {
    const { state } = this.#with;
    try {
      for await (const { bytes } of this.read({ from, maxBytes: 1, uncommitted: true }))
        if (bytes.length > 0) return appendTimeOf(bytes);
    } catch (error) {
      // The batch is being fetched, or it has just been trimmed.
      const passing = ['damaged', 'out-of-range', ...(state.history || state.archive ? ['unconfirmed'] : [])];
      if (!(error instanceof ReplicatedLogError && passing.includes(error.code))) throw error;
    }
    return undefined;
  }

  /**
   * Waits until this member has applied everything that was committed at the time of the call.
   *
   * @throws ReplicatedLogError `unconfirmed` if no leader confirms the end of the log
   */
  confirm(): Promise<void> {
    return this.#with.administration.confirm();
  }

  /**
   * Changes the metadata of the log's users: text that is committed like a batch, the same on all
   * members, and kept when the log is trimmed. Works only on the leader. Changes are made one after
   * the other.
   *
   * @param change receives the present text and returns the new one, of at most 65,536 bytes of
   * UTF-8. Called only on the leader
   * @throws ReplicatedLogError as `append` does; `invalid` if the result is not such a text; and
   * any error that `change` throws. After `unknown`, the change may have been made
   */
  changeMetadata(change: (current: string) => string): Promise<void> {
    return this.#with.administration.changeMetadata(change);
  }

  /**
   * Moves the log's logical start. No member serves earlier records any more. Works only on the
   * leader.
   *
   * @param beforeOffset the new start, at most the stable end. If it is before the present start,
   * nothing changes
   * @returns the resulting start. Without `isExact`, that is the first record of the batch that
   * contains `beforeOffset`
   * @throws ReplicatedLogError as `append` does; `out-of-range` after that end, `damaged`, `invalid`
   */
  trim(beforeOffset: number, options?: TrimOptions): Promise<number> {
    return this.#with.administration.trim(beforeOffset, options);
  }

  /**
   * Begins a compaction of everything that is committed, and returns without waiting for it. Repeat
   * the call with `since` until the answer has `isDone` or a `problem`. Works only on the leader,
   * also on a later one.
   *
   * @param since from the first answer
   * @throws ReplicatedLogError `not-leader`, `unconfirmed`; `invalid` if the log is not compacted
   */
  async compact(since?: number): Promise<CompactionProgress> {
    const compactor = this.#with.compactor?.();
    if (compactor !== undefined) return await compactor.request(since);
    throw new ReplicatedLogError('invalid', 'this log keeps all records: turn on its compaction first');
  }

  /**
   * Appends a batch exactly once: a retry of a producer's batch that is in the log is answered with
   * its position. Works only on the leader. It has no timeout, because a leader that cannot reach a
   * quorum cannot know the result. Pass a signal to limit the time.
   *
   * @param batch from `encodeBatch`. It is stamped in place. The log owns it from now on, unless
   * the error says that nothing was appended
   * @returns the position, once the batch is on the disks of a quorum
   * @throws BatchError if the batch is invalid; nothing was appended
   * @throws ReplicatedLogError whose code says whether the batch was appended; or the signal's
   * reason, if nothing was appended
   */
  async append(batch: Buffer, options: AppendOptions = {}): Promise<AppendResult> {
    requireOptions(options);
    const { expectedOffset, expectedMetadata, subject = '', signal } = options;
    if (!Buffer.isBuffer(batch))
      throw new ReplicatedLogError('invalid', 'expected a batch in a Buffer: make one with encodeBatch');
    if (expectedOffset !== undefined) requireInteger('expectedOffset', expectedOffset);
    const sequenceBits = options.registersProducer ? (options.sequenceBits ?? sequenceBitsDefault) : undefined;
    if (sequenceBits !== undefined) requireShort('subject', subject);
    const { beginsAnywhere, isTransactional, refusalIfNew, chain } = options;
    const data: DataToAppend = {
      kind: 'data',
      batch,
      subject,
      expectedOffset,
      expectedMetadata,
      sequenceBits,
      beginsAnywhere,
      isTransactional,
      refusalIfNew,
      link: chain?.add(),
    };
    const appended = await this.#with.appender.append(data, signal);
    const { baseOffset, term, appendTime, isDuplicate } = appended;
    return { baseOffset, term, appendTime, isDuplicate };
  }

  /**
   * Begins or ends a transaction in this log, and resolves when that is committed. A repeated or
   * outdated marker changes nothing, and one with a higher number aborts an older transaction of
   * its producer. A closed log and a full disk refuse only `begin`. Works only on the leader, and
   * every member must run a release with this method.
   *
   * @throws ReplicatedLogError as `append` does
   */
  async mark(marker: Marker, { signal }: Pick<AppendOptions, 'signal'> = {}): Promise<void> {
    requireMarker(marker);
    await this.#with.appender.mark(marker, signal);
  }

  /**
   * Proposes the appends that wait, for all logs of this Raft group, as one set. Without this call,
   * that happens in a microtask. In a new term, they wait until it has begun.
   */
  proposeAppends(): void {
    this.#with.appender.propose();
  }

  /**
   * Calls a listener whenever a refused append may get another answer: the member has another role,
   * has applied entries, has more room, or has ended.
   *
   * @param listener must not throw
   * @returns a function that ends the calls
   */
  watchAppends(listener: () => void): () => void {
    return this.#with.appender.watch(listener);
  }

  /**
   * Returns false while a batch of this size would certainly be refused with `overloaded`. Smaller
   * batches then leave room for it.
   */
  askForRoom(batchBytes: number): boolean {
    return this.#with.appender.askForRoom(batchBytes);
  }

  /**
   * Appends an HTTP request, or closes the log. A request with a producer takes effect once, even
   * if it is repeated. Works only on the leader.
   *
   * @param batch from `encodeRequest`. The log owns it from now on
   * @throws BatchError, ReplicatedLogError as `append` does
   */
  async appendRequest(
    batch: Buffer,
    {
      expectedMetadata,
      refusalIfNew,
      signal,
    }: Pick<AppendOptions, 'expectedMetadata' | 'refusalIfNew' | 'signal'> = {},
  ): Promise<RequestResult> {
    const terms = { subject: '', expectedOffset: undefined, expectedMetadata, refusalIfNew };
    const wanted: DataToAppend = { kind: 'data', batch, ...terms, isRequest: true };
    try {
      const { baseOffset } = await this.#with.appender.append(wanted, signal);
      return { outcome: 'appended', end: baseOffset + countOf(batch), isClosed: changeOf(batch)?.close ?? false };
    } catch (error) {
      if (!(error instanceof RequestRefusal)) throw error;
      const { verdict } = error;
      const { endOffset: end, isClosed } = this;
      if (verdict.outcome === 'closed') return { outcome: 'closed', end };
      if (verdict.outcome === 'appended' || verdict.outcome === 'duplicate') return { ...verdict, end, isClosed };
      return verdict;
    }
  }

  /**
   * Opens a producer, whose batches are appended once even if they are retried. Up to 64 of them
   * may be in flight. The log remembers the 100,000 producers that were last seen.
   *
   * @throws ReplicatedLogError as `append` does. Opening a producer again after an error is
   * harmless
   */
  async openProducer(options: OpenProducerOptions = {}): Promise<OpenedProducer> {
    requireOptions(options);
    const { subject = '', name = '', groupEpoch, signal } = options;
    if (groupEpoch !== undefined) requireInteger('groupEpoch', groupEpoch);
    for (const [field, value] of Object.entries({ subject, name })) requireShort(field, value);
    const isTemporary = groupEpoch === undefined ? options.isTemporary : undefined;
    const owner: ProducerOwner = { subject, name, groupEpoch, isTemporary };
    const { registration, lastOffset } = await this.#with.appender.open(owner, signal);
    const { id: producerId, epoch: producerEpoch } = registration;
    return { producerId, producerEpoch, ...(lastOffset !== undefined && { lastOffset }) };
  }

  /**
   * Reads committed batches from this member, up to the stable end. They are as they are stored,
   * except that a blank replaces an aborted one. A reader at the end is woken when it moves. A slow
   * reader holds two reads in memory.
   *
   * @throws ReplicatedLogError `out-of-range`, also when retention removes the reader's next
   * records; `unconfirmed`, `damaged`, `invalid`, `closed`, `failed`
   */
  read(options: ReadOptions): AsyncGenerator<DataSlice, void, undefined> {
    return this.#with.reader.batches(options);
  }

  /**
   * Reads record by record, starting exactly at the requested record. The views point into the read
   * buffer: copy data that you keep after requesting the next record.
   */
  async *records(options: ReadOptions): AsyncGenerator<RecordView, void, undefined> {
    for await (const { bytes, firstOffset } of this.read(options)) {
      for (const record of recordsFrom(bytes, firstOffset)) yield record;
    }
  }
}

/** An offset or a name in place of the options would be ignored. */
function requireOptions(options: unknown): void {
  if (typeof options === 'object' && options !== null) return;
  throw new ReplicatedLogError('invalid', `options: expected an object, got ${inspect(options)}`);
}

function requireShort(field: string, value: unknown): void {
  const isShort = typeof value === 'string' && Buffer.byteLength(value) <= ownerBytesMax && !value.includes('\0');
  if (isShort) return;
  throw new ReplicatedLogError(
    'invalid',
    `${field} of a producer: expected at most ${ownerBytesMax} bytes of text without NUL, got ${JSON.stringify(value)?.slice(0, 300)}`,
    { field },
  );
}
