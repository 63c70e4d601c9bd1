import { crc32 } from 'node:zlib';
import {
  appendTimeOf,
  baseOffsetOf,
  batches,
  indexOf,
  nextOffsetOf,
  records,
  stampBatch,
  termOf,
} from '@commitlog/record';
import type { AppendResult } from '../append/in-flight.js';

/** Receives every event, and the first violation of a rule. */
export interface Observer {
  trace(event: string, fields: Readonly<Record<string, unknown>>): void;
  violated(invariant: string, what: string): void;
}

/** The position that a caller was told. HTTP clients learn only the offset. */
type Told = Pick<AppendResult, 'baseOffset'> & Partial<Pick<AppendResult, 'term' | 'appendTime'>>;

/** A batch that a reader has seen. */
interface Seen {
  readonly index: number;
  readonly nextOffset: number;
  /** Absent if a trim had removed the first records. */
  readonly crc: number | undefined;
  readonly values: readonly string[];
}

/**
 * The records of a batch are `<batch>/<number>`, so that a reader of one record knows its batch.
 */
export function valuesOf(batch: string, count: number, bytes: number): string[] {
  return Array.from({ length: count }, (_, at) => `${batch}/${at} `.padEnd(bytes, '.'));
}

/** The checksum of everything in a batch except its index. */
function contentCrcOf(batch: Buffer): number {
  const copy = Buffer.from(batch);
  stampBatch(copy, { index: 1, term: termOf(batch), baseOffset: baseOffsetOf(batch), appendTime: appendTimeOf(batch) });
  return crc32(copy);
}

function hasSameContent(one: Seen, other: Seen): boolean {
  if (one.crc !== undefined && other.crc !== undefined) return one.crc === other.crc;
  return one.values.join() === other.values.join();
}

function nameOf(value: string): string {
  return value.slice(0, value.indexOf('/'));
}

/**
 * Compares the answers to callers with the records that readers saw, as they arrive. The first read
 * of a batch determines the content at its offset: only committed records are served, and these
 * never change.
 */
export class History {
  /** By offset of the first record. */
  readonly #seen: Map<number, Seen> = new Map();
  readonly #placeOf: Map<string, number> = new Map();
  readonly #acknowledged: Map<string, Told & { readonly count: number }> = new Map();
  readonly #denied: Map<string, string> = new Map();
  /** The end of the log, once a caller was told that it is closed. */
  #closedAt: number | undefined;
  readonly #toldEnds: { readonly offset: number; readonly commitIndex: number }[] = [];
  readonly #world: Observer;
  readonly #indexChangeMax: number;
  /** The highest offset after a record that a caller was told. */
  acknowledgedEnd = 0;
  /** The highest logical start that a caller was told. */
  trimmedTo = 0;
  /** The offsets of exact trims. Only there may a reader get the rest of a batch. */
  readonly cuts: Set<number> = new Set();

  /** @param mayMove whether the log may leave a shared group, which raises its indexes by one */
  constructor(world: Observer, { mayMove = false }: { readonly mayMove?: boolean } = {}) {
    this.#indexChangeMax = mayMove ? 1 : 0;
    this.#world = world;
  }

  get acknowledgedCount(): number {
    return this.#acknowledged.size;
  }

  get isClosed(): boolean {
    return this.#closedAt !== undefined;
  }

