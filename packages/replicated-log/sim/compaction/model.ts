import type { LogPosition } from '@commitlog/log';
import {
  appendTimeOf,
  baseOffsetOf,
  batchTypes,
  headerBytes,
  indexOf,
  keptHeaderOf,
  nullHeader,
  producerIdOf,
  type RecordView,
  records,
  resultSourceOf,
  typeOf,
} from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { Observer } from '../../src/conformance/index.js';
import type { SwitchFields } from '../../src/entries/switch-batch.js';
import type { CompactionPlan } from './plan.js';

/** A committed record, as it was appended. */
export interface Original {
  readonly offset: number;
  readonly key: string | undefined;
  /** `undefined` for a tombstone. */
  readonly value: string | undefined;
  readonly appendTime: number;
  /** From `contentOf`. */
  readonly content: string;
  /** The same for its stub, if it has a source header. */
  readonly stub: string | undefined;
  /** Offset of the first record of its batch. */
  readonly baseOffset: number;
  readonly producerId: number;
  /** The neighbours with the same key. */
  readonly previous: Original | undefined;
  next?: Original;
  /** Offset of its producer's next record. */
  nextOfProducer?: number;
}

/** A committed switch entry. It may have had no effect. */
export interface Switch {
  readonly appendTime: number;
  readonly boundary: LogPosition;
  /** The log's end when its run began. */
  readonly endOffset: number;
  /** Whether it is the last step of its run. */
  readonly isLast: boolean;
}

/** A committed entry, by its size. */
interface Sized {
  readonly index: number;
  readonly bytes: number;
}

/** A leader may decide on a trim this long before it appends it. */
const decidedWithinMs = 3000;
/** The model does not see Raft's own entries, which count for a size limit too. */
const seenShareMin = 0.7;

/** Everything that a reader learns about a record. */
export function contentOf({ key, value, headers, time, term, appendTime }: Content): string {
  const named = headers.map((header) => [header.key, header.value?.toString()]);
  return JSON.stringify([key?.toString(), value.toString(), named, time, term, appendTime]);
}

type Content = Pick<RecordView, 'key' | 'value' | 'headers' | 'time' | 'term' | 'appendTime'>;

/**
 * The log without compaction: every committed record. It gets each entry from the first member that
 * applies it, and checks that users or retention have asked for each trim.
 */
export class Model {
  /** By offset. */
  readonly records: Original[] = [];
  /** By index, in order. */
  readonly switches: Map<number, Switch> = new Map();
  /** The highest offset that a user has passed to `trim`. */
  trimRequested = 0;
  /** A request to compact the records before this offset is done. */
  compactedBefore = 0;
  acknowledgedCount = 0;
  readonly #plan: CompactionPlan;
  readonly #world: Observer;
  readonly #sometimes: Sometimes;
  readonly #lastOfKey: Map<string, Original> = new Map();
  readonly #lastOfProducer: Map<number, Original> = new Map();
  readonly #values: Set<string> = new Set();
  readonly #trims: { readonly index: number; readonly firstOffset: number }[] = [];
  #index = 0;
  /** The entries since the newest boundary, except kept ones. */
  #tail: Sized[] = [];
  #copying: Sized[] = [];
  #history: Sized[] = [];
  #historyEnd = 0;
  /** The last time at which the tail, or the whole log, may have exceeded its size limit. */
  readonly #tooLargeAtMs = { tail: Number.NEGATIVE_INFINITY, whole: Number.NEGATIVE_INFINITY };

  constructor(plan: CompactionPlan, { world, sometimes }: { readonly world: Observer; readonly sometimes: Sometimes }) {
    this.#plan = plan;
    this.#world = world;
    this.#sometimes = sometimes;
  }

  get endOffset(): number {
    return this.records.length;
  }

  get firstOffset(): number {
    return this.#trims.at(-1)?.firstOffset ?? 0;
  }

  /** The first offset after the trims up to an entry. */
  firstOffsetAt(index: number): number {
    return this.#trims.findLast((trim) => trim.index <= index)?.firstOffset ?? 0;
  }

  lastOffsetOf(producerId: number): number | undefined {
    return this.#lastOfProducer.get(producerId)?.offset;
  }

  /** The value of each key after replaying a range of offsets. */
  fold(firstOffset: number, endOffset: number): Map<string, string> {
    const values = new Map<string, string>();
    for (const { key, value, next } of this.records.slice(firstOffset, endOffset)) {
      const isLast = next === undefined || next.offset >= endOffset;
      if (key !== undefined && value !== undefined && isLast) values.set(key, value);
    }
    return values;
  }

