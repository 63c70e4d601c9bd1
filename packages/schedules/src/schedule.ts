import {
  appendTimeOf,
  baseOffsetOf,
  countOf,
  isBlank,
  nextOffsetOf,
  type RecordHeader,
  type RecordView,
  records,
} from '@commitlog/record';
import { BTreeEx } from 'sorted-btree/extended/index.js';
import { type Change, changeOf, sizeOf } from './changes.js';
import { isSameRecurrence, type Recurrence } from './cron.js';
import { type Copy, type Note, noteOf, type Round } from './notes.js';

/** The place of an entry in the order of delivery. */
export interface DuePlace {
  /** In ms since 1970. */
  readonly dueMs: number;
  /** The offset of the record that has created the entry. A replacement has another one. */
  readonly origin: number;
}

/** A pending entry. Its value stays in the log. */
export interface Entry extends DuePlace {
  readonly id: string;
  dueMs: number;
  /** The record with its value: the origin, a repeated declaration of a cron, or a copy. */
  offset: number;
  /** Size of that record. */
  bytes: number;
  readonly recurrence: Recurrence | undefined;
}

/** A guess, because a reader gets only a blank in their place. */
export const abortedRecordBytes = 256;

/** The state that follows from the records of a schedule log. It does no I/O. */
export class Schedule {
  /** The offset after the applied records. */
  nextOffset: number;
  /** The round that has begun and not ended. */
  round: Round | undefined;
  /** That of the newest complete snapshot. No earlier record is needed. */
  snapshotOffset: number;
  /** When the first entry ended whose value a new snapshot would erase, in ms since 1970. */
  garbageSinceMs: number | undefined;
  /** Size of the records of all entries. */
  liveBytes = 0;
  /** Called when an entry ends, or gets another value. */
  onObsolete: (entry: Entry) => void = () => {};
  readonly #byId: Map<string, Entry> = new Map();
  readonly #byDue: BTreeEx<DuePlace, undefined> = new BTreeEx(undefined, compareDue, 128);
  /** Size of the log from the newest snapshot on, roughly. */
  #logBytes = 0;
  #lastGarbage: { readonly offset: number; readonly timeMs: number } | undefined;
  /** The batch that is being applied. */
  #timeMs = 0;

  /** @param offset 0, or that of the snapshot which is loaded next */
  constructor(offset = 0) {
    this.nextOffset = offset;
    this.snapshotOffset = offset;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** Size of the records that no entry needs. */
  get garbageBytes(): number {
    return this.#logBytes - this.liveBytes;
  }

  /** The entry that is due first. */
  get first(): Entry | undefined {
    return this.#byDue.minKey() as Entry | undefined;
  }

  get(id: string): Entry | undefined {
    return this.#byId.get(id);
  }

  /** Whether an entry is still pending. */
  has(entry: Entry): boolean {
    return this.#byId.get(entry.id) === entry;
  }

  /** In the order of their creation. */
  entries(): Iterable<Entry> {
    return this.#byId.values();
  }

  /** Earliest first. Apply no batch during the loop. */
  *byDue(after?: DuePlace): Generator<Entry, void, undefined> {
    for (const entry of this.#byDue.keys(after)) {
      if (after === undefined || compareDue(entry, after) > 0) yield entry as Entry;
    }
  }

  /** As {@link byDue}, up to a time. */
  *dueUntil(timeMs: number): Generator<Entry, void, undefined> {
    for (const entry of this.byDue()) {
      if (entry.dueMs > timeMs) return;
      yield entry;
    }
  }

  /** Adds an entry of the snapshot with which this state begins. */
  load({ origin, dueMs, recurrence }: Copy, record: RecordView, headers: readonly RecordHeader[]): void {
    const bytes = sizeOf(record, headers);
    this.#add({ id: record.key!.toString(), origin, dueMs, offset: unboxed(record.offset), bytes, recurrence });
    this.#logBytes += bytes;
  }

  apply(batch: Buffer): void {
    this.#timeMs = appendTimeOf(batch);
    if (isBlank(batch)) {
      this.#logBytes += countOf(batch) * abortedRecordBytes;
      this.#noteGarbage(baseOffsetOf(batch));
    }
    for (const record of records(batch)) {
      const { headers } = record;
      const note = noteOf(record, headers);
      // That snapshot is loaded, and a batch has only one kind of record.
      if (note?.kind === 'copy' && note.at === this.snapshotOffset) break;
      const bytes = sizeOf(record, headers);
      this.#logBytes += bytes;
      if (note === undefined) this.#change(record, headers, bytes);
      else if (note.kind === 'copy') this.#relocate(note, record, bytes);
      else this.#note(note, record.offset);
    }
    this.nextOffset = nextOffsetOf(batch);
  }

  #change(record: RecordView, headers: readonly RecordHeader[], bytes: number): void {
    let change: Change;
    try {
      change = changeOf(record, headers, this.#timeMs);
    } catch (error) {
      // A cron's last tick can pass between the check of its record and the append.
      if (!(error instanceof RangeError)) throw error;
      change = { kind: 'cancel', id: record.key?.toString() ?? '' };
    }
    const offset = unboxed(record.offset);
    const known = this.#byId.get(change.id);
    if (change.kind === 'set' && known !== undefined && isSameRecurrence(change.recurrence, known.recurrence)) {
      // Each process may declare a cron at its start, so that must not move the next tick.
      this.#noteGarbage(offset);
      this.onObsolete(known);
      this.#move(known, offset, bytes);
      return;
    }
    if (known !== undefined) this.#remove(known, offset);
    if (change.kind === 'cancel') return;
    this.#add({ id: change.id, origin: offset, dueMs: change.dueMs, offset, bytes, recurrence: change.recurrence });
  }

  #relocate({ at }: Copy, { key, offset }: RecordView, bytes: number): void {
    const entry = this.#byId.get(key!.toString());
    // Otherwise it has changed since the snapshot began, and the copy is outdated.
    if (entry !== undefined && entry.offset < at) this.#move(entry, offset, bytes);
  }

