import type { Buffer } from 'node:buffer';
import { type LogPosition, origin } from '@commitlog/log';
import { countOf, isBlank, producerIdOf } from '@commitlog/record';
import { jsonBytesOf } from '../json-bytes.js';
import { producersMaxDefault } from '../producers/producer-table.js';
import { AbortedRanges, rangeBytesMax, type SavedRanges } from './aborted-ranges.js';
import { type StoredMarker, type Transaction, transactionOf } from './marker.js';
import { isOfKafka, stopsAt, type Uncommitted } from './visibility.js';

/** An open transaction, with its batches in this log. */
export interface Begun extends Transaction {
  /** The position before the first one. Absent while there is none. */
  readonly before?: LogPosition;
  /** The offset after the last one; 0 while there is none. */
  readonly endOffset: number;
}

/** The last transaction of a producer that has no open one. */
interface Ended {
  readonly producerId: number;
  readonly number: number;
  /** In ms since 1970. */
  readonly endedMs: number;
}

export interface SavedTransactions extends SavedRanges {
  readonly open: readonly Begun[];
  readonly ended: readonly Ended[];
  readonly keptEnd: number;
}

/** Maximum size as JSON of an open transaction without its texts, or of the table's own fields. */
const fixedBytesMax = 384;

/** The transactions of one log. The table is a pure function of that log's batches. */
export class TransactionTable {
  readonly aborted: AbortedRanges;
  readonly #producersMax: number;
  /** By producer id. Those with batches are in the order of their first ones. */
  readonly #open: Map<number, Begun>;
  /** By producer id, the oldest first. Without them, a late `begin` would open one again. */
  readonly #ended: Map<number, Ended>;
  /** The offset after the last record that is plain or committed. */
  #keptEnd: number;

  constructor(saved: SavedTransactions, producersMax: number = producersMaxDefault) {
    this.aborted = new AbortedRanges(saved);
    this.#producersMax = producersMax;
    this.#open = new Map(saved.open.map((each) => [each.producerId, each]));
    this.#ended = new Map(saved.ended.map((each) => [each.producerId, each]));
    this.#keptEnd = saved.keptEnd;
  }

  /** The table of a log that has had only plain records up to an offset. */
  static after(endOffset: number, producersMax?: number): TransactionTable {
    return new TransactionTable({ open: [], ended: [], ranges: [], pages: [], keptEnd: endOffset }, producersMax);
  }

  get saved(): SavedTransactions {
    return { open: this.open, ended: [...this.#ended.values()], keptEnd: this.#keptEnd, ...this.aborted.saved };
  }

  get encodedBytesMax(): number {
    let sum = fixedBytesMax + (this.#ended.size + this.aborted.size) * rangeBytesMax;
    for (const { id, subject } of this.#open.values()) sum += fixedBytesMax + jsonBytesOf(id) + jsonBytesOf(subject);
    return sum;
  }

  /** Those with batches come first, and the one with the earliest batch before the others. */
  get open(): readonly Begun[] {
    const all = [...this.#open.values()];
    return [...all.filter(({ before }) => before), ...all.filter(({ before }) => !before)];
  }

  /** The position before the earliest batch of the open transactions at which a read stops. */
  beforeOpen(uncommitted: Uncommitted): LogPosition | undefined {
    for (const open of this.#open.values())
      if (open.before !== undefined && stopsAt(open, uncommitted)) return open.before;
    return undefined;
  }

  /** The offset after the last record that is not aborted. */
  get unabortedEnd(): number {
    let end = this.#keptEnd;
    for (const { endOffset } of this.#open.values()) end = Math.max(end, endOffset);
    return end;
  }

  /** When the oldest remembered transaction has ended, in ms since 1970. */
  get oldestEndedMs(): number | undefined {
    const [oldest] = this.#ended.values();
    return oldest?.endedMs;
  }

  /** Whether a log that ends at this offset needs the table. */
  isNeededAt(endOffset: number): boolean {
    return this.#open.size + this.#ended.size + this.aborted.size > 0 || this.#keptEnd < endOffset;
  }

  openOf(producerId: number): Transaction | undefined {
    return this.#open.get(producerId);
  }

  /** Applies a marker. Markers are repeated and may overtake each other, so numbers decide. */
  marked(marker: StoredMarker, { index, appendTime }: LogPosition): void {
    const { kind, producerId, number, page } = marker;
    if (page !== undefined) this.aborted.paged(page, index);
    const open = this.#open.get(producerId);
    const last = (open ?? this.#ended.get(producerId))?.number ?? 0;
    const endsOpen = open?.number === number && kind !== 'begin';
    if (number <= last && !endsOpen) return;
    // The next transaction waits for all markers of a committed one, so an older one is aborted.
    if (open !== undefined) this.#end(open, endsOpen && kind === 'commit');
    this.#ended.delete(producerId);
    if (kind === 'begin') this.#open.set(producerId, { ...transactionOf(marker), endOffset: 0 });
    else this.#remember({ producerId, number, endedMs: appendTime });
  }

  /**
   * Applies a data batch.
   *
   * @param previous the position after the batch that was applied before it
   */
  appended(batch: Buffer, previous: LogPosition, { nextOffset: endOffset }: LogPosition): void {
    const producerId = producerIdOf(batch);
    const open = this.#open.get(producerId);
    if (open === undefined) {
      if (!isBlank(batch)) this.#keptEnd = endOffset;
      return;
    }
    if (open.before === undefined) this.#open.delete(producerId);
    const before = open.before ?? { ...previous, nextOffset: endOffset - countOf(batch) };
    this.#open.set(producerId, { ...open, before, endOffset });
  }

  /** Forgets the transactions that have ended before a time, in ms since 1970. */
  expire(beforeMs: number): void {
    for (const { producerId, endedMs } of this.#ended.values()) {
      if (endedMs >= beforeMs) return;
      this.#ended.delete(producerId);
    }
  }

  #end(open: Begun, isCommitted: boolean): void {
    const { producerId, before, endOffset } = open;
    const kind = isOfKafka(open) && ({ isKafka: true } as const);
    this.#open.delete(producerId);
    if (isCommitted) this.#keptEnd = Math.max(this.#keptEnd, endOffset);
    else if (before !== undefined) this.aborted.add({ producerId, firstOffset: before.nextOffset, endOffset, ...kind });
  }

  #remember(ended: Ended): void {
    this.#ended.set(ended.producerId, ended);
    const [oldest] = this.#ended.keys();
    if (this.#ended.size > this.#producersMax) this.#ended.delete(oldest!);
  }
}

/** The saved table of a log whose batches get other positions, as in a move. */
export function repositioned(
  saved: SavedTransactions,
  moved: (position: LogPosition) => LogPosition,
): SavedTransactions {
  return {
    ...saved,
    open: saved.open.map((each) => (each.before ? { ...each, before: moved(each.before) } : each)),
    pages: saved.pages.map((page) => ({ ...page, index: moved({ ...origin, index: page.index }).index })),
  };
}