  /** A member is about to apply this entry. */
  commit(batch: Buffer): void {
    const [index, type, appendTime] = [indexOf(batch), typeOf(batch), appendTimeOf(batch)];
    if (index <= this.#index) return;
    this.#index = index;
    if (baseOffsetOf(batch) !== this.endOffset) {
      this.#world.violated('one log', `entry ${index} has offset ${baseOffsetOf(batch)} instead of ${this.endOffset}`);
    }
    if (type !== batchTypes.kept) this.#tail.push({ index, bytes: batch.length });
    this.#measure(appendTime);
    if (type === batchTypes.data) this.#append(batch);
    else if (type === batchTypes.kept) this.#keep(batch);
    else if (type === batchTypes.trim) this.#trim(index, bodyOf(batch), appendTime);
    else if (type === batchTypes.switch) this.#switch(index, bodyOf(batch), appendTime);
  }

  #append(batch: Buffer): void {
    const [baseOffset, producerId] = [baseOffsetOf(batch), producerIdOf(batch)];
    for (const record of records(batch)) {
      const { offset, headers, time, term, appendTime } = record;
      const key = record.key?.toString();
      const isTombstone = record.value.length === 0 && headers.some((header) => header.key === nullHeader);
      const value = isTombstone ? undefined : record.value.toString();
      const sources = headers.filter((header) => resultSourceOf([header]) !== undefined);
      const ofStub = { key: undefined, value: Buffer.alloc(0), headers: sources.slice(-1), time, term, appendTime };
      const original: Original = {
        ...{ offset, key, value, appendTime, baseOffset, producerId, content: contentOf(record) },
        stub: sources.length > 0 ? contentOf(ofStub) : undefined,
        previous: key === undefined ? undefined : this.#lastOfKey.get(key),
      };
      this.#link(original);
    }
  }

  #link(original: Original): void {
    const { offset, key, value, producerId, previous } = original;
    this.records.push(original);
    if (previous !== undefined) previous.next = original;
    if (key !== undefined) this.#lastOfKey.set(key, original);
    if (producerId === 0) return;
    const before = this.#lastOfProducer.get(producerId);
    if (before !== undefined) before.nextOfProducer = offset;
    this.#lastOfProducer.set(producerId, original);
    if (!value) return;
    if (this.#values.has(value)) this.#world.violated('once', `${value} is in the log again, at ${offset}`);
    this.#values.add(value);
  }

  #keep(entry: Buffer): void {
    if (keptHeaderOf(entry).ordinal === 0) this.#copying = [];
    this.#copying.push({ index: indexOf(entry), bytes: entry.length });
  }

  #switch(index: number, { boundary, endOffset = boundary.nextOffset, step }: SwitchFields, appendTime: number): void {
    this.#world.trace('switch', { index, boundary, step });
    const isLast = step?.unfinishedSince === undefined;
    this.switches.set(index, { boundary, endOffset, isLast, appendTime });
    if (!isLast) this.#sometimes.reached('compaction: a run took several steps');
    else if (boundary.nextOffset < endOffset) this.#sometimes.reached('compaction: a run spared the newest records');
    if (endOffset < this.endOffset) this.#sometimes.reached('compaction: records were appended during a run');
    if ((this.#trims.at(-1)?.index ?? 0) > boundary.index) {
      this.#sometimes.reached('compaction: the log was trimmed during a run');
    }
    this.#tail = this.#tail.filter((entry) => entry.index > boundary.index);
    this.#history = [...this.#history.filter((entry) => entry.index > boundary.index), ...this.#copying.splice(0)];
    this.#historyEnd = boundary.nextOffset;
  }

  #trim(index: number, start: LogPosition & { readonly cutOffset?: number }, appendTime: number): void {
    this.#world.trace('trim', { index, start });
    const nextOffset = start.cutOffset ?? start.nextOffset;
    if (nextOffset <= this.firstOffset) return;
    if (start.cutOffset !== undefined) this.#sometimes.reached('compaction: a trim ended inside a batch');
    const isInHistory = nextOffset <= this.#historyEnd;
    this.#sometimes.reached(isInHistory ? 'compaction: a trim ended inside the history' : 'the log was trimmed');
    if (nextOffset > this.trimRequested) {
      if (isInHistory) this.#sometimes.reached('compaction: retention trimmed the history');
      if (!this.#mayRetentionTrim(start, appendTime)) {
        const what = `entry ${index} trims ${this.firstOffset} to ${nextOffset} of ${this.endOffset} records`;
        this.#world.violated('only trims and retention remove a key', what);
      }
    }
    this.#trims.push({ index, firstOffset: nextOffset });
  }

  #mayRetentionTrim({ nextOffset }: LogPosition, nowMs: number): boolean {
    const { ageMsMax, bytesMax } = this.#plan.retention;
    if (ageMsMax !== undefined) {
      // A trim may pass records that compaction has removed.
      return this.records
        .slice(this.firstOffset, nextOffset)
        .every(
          ({ offset, appendTime, value, next }) =>
            appendTime <= nowMs - ageMsMax ||
            (offset < this.#historyEnd && (next !== undefined || value === undefined)),
        );
    }
    const tooLargeAtMs = nextOffset > this.#historyEnd ? this.#tooLargeAtMs.tail : this.#tooLargeAtMs.whole;
    return bytesMax !== undefined && nextOffset < this.endOffset && tooLargeAtMs >= nowMs - decidedWithinMs;
  }

  #measure(nowMs: number): void {
    const { bytesMax } = this.#plan.retention;
    if (bytesMax === undefined) return;
    const tailBytes = this.#tail.reduce((sum, { bytes }) => sum + bytes, 0);
    if (tailBytes > seenShareMin * bytesMax) this.#tooLargeAtMs.tail = nowMs;
    const wholeBytes = this.#history.reduce((sum, { bytes }) => sum + bytes, tailBytes);
    if (wholeBytes > seenShareMin * bytesMax) this.#tooLargeAtMs.whole = nowMs;
  }
}

function bodyOf<Body>(batch: Buffer): Body {
  return JSON.parse(batch.toString('utf8', headerBytes));
}
