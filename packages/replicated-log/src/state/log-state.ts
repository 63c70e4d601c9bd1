import type { Buffer } from 'node:buffer';
import { type LogPosition, origin, positionAfter } from '@commitlog/log';
import { baseSequenceOf, countOf, hasRequest, isBlank, producerEpochOf, producerIdOf } from '@commitlog/record';
import { bufferOf } from '@commitlog/runtime';
import { archiveBytesMax, archiveFrom } from '../archive/archive-changes.js';
import type { Archive } from '../archive/archive-types.js';
import type { CarriedRecord } from '../entries/carried-batch.js';
import { controlRecordOf, type Trim } from '../entries/control-batches.js';
import type { SwitchFields } from '../entries/switch-batch.js';
import { jsonBytesOf } from '../json-bytes.js';
import type { Expiry, ProducerSummary } from '../producers/expiry.js';
import { changeOf } from '../producers/log-request.js';
import type { ProducerTable } from '../producers/producer-table.js';
import { PlacedBatch } from '../producers/producer-window.js';
import type { RequestTable } from '../producers/request-table.js';
import { TransactionTable } from '../transactions/transaction-table.js';
import type { Uncommitted } from '../transactions/visibility.js';
import { type DerivedState, decodeState, encodeState } from './derived-state.js';
import {
  type Copies,
  type History,
  hasCompaction,
  historyBytesMax,
  isBoundToStart,
  type Part,
  type Switched,
} from './history.js';
import { afterArchiving, afterKept, afterSwitch, afterTrim, withCut } from './history-changes.js';
import { LiveTables, type StateTables } from './state-tables.js';
import type { TimeIndex } from './time-index.js';
import type { TimeRange } from './time-ranges.js';

/** Maximum encoded size of the positions of a state, and of the names of its fields. */
const fixedBytesMax = 512;

/** The state of the logs that share the Raft group of a log. */
export interface CarriedState {
  /** @param entry the position after the batch with this record */
  apply(record: CarriedRecord, entry: LogPosition): void;
  /** Applies an expiry to the logs that it names. */
  expire?(expiry: Expiry): void;
  /** @returns `undefined` if there are no logs */
  encode(): Buffer | undefined;
  /** Upper bound for the size of what `encode` returns. Default: 0. */
  readonly encodedBytesMax?: number;
  /** Restores what `encode` has returned. */
  resume(bytes: Buffer | undefined): void;
}

/**
 * The state derived from the committed batches of a log: the producers, the HTTP requests, the
 * transactions, the metadata, the logical start, the history or the archive, and the applied
 * position. It is kept in memory, and saved when a segment is full and with each snapshot.
 */
export class LogState {
  readonly #producersMax: number | undefined;
  readonly #carried: CarriedState | undefined;
  #tables: StateTables;
  /** Whether a batch was applied since the last call of `packIfIdle`. */
  #hasApplied = false;
  #start: LogPosition = origin;
  #cutOffset: number | undefined;
  #applied: LogPosition = origin;
  #derived: LogPosition = origin;
  #metadata = '';
  #history: History | undefined;
  #copies: Copies | undefined;
  #archive: Archive | undefined;
  #transactions: TransactionTable | undefined;

  /** @param carried by default, batches of carried logs are ignored */
  constructor(producersMax?: number, carried?: CarriedState) {
    this.#producersMax = producersMax;
    this.#carried = carried;
    this.#tables = new LiveTables(producersMax);
  }

  /** The logical start of Raft's log. Earlier records may be in `history` or `archive`. */
  get start(): LogPosition {
    return this.#start;
  }