  /** Records that a caller was told that the log is closed, and ends there. */
  closed(end: number): void {
    if (this.#closedAt !== undefined && this.#closedAt !== end) {
      this.#world.violated('closed for good', `the log was closed at ${this.#closedAt}, and at ${end}`);
    }
    this.#closedAt = end;
    for (const [offset, { nextOffset }] of this.#seen) this.#requireOpen(offset, nextOffset);
  }

  /** Records that a caller was told that a batch is in the log. */
  acknowledged(batch: string, count: number, result: Told): void {
    const { baseOffset: offset, term, appendTime: time } = result;
    this.#world.trace('acknowledged', { batch, count, offset, term, time });
    const before = this.#acknowledged.get(batch);
    if (before !== undefined && (before.baseOffset !== offset || before.term !== term || before.appendTime !== time)) {
      this.#world.violated('one place', `${batch} was told ${JSON.stringify(before)}, then ${JSON.stringify(result)}`);
    }
    this.#acknowledged.set(batch, { ...result, count });
    this.acknowledgedEnd = Math.max(this.acknowledgedEnd, offset + count);
    this.#requirePlace(batch, offset);
  }

  /** Records that a caller was told that a batch is not in the log, and will not send it again. */
  denied(batch: string, why: string): void {
    this.#denied.set(batch, why);
    const offset = this.#placeOf.get(batch);
    if (offset !== undefined)
      this.#world.violated('nothing invented', `${batch} was denied: ${why}; it is at ${offset}`);
  }

  /**
   * Records that a caller was told that the log ends at an offset, by a member that knew this
   * commit index.
   */
  toldEnd(offset: number, commitIndex: number): void {
    this.#toldEnds.push({ offset, commitIndex });
  }

  /** Records the bytes that a reader was served. */
  read(by: string, bytes: Buffer): void {
    for (const batch of batches(bytes)) this.#readBatch(by, batch);
  }

  /** Reports acknowledged batches that no reader has seen. Call it after everything was read. */
  requireAll(): void {
    for (const [batch, { baseOffset: offset, count }] of this.#acknowledged) {
      if (offset + count <= this.trimmedTo) continue;
      if (this.#placeOf.get(batch) !== offset) {
        this.#world.violated('nothing lost', `${batch} was acknowledged at ${offset}, and is missing`);
      }
    }
  }

  /**
   * Checks that each end that a caller was told is the end of a batch, and was committed at that
   * time. Call it after everything was read, if nothing was trimmed.
   */
  requireEnds(): void {
    const indexes = new Map([...this.#seen.values()].map(({ nextOffset, index }) => [nextOffset, index]));
    for (const { offset, commitIndex } of this.#toldEnds) {
      const index = offset === 0 ? 0 : indexes.get(offset);
      if (index !== undefined && index <= commitIndex) continue;
      const what = index === undefined ? 'no batch ends there' : `it ended there with batch ${index}`;
      this.#world.violated(
        'conditions',
        `told that the log ends at ${offset}, by a member that knew ${commitIndex} committed batches: ${what}`,
      );
    }
  }

  /**
   * Checks that the batches of each producer session are in the order in which they were sent,
   * without gaps.
   */
  requireOrder(): void {
    const last = new Map<string, number>();
    for (const [offset, { values }] of [...this.#seen].sort(([one], [other]) => one - other)) {
      const [session, number] = nameOf(values[0]!).split('#');
      if (number === undefined) continue;
      const expected = (last.get(session!) ?? Number(number) - 1) + 1;
      if (Number(number) !== expected) {
        this.#world.violated('in order', `${session}#${number} at ${offset} instead of #${expected}`);
      }
      last.set(session!, Number(number));
    }
  }

  #readBatch(by: string, batch: Buffer): void {
    const values = [...records(batch)].map(({ value }) => value.toString().replace(/ \.*$/, ''));
    const name = nameOf(values[0]!);
    const removed = this.cuts.has(baseOffsetOf(batch)) ? Number(values[0]!.slice(name.length + 1)) : 0;
    const offset = baseOffsetOf(batch) - removed;
    const found: Seen = {
      index: indexOf(batch),
      nextOffset: nextOffsetOf(batch),
      crc: removed === 0 ? contentCrcOf(batch) : undefined,
      values: [...Array.from({ length: removed }, (_, at) => `${name}/${at}`), ...values],
    };
    const known = this.#seen.get(offset);
    if (known === undefined) this.#first(by, offset, found, termOf(batch));
    else if (Math.abs(known.index - found.index) > this.#indexChangeMax || !hasSameContent(known, found)) {
      const [ours, theirs] = [JSON.stringify(found), JSON.stringify(known)];
      this.#world.violated('one log', `${by} has ${ours} at offset ${offset}, where ${theirs} was read before`);
    }
  }

  #first(by: string, offset: number, found: Seen, term: number): void {
    this.#world.trace('read', { by, offset, index: found.index, term, first: found.values[0] });
    this.#requireOpen(offset, found.nextOffset);
    this.#seen.set(offset, found);
    const batch = nameOf(found.values[0]!);
    const isWhole = found.values.every((value, at) => value === `${batch}/${at}`);
    if (!isWhole) this.#world.violated('whole batches', `${by} read ${JSON.stringify(found.values)} at ${offset}`);
    const before = this.#placeOf.get(batch);
    if (before !== undefined) this.#world.violated('once', `${batch} is at ${before} and at ${offset}`);
    this.#placeOf.set(batch, offset);
    const why = this.#denied.get(batch);
    if (why !== undefined) this.#world.violated('nothing invented', `${batch} was denied: ${why}; it is at ${offset}`);
    const told = this.#acknowledged.get(batch);
    if (told !== undefined && (told.baseOffset !== offset || (told.term ?? term) !== term)) {
      this.#world.violated(
        'one place',
        `${batch} of term ${term} is at ${offset}, and was told ${JSON.stringify(told)}`,
      );
    }
  }

  #requireOpen(offset: number, nextOffset: number): void {
    if (this.#closedAt === undefined || nextOffset <= this.#closedAt) return;
    this.#world.violated('closed for good', `the log was closed at ${this.#closedAt}, and has a batch at ${offset}`);
  }

  #requirePlace(batch: string, offset: number): void {
    const place = this.#placeOf.get(batch);
    if (place !== undefined && place !== offset) {
      this.#world.violated('one place', `${batch} was told ${offset}, and is at ${place}`);
    }
  }
}
