import { Buffer } from 'node:buffer';
import { type LogPosition, positionAfter } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { baseOffsetOf, countOf, indexOf } from '@commitlog/record';
import { type CarriedRecord, overheadBytesOf } from '../entries/carried-batch.js';
import { jsonBytesOf } from '../json-bytes.js';
import type { Expiry } from '../producers/expiry.js';
import { decodeState, stateFrom } from '../state/derived-state.js';
import { type CarriedState, LogState } from '../state/log-state.js';
import { NewestBatches } from '../state/newest-batches.js';
import { VarintReader, varintBytesMax, writeVarint } from '../varints.js';
import { type CarriedBatch, type CarriedPart, carriedBatch, RememberedBatches } from './carried-part.js';
import { EntryOwners, ownerTagOf } from './entry-owners.js';
import { PartList, type PartListComponents } from './part-list.js';
import { PartTotals } from './part-totals.js';

/**
 * Maximum span of one part in the group's log, in bytes. A reader of old records reads the whole
 * span, and a log that is written regularly has a part for each span.
 */
const rangeBytesDefault = 1024 * 1024;
/** Number of batches of a group whose entries are remembered. */
const rememberedMax = 20_000;
/** Maximum encoded size of the lengths and the stage of a log, or of the numbers of the group. */
const fixedBytesMax = 64;

export interface CarriedLogsSettings {
  /** Number of producers that each log remembers. */
  readonly producersMax?: number | undefined;
  /** See `LogStorageSettings.carriedRangeBytes`. Default: 1 MiB. */
  readonly rangeBytes?: number | undefined;
}

/** The state of one carried log, and the places of its batches. */
export class CarriedLogState {
  readonly id: string;
  readonly ownerTag: number;
  readonly state: LogState;
  /** `frozen`: nothing more is appended. `released`: its batches are gone, too. */
  stage: 'open' | 'frozen' | 'released' = 'open';
  readonly newest: NewestBatches = new NewestBatches();
  readonly partList: PartList;
  #encodedBytesMax: number | undefined;

  constructor(id: string, settings: CarriedLogsSettings, ofParts: PartListComponents) {
    this.id = id;
    this.ownerTag = ownerTagOf(id);
    this.state = new LogState(settings.producersMax);
    this.partList = new PartList(ofParts);
  }

  /** A copy of all parts, in the order of the log. */
  get parts(): readonly CarriedPart[] {
    return [...this.partList];
  }

  /** Whether nothing was ever appended. */
  get isNew(): boolean {
    return this.state.applied.index === 0;
  }

  /** Whether the group has an entry for this log. A read alone creates none. */
  get hasEntries(): boolean {
    return !this.isNew || this.stage !== 'open';
  }

  /** The part that contains a batch; `undefined` if it was trimmed, or does not exist yet. */
  partOf(index: Index): CarriedPart | undefined {
    return index > this.state.start.index ? this.partList.at(this.partList.positionOf(index)) : undefined;
  }

  /** The position of the first part for which this is true. It must be true for all later ones. */
  firstPart(isWanted: (part: CarriedPart) => boolean): number {
    return this.partList.firstWhere((at) => isWanted(this.partList.at(at)!));
  }

  /** The batches of a part were read. */
  remember(part: CarriedPart, batches: CarriedBatch[]): void {
    this.partList.remember(part, batches);
  }

  /**
   * Applies the next batch.
   *
   * @param entry the position after the group's entry that contains it
   * @param written what the group had written before that entry, in bytes
   */
  append(batch: Buffer, entry: LogPosition, written: number): void {
    this.#encodedBytesMax = undefined;
    const { term, appendTime } = entry;
    // A part begins with the time of its first batch, so that retention need not read it.
    const before = { ...this.state.applied, appendTime };
    const after = { index: before.index + 1, term, nextOffset: before.nextOffset + countOf(batch), appendTime };
    this.partList.append(carriedBatch(after, entry.index, batch.length), { before, isCopied: false, written });
    this.newest.add(batch, after);
    this.state.apply(batch, after);
    this.partList.dropThrough(this.state.start.index);
  }

  /** Applies the next batch, which has its position already. The log starts before the first. */
  restored(batch: Buffer, entry: Index, written: number): void {
    this.#encodedBytesMax = undefined;
    const after = positionAfter(batch);
    if (this.isNew) this.state.resume(stateFrom({ ...after, index: after.index - 1, nextOffset: baseOffsetOf(batch) }));
    const origin = { before: this.state.applied, isCopied: true, written };
    this.partList.append(carriedBatch(after, entry, batch.length), origin);
    this.state.apply(batch, after);
  }