  #note(note: Note, offset: number): void {
    switch (note.kind) {
      case 'begin':
        this.round = note.round;
        return;
      case 'end':
        this.#endRound(new Set(note.stored), offset);
        return;
      case 'snapshot':
        if (note.at <= this.snapshotOffset) return;
        this.snapshotOffset = note.at;
        this.#logBytes = this.liveBytes;
        this.garbageSinceMs = (this.#lastGarbage?.offset ?? -1) >= note.at ? this.#lastGarbage!.timeMs : undefined;
    }
  }

  #endRound(stored: ReadonlySet<number>, offset: number): void {
    const parts = this.round?.parts.filter(({ partition }) => stored.has(partition)) ?? [];
    this.round = undefined;
    for (const [id, origin, nextDueMs] of parts.flatMap(({ entries }) => entries)) {
      const entry = this.#byId.get(id);
      // It was cancelled or replaced meanwhile.
      if (entry?.origin !== origin) continue;
      if (nextDueMs === undefined) {
        this.#remove(entry, offset);
        continue;
      }
      this.#byDue.delete(entry);
      entry.dueMs = nextDueMs;
      this.#byDue.set(entry, undefined);
    }
  }

  #add(entry: Entry): void {
    this.#byId.set(entry.id, entry);
    this.#byDue.set(entry, undefined);
    this.liveBytes += entry.bytes;
  }

  #move(entry: Entry, offset: number, bytes: number): void {
    this.liveBytes += bytes - entry.bytes;
    entry.offset = unboxed(offset);
    entry.bytes = bytes;
  }

  #remove(entry: Entry, offset: number): void {
    this.#byId.delete(entry.id);
    this.#byDue.delete(entry);
    this.liveBytes -= entry.bytes;
    this.#noteGarbage(offset);
    this.onObsolete(entry);
  }

  #noteGarbage(offset: number): void {
    this.garbageSinceMs ??= this.#timeMs;
    this.#lastGarbage = { offset, timeMs: this.#timeMs };
  }
}

/** Even a single entry of the largest size fits into the lowest record limit of a cluster. */
const batchLimits = { entries: 4000, bytes: 960 * 1024 } as const;

/** As many entries as fit into one batch of deliveries, of copies or of a list, and into a note. */
export function firstBatchOf(
  candidates: Iterable<Entry>,
  entriesMax: number = batchLimits.entries,
): { readonly entries: readonly Entry[]; readonly bytes: number; readonly isAll: boolean } {
  const entries: Entry[] = [];
  let bytes = 0;
  for (const entry of candidates) {
    // Each of those adds headers or fields, and repeats the id. JSON escapes the tabs in a cron.
    const needed = entry.bytes + 3 * entry.id.length + 5 * (entry.recurrence?.cron.length ?? 0) + 128;
    const isFull = entries.length === entriesMax || (entries.length > 0 && bytes + needed > batchLimits.bytes);
    if (isFull) return { entries, bytes, isAll: false };
    entries.push(entry);
    bytes += needed;
  }
  return { entries, bytes, isAll: true };
}

/** The same number. V8 stores a small integer inside its object, and a double in 16 more bytes. */
function unboxed(offset: number): number {
  return offset < 2 ** 31 ? offset | 0 : offset;
}

function compareDue(one: DuePlace, other: DuePlace): number {
  return one.dueMs - other.dueMs || one.origin - other.origin;
}
