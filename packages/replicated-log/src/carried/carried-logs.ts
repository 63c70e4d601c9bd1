import { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { baseOffsetOf, countOf } from '@commitlog/record';
import { type CarriedRecord, overheadBytesOf } from '../entries/carried-batch.js';
import { positionAfter } from '../entries/entries.js';
import { jsonBytesOf } from '../json-bytes.js';
import { decodeState, stateFrom } from '../state/derived-state.js';
import { type CarriedState, LogState } from '../state/log-state.js';
import { VarintReader, varintBytesMax, writeVarint } from '../varints.js';
import { type CarriedBatch, type CarriedPart, carriedBatch, RememberedBatches } from './carried-part.js';
import { NewestBatches } from './newest-batches.js';

/**
 * Maximum span of one part in the group's log, in bytes. A reader of old records reads the whole
 * span, and a log that is written regularly has a part for each span.
 */
const rangeBytesDefault = 1024 * 1024;
/** Number of batches of a group whose entries are remembered. */
const rememberedMax = 20_000;
const numbersPerPart = 13;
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
  readonly state: LogState;
  /** `frozen`: nothing more is appended. `released`: its batches are gone, too. */
  stage: 'open' | 'frozen' | 'released' = 'open';
  readonly newest: NewestBatches = new NewestBatches();
  readonly #rangeBytes: number;
  readonly #remembered: RememberedBatches;
  /** In the order of the log. They contain every batch after its start. */
  #parts: CarriedPart[] = [];
  /** Most logs do not change between two checkpoints. */
  #encoded: Buffer | undefined;
  #encodedBytesMax: number | undefined;

  constructor(id: string, settings: CarriedLogsSettings, remembered: RememberedBatches) {
    this.id = id;
    this.state = new LogState(settings.producersMax);
    this.#rangeBytes = settings.rangeBytes ?? rangeBytesDefault;
    this.#remembered = remembered;
  }

  get parts(): readonly CarriedPart[] {
    return this.#parts;
  }

  /** Whether nothing was ever appended. */
  get isNew(): boolean {
    return this.state.applied.index === 0;
  }

  /** The part that contains a batch; `undefined` if it was trimmed, or does not exist yet. */
  partOf(index: Index): CarriedPart | undefined {
    return index > this.state.start.index ? this.#parts[this.firstPart(({ end }) => end.index >= index)] : undefined;
  }

  /** The position of the first part for which this is true. It must be true for all later ones. */
  firstPart(isWanted: (part: CarriedPart) => boolean): number {
    let [low, high] = [0, this.#parts.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isWanted(this.#parts[middle]!)) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** The batches of a part were read. */
  remember(part: CarriedPart, batches: CarriedBatch[]): void {
    if (part.batches !== undefined) return;
    part.batches = batches;
    this.#remembered.keep(part, batches.length);
  }

  /**
   * Applies the next batch.
   *
   * @param entry the position after the group's entry that contains it
   * @param written what the group had written before that entry, in bytes
   */
  append(batch: Buffer, entry: LogPosition, written: number): void {
    this.#forgetEncoded();
    const before = this.state.applied;
    const { term, appendTime } = entry;
    const after = { index: before.index + 1, term, nextOffset: before.nextOffset + countOf(batch), appendTime };
    this.#add(carriedBatch(after, entry.index, batch.length), {
      before,
      isCopied: false,
      written,
      at: this.#parts.length,
    });
    this.newest.add(batch, after);
    this.state.apply(batch, after);
    this.#dropTrimmed();
  }

  /** Applies the next batch, which has its position already. The log starts before the first. */
  restored(batch: Buffer, entry: Index, written: number): void {
    this.#forgetEncoded();
    const after = positionAfter(batch);
    if (this.isNew) this.state.resume(stateFrom({ ...after, index: after.index - 1, nextOffset: baseOffsetOf(batch) }));
    const place = { before: this.state.applied, isCopied: true, written, at: this.#parts.length };
    this.#add(carriedBatch(after, entry, batch.length), place);
    this.state.apply(batch, after);
  }

  /** Another entry contains a batch, too. The batch may have been trimmed meanwhile. */
  copied(batch: Buffer, entry: Index, written: number): void {
    const after = positionAfter(batch);
    const part = this.partOf(after.index);
    if (part === undefined) return;
    this.#forgetEncoded();
    let at = this.#parts.indexOf(part);
    const before = { ...after, index: after.index - 1, nextOffset: baseOffsetOf(batch) };
    // A leader copies a part from its start. If the copies of two leaders overlap, the part may
    // have batches before this one.
    if (before.index > part.base.index) {
      const share = (before.index - part.base.index) / (part.end.index - part.base.index);
      this.#parts.splice(at, 0, { ...part, end: before, bytes: Math.floor(part.bytes * share), batches: undefined });
      part.bytes -= Math.floor(part.bytes * share);
      at += 1;
    }
    part.skipped += after.index - part.base.index;
    part.base = after;
    part.bytes = Math.max(0, part.bytes - batch.length);
    if (part.end.index === after.index) this.#parts.splice(at, 1);
    this.#add(carriedBatch(after, entry, batch.length), { before, isCopied: true, written, at });
    this.#dropTrimmed();
  }

  /** Keeps only the start and the end of the log, and whether it is closed. */
  release(): void {
    this.stage = 'released';
    const { start, cutOffset, applied, isClosed } = this.state;
    this.state.resume({ ...stateFrom(applied), start, cutOffset, requests: { producers: [], isClosed } });
    this.#parts = [];
    this.#forgetEncoded();
  }

  /** Upper bound for this log's share of the group's encoded state. */
  get encodedBytesMax(): number {
    const partBytes = numbersPerPart * varintBytesMax * this.#parts.length;
    // A log that is not open is named twice.
    this.#encodedBytesMax ??= fixedBytesMax + 2 * jsonBytesOf(this.id) + this.state.encodedBytesMax + partBytes;
    return this.#encodedBytesMax;
  }

  encode(): Buffer {
    this.#encoded ??= this.#encode();
    return this.#encoded;
  }

  #forgetEncoded(): void {
    this.#encoded = undefined;
    this.#encodedBytesMax = undefined;
  }

  #encode(): Buffer {
    const state = this.state.encode();
    const head = Buffer.allocUnsafe(varintBytesMax);
    const numbers = Buffer.allocUnsafe((1 + numbersPerPart * this.#parts.length) * varintBytesMax);
    let end = writeVarint(numbers, 0, this.#parts.length);
    for (const part of this.#parts) end = writePart(numbers, end, part);
    return Buffer.concat([head.subarray(0, writeVarint(head, 0, state.length)), state, numbers.subarray(0, end)]);
  }

  /** Restores what `encode` has written. @returns the position after it */
  resume(bytes: Buffer, at: number): number {
    const reader = new VarintReader(bytes, at);
    const stateBytes = reader.read();
    const state = decodeState(bytes.subarray(reader.at, reader.at + stateBytes));
    reader.at += stateBytes;
    this.state.resume(state);
    this.#forgetEncoded();
    this.#parts = Array.from({ length: reader.read() }, () => readPart(reader));
    return reader.at;
  }

  /** Adds a batch to the part before a position, or as a part of its own. */
  #add(
    batch: CarriedBatch,
    place: { readonly before: LogPosition; readonly isCopied: boolean; readonly written: number; readonly at: number },
  ): void {
    const { before, isCopied, written, at } = place;
    const { entry, bytes, index, term, nextOffset, appendTime } = batch;
    const end = { index, term, nextOffset, appendTime };
    const previous = this.#parts[at - 1];
    const isNear =
      previous !== undefined &&
      previous.isCopied === isCopied &&
      previous.end.index === before.index &&
      written - previous.writtenBefore <= this.#rangeBytes;
    if (!isNear) {
      const range = { firstEntry: entry, lastEntry: entry, writtenBefore: written, isCopied, skipped: 0 };
      const part: CarriedPart = { base: before, end, bytes, batches: [batch], ...range };
      this.#parts.splice(at, 0, part);
      this.#remembered.keep(part, 1);
      return;
    }
    previous.end = end;
    previous.lastEntry = entry;
    previous.bytes += bytes;
    if (previous.batches === undefined) return;
    previous.batches.push(batch);
    this.#remembered.keep(previous, 1);
  }

  #dropTrimmed(): void {
    const { start } = this.state;
    const kept = this.#parts.findIndex(({ end }) => end.index > start.index);
    if (kept !== 0) this.#parts.splice(0, kept < 0 ? this.#parts.length : kept);
  }
}

/** Each checkpoint writes all parts of the changed logs, so this allocates nothing. */
function writePart(bytes: Buffer, from: number, part: CarriedPart): number {
  const { base, end, firstEntry } = part;
  let at = writeVarint(bytes, from, base.index);
  at = writeVarint(bytes, at, base.term);
  at = writeVarint(bytes, at, base.nextOffset);
  at = writeVarint(bytes, at, base.appendTime);
  at = writeVarint(bytes, at, end.index - base.index);
  at = writeVarint(bytes, at, end.term - base.term);
  at = writeVarint(bytes, at, end.nextOffset - base.nextOffset);
  at = writeVarint(bytes, at, end.appendTime - base.appendTime);
  at = writeVarint(bytes, at, firstEntry);
  at = writeVarint(bytes, at, part.lastEntry - firstEntry);
  at = writeVarint(bytes, at, part.writtenBefore);
  at = writeVarint(bytes, at, part.bytes);
  return writeVarint(bytes, at, 2 * part.skipped + Number(part.isCopied));
}

function readPart(reader: VarintReader): CarriedPart {
  const read = (): number => reader.read();
  const base = { index: read(), term: read(), nextOffset: read(), appendTime: read() };
  const end = {
    index: base.index + read(),
    term: base.term + read(),
    nextOffset: base.nextOffset + read(),
    appendTime: base.appendTime + read(),
  };
  const firstEntry = read();
  const range = { firstEntry, lastEntry: firstEntry + read(), writtenBefore: read(), bytes: read() };
  const last = read();
  return { base, end, ...range, skipped: Math.floor(last / 2), isCopied: last % 2 === 1, batches: undefined };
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
  readonly #remembered: RememberedBatches = new RememberedBatches(rememberedMax);
  readonly #logs: Map<string, CarriedLogState> = new Map();
  readonly #changed: Set<string> = new Set();
  /** Size of everything that the group has written for its logs. */
  #written = 0;
  #lastDropped: Index = 0;

  constructor(settings: CarriedLogsSettings = {}) {
    this.#settings = settings;
  }

  /** The log with this id. If it is unknown, it is empty. */
  of(id: string): CarriedLogState {
    let log = this.#logs.get(id);
    if (log === undefined) {
      log = new CarriedLogState(id, this.#settings, this.#remembered);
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
    let first = Number.POSITIVE_INFINITY;
    for (const { parts } of this.#logs.values()) {
      for (const { firstEntry } of parts) first = Math.min(first, firstEntry);
    }
    return first;
  }

  /** The index of the last entry that has removed records of a log; 0 if there is none. */
  get lastDropped(): Index {
    return this.#lastDropped;
  }

  /** Size of the entries that the logs need. */
  get neededBytes(): number {
    let sum = 0;
    for (const [id, { parts }] of this.#logs) {
      for (const { base, end, bytes } of parts) sum += bytes + (end.index - base.index) * overheadBytesOf(id);
    }
    return sum;
  }

  apply(record: CarriedRecord, entry: LogPosition): void {
    const { kind, log: id } = record;
    const firstOffset = this.#logs.get(id)?.state.start.nextOffset ?? 0;
    if (kind === 'append') this.of(id).append(record.batch, entry, this.#written);
    else if (kind === 'restoration') this.of(id).restored(record.batch, entry.index, this.#written);
    // A log that was removed stays removed.
    else if (kind === 'copy') this.#logs.get(id)?.copied(record.batch, entry.index, this.#written);
    else if (kind === 'release') this.of(id).release();
    else if (kind === 'removal') this.#logs.delete(id);
    // Two leaders may freeze a log.
    else if (this.of(id).stage === 'open') this.of(id).stage = 'frozen';
    if (kind !== 'copy') this.#changed.add(id);
    this.#written += overheadBytesOf(id) + ('batch' in record ? record.batch.length : 0);
    const isTrimmed = (this.#logs.get(id)?.state.start.nextOffset ?? 0) > firstOffset;
    if (isTrimmed || kind === 'release' || kind === 'removal') this.#lastDropped = entry.index;
  }

  get encodedBytesMax(): number {
    let sum = fixedBytesMax;
    for (const log of this.#logs.values()) sum += log.encodedBytesMax;
    return sum;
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
    // Earlier releases wrote no ending.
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
  }
}