  /** Another entry contains a batch, too. The batch may have been trimmed meanwhile. */
  copied(batch: Buffer, entry: Index, written: number): void {
    const after = positionAfter(batch);
    if (this.partOf(after.index) === undefined) return;
    this.#encodedBytesMax = undefined;
    const before = { ...after, index: after.index - 1, nextOffset: baseOffsetOf(batch) };
    this.partList.relocate(carriedBatch(after, entry, batch.length), { before, isCopied: true, written });
    this.partList.dropThrough(this.state.start.index);
  }

  /** Applies an expiry. A frozen log keeps the state that its new group begins with. */
  expire(expiry: Expiry): void {
    if (this.stage !== 'open') return;
    this.state.expire(expiry);
    this.#encodedBytesMax = undefined;
  }

  /** Keeps only the start and the end of the log, and whether it is closed. */
  release(): void {
    this.stage = 'released';
    const { start, cutOffset, applied, isClosed } = this.state;
    this.state.resume({ ...stateFrom(applied), start, cutOffset, requests: { producers: [], isClosed } });
    this.partList.dropThrough(applied.index);
    this.#encodedBytesMax = undefined;
  }

  /** Upper bound for this log's share of the group's encoded state. */
  get encodedBytesMax(): number {
    const partBytes = this.partList.encodedBytesMax;
    // A log that is not open is named twice.
    this.#encodedBytesMax ??= fixedBytesMax + 2 * jsonBytesOf(this.id) + this.state.encodedBytesMax + partBytes;
    return this.#encodedBytesMax;
  }

  encode(): Buffer {
    const state = this.state.encode();
    const head = Buffer.allocUnsafe(varintBytesMax);
    return Buffer.concat([head.subarray(0, writeVarint(head, 0, state.length)), state, this.partList.encode()]);
  }

  /** Restores what `encode` has written. @returns the position after it */
  resume(bytes: Buffer, at: number): number {
    const reader = new VarintReader(bytes, at);
    const stateBytes = reader.read();
    const state = decodeState(bytes.subarray(reader.at, reader.at + stateBytes));
    reader.at += stateBytes;
    this.state.resume(state);
    // Otherwise a start would need the memory for the tables of all logs at once.
    this.state.pack();
    this.#encodedBytesMax = undefined;
    this.partList.resume(reader);
    return reader.at;
  }
}

/** The end of the encoded state: a zero, where the length of an id would be, and this as JSON. */
interface Ending {
  readonly lastDropped: Index;
  /** The logs that are not open. */
  readonly stages: readonly (readonly [id: string, stage: CarriedLogState['stage']])[];
}

/**
 * The logs that share a Raft group. Their state is a pure function of the group's log, as the state
 * of that log itself.
 */
export class CarriedLogs implements CarriedState {
  readonly #settings: CarriedLogsSettings;
  readonly #ofParts: PartListComponents;
  #totals: PartTotals;
  readonly #logs: Map<string, CarriedLogState> = new Map();
  readonly #changed: Set<string> = new Set();
  #written = 0;
  #lastDropped: Index = 0;
  /** Remembered until the next change, so that an idle group does not visit its logs. */
  #firstNeeded: Index | undefined;

  constructor(settings: CarriedLogsSettings = {}) {
    const { rangeBytes = rangeBytesDefault } = settings;
    this.#settings = settings;
    this.#ofParts = { rangeBytes, remembered: new RememberedBatches(rememberedMax), owners: new EntryOwners() };
    this.#totals = new PartTotals(rangeBytes);
  }

  get totals(): PartTotals {
    return this.#totals;
  }

  /** Size of everything that the group has written for its logs. */
  get writtenBytes(): number {
    return this.#written;
  }