  /** The offset of the first record that is served. In a compacted log it may be in a gap. */
  get firstOffset(): number {
    // A snapshot tells of a cut before the batch has arrived.
    const cutOffset = Math.min(this.#cutOffset ?? 0, this.#applied.nextOffset);
    return Math.max((this.#history ?? this.#archive)?.firstOffset ?? this.#start.nextOffset, cutOffset);
  }

  /** The highest offset inside a batch before which the log was trimmed. That batch stays whole. */
  get cutOffset(): number | undefined {
    return this.#cutOffset;
  }

  /** The records before `start` in a compacted log, as of the same point as `producers`. */
  get history(): History | undefined {
    return this.#history;
  }

  /** The records before `start` that are in a bucket, as of the same point as `producers`. */
  get archive(): Archive | undefined {
    return this.#archive;
  }

  /** Size of the entries that compactions have added after `start`. */
  get copiedBytes(): number {
    return this.#copies?.bytes ?? 0;
  }

  /** The index of the last of these entries; 0 if there is none. */
  get lastCopyIndex(): number {
    return this.#copies?.lastIndex ?? 0;
  }

  /** The kept entries that wait for their switch. */
  get pendingParts(): readonly Part[] {
    return this.#copies?.pending?.parts ?? [];
  }

  /** Whether a compaction has ever begun in the log. */
  get hasCompaction(): boolean {
    return hasCompaction({ history: this.#history, copies: this.#copies });
  }

  /** Whether a compaction has begun to copy records, and has not ended. */
  get hasLeftovers(): boolean {
    return this.#copies?.pending !== undefined || this.#history?.unfinishedSince !== undefined;
  }

  /** The index up to which whole compactions or trims have removed the replaced records. */
  get compactedIndex(): number {
    return this.#history?.unfinishedSince ?? this.#start.index;
  }

  /** The point after the last applied batch. */
  get applied(): LogPosition {
    return this.#applied;
  }

  /** The point up to which records are served: before the first batch of an open transaction. */
  get stableEnd(): LogPosition {
    return this.endFor(false);
  }

  /** The point at which a read stops at present. */
  endFor(uncommitted: Uncommitted): LogPosition {
    if (this.#transactions === undefined || uncommitted === true) return this.#applied;
    const { aborted } = this.#transactions;
    const beforeOpen = this.#transactions.beforeOpen(uncommitted) ?? this.#applied;
    // A snapshot may tell of a page that has not arrived, or of a trim before a transaction's end.
    if (aborted.lastPageIndex > this.#applied.index || beforeOpen.index < this.#start.index) return this.#start;
    return beforeOpen.index < this.#applied.index ? beforeOpen : this.#applied;
  }

  /** As of the same point as `producers`. Absent in most logs. */
  get transactions(): TransactionTable | undefined {
    return this.#transactions;
  }

  /**
   * The producers as of `applied`. While batches up to a snapshot's state are still arriving, as of
   * that state. A snapshot replaces the table, and so does the packing of an idle carried log.
   */
  get producers(): ProducerTable {
    return this.#producers;
  }

  /** As of the same point as `producers`. */
  get requests(): RequestTable {
    return this.#requests;
  }

  /** Number of producers, including those of HTTP requests. */
  get producerCount(): number {
    return this.openedProducers + this.#tables.httpProducers;
  }

  /** The same without those of HTTP requests. */
  get openedProducers(): number {
    return this.#tables.openedProducers;
  }

  /** Visits every producer. The result is small, and can be kept without this state. */
  get producerSummary(): ProducerSummary {
    const summary = this.#tables.producerSummary;
    const endedMs = this.#transactions?.oldestEndedMs;
    if (endedMs === undefined) return summary;
    return { ...summary, kafkaSeenMs: Math.min(summary.kafkaSeenMs ?? endedMs, endedMs) };
  }

  /** See `ServedLog.timeRangeAt`. As of the same point as `producers`. */
  timeRangeAt(offset: number): TimeRange | undefined {
    return this.#times.rangeAt(offset);
  }

  /** Whether the log was closed. Then `applied` is its final end, except for control batches. */
  get isClosed(): boolean {
    return this.#tables.isClosed && this.#applied.index >= this.#derived.index;
  }

  /** The metadata of the log's users, as of the same point as `producers`. */
  get metadata(): string {
    return this.#metadata;
  }

  /**
   * Applies the next committed batch: data, or a control batch of this package.
   *
   * @param after the position after it. Default: as its leader has stamped it
   */
  apply(batch: Buffer, after: LogPosition = positionAfter(batch)): void {
    this.#hasApplied = true;
    this.#applied = after;
    // The snapshot at the start of the log belongs to a later point, so the state already contains
    // this batch.
    if (this.#applied.index <= this.#derived.index) return;
    const previous = this.#derived;
    this.#derived = this.#applied;
    const record = controlRecordOf(batch);
    if (record === undefined) this.#applyData(batch, previous);
    else if (record.kind === 'marker') this.#transactionsAfter(previous).marked(record.marker, after);
    else if (record.kind === 'registration') this.#producers.opened(record.registration, after.index, after.appendTime);
    else if (record.kind === 'expiry') this.#applyExpiry(record.expiry);
    else if (record.kind === 'metadata') this.#metadata = record.metadata;
    else if (record.kind === 'closing') this.#requests.apply(record.change);
    else if (record.kind === 'carried') this.#carried?.apply(record.record, this.#applied);
    else if (record.kind === 'kept') this.#copies = afterKept(this.#copies, batch);
    else if (record.kind === 'switch') this.#applySwitch(record.fields, batch.length);
    else this.#applyTrim(record);
  }

  /** Forgets producers of this log, because of a committed entry. */
  expire(expiry: Expiry): void {
    this.#producers.expire(expiry);
    this.#requests.forgetOldest(Math.floor(this.#requests.size * (expiry.httpShare ?? 0)));
    this.#transactions?.expire(expiry.seenBeforeMs.kafka ?? 0);
    if (!this.#transactions?.isNeededAt(this.#derived.nextOffset)) this.#transactions = undefined;
  }

  /**
   * The log begins later now.
   *
   * @param start ignored if it is not applied yet
   */
  trimmed(start: LogPosition): void {
    if (start.index <= this.#applied.index) this.#moveTo(afterTrim(this.#switched, start));
  }

  /**
   * A snapshot was installed. It can move the start before the entry that does so is applied: a
   * member with a full disk gets the snapshot first. If its start is not applied yet, `restore`
   * follows.
   */
  installed(snapshot: DerivedState): void {
    const { start } = snapshot;
    if (start.index <= this.#start.index) return;
    // The new start alone would make the records before it look trimmed.
    if (!isBoundToStart(snapshot)) this.trimmed(start);
    else this.resume({ ...snapshot, applied: start.index > this.#applied.index ? start : this.#applied });
  }

  /** Upper bound for the size of what `encode` returns. It visits no producer, so it is cheap. */
  get encodedBytesMax(): number {
    const earlierBytes = historyBytesMax(this.#switched) + archiveBytesMax(this.#archive);
    const listBytes = (this.#carried?.encodedBytesMax ?? 0) + (this.#transactions?.encodedBytesMax ?? 0) + earlierBytes;
    return fixedBytesMax + jsonBytesOf(this.#metadata) + this.#tables.encodedBytesMax + listBytes;
  }

  encode(): Buffer {
    const { requests, producers, times } = this.#tables.saved;
    return encodeState({
      start: this.#start,
      cutOffset: this.#cutOffset,
      applied: this.#applied,
      derived: this.#derived,
      metadata: this.#metadata,
      requests,
      producers,
      carried: this.#carried?.encode(),
      history: this.#history,
      copies: this.#copies,
      archive: this.#archive,
      times,
      transactions: this.#transactions?.saved,
    });
  }

  /** Keeps the tables encoded until their next use. No caller may hold one of them. */
  pack(): void {
    this.#tables = this.#tables.pack();
    // A decoded state has an object for each position, also for equal ones.
    if (this.#derived.index === this.#applied.index) this.#derived = this.#applied;
  }

  /** Packs the tables, unless a batch was applied since the last call. */
  packIfIdle(): void {
    if (!this.#hasApplied) this.pack();
    this.#hasApplied = false;
  }

  get isPacked(): boolean {
    return !(this.#tables instanceof LiveTables);
  }

  /** Restores the state that was saved on this disk. */
  resume(saved: DerivedState): void {
    this.#cutOffset = saved.cutOffset;
    this.#tables = new LiveTables(this.#producersMax, saved);
    this.#transactions = saved.transactions && new TransactionTable(saved.transactions, this.#producersMax);
    this.#moveTo(saved);
    this.#applied = saved.applied;
    this.#derived = saved.derived;
    this.#metadata = saved.metadata;
    this.#carried?.resume(saved.carried);
  }

  /**
   * A snapshot replaces the log up to its start. Later batches still have to be applied, because
   * this log may contain others.
   *
   * @throws TypeError if these bytes are not a snapshot of a log
   */
  restore(snapshot: Uint8Array): void {
    const state = decodeState(bufferOf(snapshot));
    // At a start, the state saved next to the log may belong to a later point.
    if (state.start.index <= this.#applied.index) return;
    this.resume({ ...state, applied: state.start });
  }

  get #producers(): ProducerTable {
    return this.#unpack().producers;
  }

  get #requests(): RequestTable {
    return this.#unpack().requests;
  }

  get #times(): TimeIndex {
    return this.#unpack().times;
  }

  #unpack(): LiveTables {
    const tables = this.#tables.unpack(this.#producersMax);
    this.#tables = tables;
    return tables;
  }

  get #switched(): Switched {
    return { start: this.#start, history: this.#history, copies: this.#copies, archive: this.#archive };
  }

  /** Start, history and archive always change together. */
  #moveTo({ start, history, copies, archive }: Switched): void {
    const cutOffset = Math.min(this.#cutOffset ?? 0, start.nextOffset);
    this.#start = start;
    this.#history = history && withCut(history, cutOffset);
    this.#archive = archive && archiveFrom(cutOffset, archive);
    this.#copies = copies;
    this.#times.dropBefore(history?.firstOffset ?? start.nextOffset);
    // Histories and archives have blanks.
    this.#transactions?.aborted.dropBefore(start.nextOffset);
  }

  #transactionsAfter({ nextOffset }: LogPosition): TransactionTable {
    this.#transactions ??= TransactionTable.after(nextOffset, this.#producersMax);
    return this.#transactions;
  }

  #applyExpiry(expiry: Expiry): void {
    if (expiry.logs === undefined) this.expire(expiry);
    else this.#carried?.expire?.(expiry);
  }

  #applyTrim({ start, cutOffset, archive }: Trim): void {
    if (cutOffset !== undefined) this.#cutOffset = Math.max(this.#cutOffset ?? 0, cutOffset);
    if (archive === undefined) this.trimmed(start);
    else this.#moveTo(afterArchiving(this.#switched, start, archive));
  }

  #applySwitch(fields: SwitchFields, bytes: number): void {
    // A history has only records from the disk, so it must not replace an archive.
    if (this.#archive !== undefined) return;
    this.#moveTo(afterSwitch(this.#switched, fields, { ...this.#applied, bytes }));
  }

  #applyData(batch: Buffer, previous: LogPosition): void {
    // A restored log may end with blanks, which `expectedOffset` passes.
    const transactions = isBlank(batch) ? this.#transactionsAfter(previous) : this.#transactions;
    transactions?.appended(batch, previous, this.#applied);
    this.#times.add(batch, this.#applied);
    if (hasRequest(batch)) {
      const change = changeOf(batch);
      if (change !== undefined) this.#requests.apply(change);
    } else applyData(this.#producers, batch, this.#applied);
  }
}

/** Applies a producer's batch. */
function applyData(producers: ProducerTable, batch: Buffer, after: LogPosition): void {
  const id = producerIdOf(batch);
  if (id === 0) return;
  const count = countOf(batch);
  const { term, appendTime } = after;
  const placed = new PlacedBatch(baseSequenceOf(batch), count, {
    baseOffset: after.nextOffset - count,
    term,
    appendTime,
  });
  producers.appended(id, producerEpochOf(batch), placed);
}