  /** The log with this id. If it is unknown, it is empty. */
  of(id: string): CarriedLogState {
    let log = this.#logs.get(id);
    if (log === undefined) {
      log = new CarriedLogState(id, this.#settings, this.#ofParts);
      this.#logs.set(id, log);
    }
    return log;
  }

  has(id: string): boolean {
    return this.#logs.has(id);
  }

  [Symbol.iterator](): IterableIterator<[string, CarriedLogState]> {
    return this.#logs.entries();
  }

  /** The logs that have changed since the last call. */
  takeChanged(): readonly string[] {
    if (this.#changed.size === 0) return [];
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  /** The index of the first entry that a log needs; `Infinity` if there is none. */
  get firstNeeded(): Index {
    if (this.#firstNeeded !== undefined) return this.#firstNeeded;
    let first = Number.POSITIVE_INFINITY;
    for (const { partList } of this.#logs.values()) first = Math.min(first, partList.firstEntry);
    this.#firstNeeded = first;
    return first;
  }

  /** The index of the last entry that has removed records of a log; 0 if there is none. */
  get lastDropped(): Index {
    return this.#lastDropped;
  }

  /** Size of the entries that the logs need. */
  get neededBytes(): number {
    return this.#totals.neededBytes;
  }

  apply(record: CarriedRecord, entry: LogPosition): void {
    const { kind, log: id } = record;
    const firstOffset = this.#logs.get(id)?.state.start.nextOffset ?? 0;
    this.#firstNeeded = undefined;
    this.#totals.subtract(this.#logs.get(id));
    if (kind === 'append') this.of(id).append(record.batch, entry, this.#written);
    else if (kind === 'restoration') this.of(id).restored(record.batch, entry.index, this.#written);
    // A log that was removed stays removed.
    else if (kind === 'copy') this.#logs.get(id)?.copied(record.batch, entry.index, this.#written);
    else if (kind === 'release') this.of(id).release();
    else if (kind === 'removal') this.#logs.delete(id);
    // Two leaders may freeze a log.
    else if (this.of(id).stage === 'open') this.of(id).stage = 'frozen';
    this.#totals.add(this.#logs.get(id));
    this.#ofParts.owners.note(entry.index, this.#logs.get(id)?.ownerTag ?? ownerTagOf(id));
    if (kind !== 'copy') this.#changed.add(id);
    this.#written += overheadBytesOf(id) + ('batch' in record ? record.batch.length : 0);
    const isTrimmed = (this.#logs.get(id)?.state.start.nextOffset ?? 0) > firstOffset;
    // A copy may have been on its way while its batch was removed. It must be erased, too.
    // Padding has no index.
    const isLate =
      kind === 'copy' && indexOf(record.batch) > 0 && this.#logs.get(id)?.partOf(indexOf(record.batch)) === undefined;
    if (isTrimmed || isLate || kind === 'release' || kind === 'removal') this.#lastDropped = entry.index;
  }

  get encodedBytesMax(): number {
    let sum = fixedBytesMax;
    for (const log of this.#logs.values()) sum += log.encodedBytesMax;
    return sum;
  }

  expire(expiry: Expiry): void {
    for (const id of expiry.logs ?? []) {
      this.#logs.get(id)?.expire(expiry);
      this.#changed.add(id);
    }
  }

  encode(): Buffer | undefined {
    const written = Buffer.allocUnsafe(varintBytesMax);
    const parts: Buffer[] = [written.subarray(0, writeVarint(written, 0, this.#written))];
    for (const [id, log] of this.#logs) {
      if (log.isNew) continue;
      parts.push(Buffer.from([id.length]), Buffer.from(id, 'ascii'), log.encode());
    }
    const stages = [...this.#logs].flatMap(([id, { stage }]) => (stage === 'open' ? [] : [[id, stage] as const]));
    const ending: Ending = { lastDropped: this.#lastDropped, stages };
    parts.push(Buffer.from([0]), Buffer.from(JSON.stringify(ending)));
    return this.#written === 0 ? undefined : Buffer.concat(parts);
  }

  /** Keeps the objects of known logs, because their users hold them. */
  resume(bytes: Buffer = Buffer.alloc(1)): void {
    const found = new Set<string>();
    const head = new VarintReader(bytes);
    this.#written = head.read();
    let { at } = head;
    while (at < bytes.length && bytes[at] !== 0) {
      const idEnd = at + 1 + bytes[at]!;
      const id = bytes.toString('ascii', at + 1, idEnd);
      found.add(id);
      at = this.of(id).resume(bytes, idEnd);
    }
    // A state stored by an earlier release has no ending.
    const ending: Partial<Ending> = at < bytes.length ? JSON.parse(bytes.toString('utf8', at + 1)) : {};
    const stages = new Map(ending.stages);
    this.#lastDropped = ending.lastDropped ?? 0;
    for (const [id, log] of this.#logs) {
      // An empty log is saved only if it is not open. Only a removal ends that stage.
      const isExpected = !log.isNew || (log.stage !== 'open' && !stages.has(id));
      // A removed log keeps its stage for the users that still hold it.
      if (!found.has(id) && isExpected) this.#logs.delete(id);
      else log.stage = stages.get(id) ?? 'open';
      this.#changed.add(id);
    }
    // An entry after a removal may have created an empty log with the same id.
    for (const [id, stage] of stages) {
      this.of(id).stage = stage;
      this.#changed.add(id);
    }
    this.#firstNeeded = undefined;
    this.#ofParts.remembered.clear();
    this.#ofParts.owners.clear();
    this.#totals = new PartTotals(this.#ofParts.rangeBytes);
    for (const log of this.#logs.values()) this.#totals.add(log);
  }
}
