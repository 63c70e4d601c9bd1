import { baseOffsetOf, type CompactionView, type RecordView, recordsFrom } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { type DataSlice, type ReadOptions, ReplicatedLogError, type ServedLog } from '../../src/index.js';
import type { Plan } from '../plan.js';
import { contentOf, type Model, type Original, type Switch } from './model.js';
import type { CompactionPlan } from './plan.js';

/** What the callers of a compacted log share. */
export interface Checks {
  readonly plan: CompactionPlan;
  readonly world: World<Plan>;
  readonly model: Model;
  readonly sometimes: Sometimes;
}

/** A slice whose records, and the gaps before them, keep the rules. */
export interface CheckedSlice {
  readonly bytes: Buffer;
  readonly records: readonly Original[];
  readonly nextOffset: number;
  readonly view: CompactionView;
}

/**
 * One read of a compacted log. Each offset that it passes is compared with the model: a served
 * record must equal its original, and a missing one must be one that compaction may remove.
 */
export class CheckedRead {
  readonly #options: ReadOptions;
  readonly #with: Checks;
  /** The first offset that was neither served nor skipped. */
  #next: number | undefined;
  #view: CompactionView | undefined;

  constructor(options: ReadOptions, checks: Checks) {
    this.#options = options;
    this.#with = checks;
  }

  /** @throws ReplicatedLogError as `read` does */
  async *slices(log: ServedLog): AsyncGenerator<CheckedSlice, void, undefined> {
    const { model } = this.#with;
    const { linearizable = false } = this.#options;
    const endOffset = linearizable ? model.endOffset : log.endOffset;
    const compactedBefore = linearizable ? model.compactedBefore : 0;
    try {
      for await (const slice of log.read(this.#options)) yield this.#checked(slice, compactedBefore);
    } catch (error) {
      if (error instanceof ReplicatedLogError) this.#refused(error);
      throw error;
    }
    const next = this.#next ?? Math.max(log.firstOffset, this.#requestedOffset ?? endOffset);
    if (next < endOffset) this.#violated('readers reach the end', `ended at ${next} instead of ${endOffset}`);
  }

  /** Where the read begins, unless that is trimmed; `undefined` if only the log knows it. */
  get #requestedOffset(): number | undefined {
    const { from } = this.#options;
    const { records } = this.#with.model;
    if (from === 'start') return 0;
    if (from === 'end' || 'last' in from) return undefined;
    if ('offset' in from) return from.offset;
    return records.find(({ appendTime }) => appendTime >= from.time)?.offset ?? records.length;
  }

  #checked({ bytes, firstOffset, nextOffset, compaction }: DataSlice, compactedBefore: number): CheckedSlice {
    const { from } = this.#options;
    const view = compaction!;
    this.#requireView(view, compactedBefore);
    if (bytes.length > 0 && baseOffsetOf(bytes) < view.firstOffset) {
      this.#violated('trimmed records are not served', `a batch begins at ${baseOffsetOf(bytes)}`);
    }
    const isExact = typeof from === 'object' && 'offset' in from;
    this.#next ??= Math.max(this.#requestedOffset ?? firstOffset, isExact ? 0 : view.firstOffset);
    const records: Original[] = [];
    for (const record of recordsFrom(bytes, firstOffset)) {
      this.#skipTo(record.offset, view);
      records.push(...this.#served(record, view));
      this.#next += 1;
    }
    this.#skipTo(nextOffset, view);
    return { bytes, records, nextOffset, view };
  }

  #requireView(view: CompactionView, compactedBefore: number): void {
    const { model, sometimes } = this.#with;
    const { generation, firstOffset, historyEnd } = view;
    if (generation > (this.#view?.generation ?? generation) && this.#next! < historyEnd) {
      sometimes.reached('compaction: a reader was overtaken by a switch');
    }
    this.#view = view;
    const boundary = generation === 0 ? 0 : model.switches.get(generation)?.endOffset;
    const end = Math.max(historyEnd, firstOffset);
    if (boundary === undefined || end !== Math.max(boundary, firstOffset) || firstOffset > model.firstOffset) {
      this.#violated(
        'one history',
        `its switch has the boundary ${boundary}, and the log begins at ${model.firstOffset}`,
      );
    }
    if (end < compactedBefore) {
      this.#violated('replaced values are not served', `a request has compacted the records before ${compactedBefore}`);
    }
  }

  /** @returns the record's original, unless it is a stub */
  #served(record: RecordView, view: CompactionView): Original[] {
    const { model, plan, sometimes } = this.#with;
    const original = model.records[record.offset]!;
    const content = contentOf(record);
    const made = model.switches.get(view.generation);
    if (content === original.stub && this.#options.withStubs === true && made !== undefined) {
      sometimes.reached('compaction: a stub was served');
      this.#requireRemovable(original, view);
      if (made.isLast && !isPinned(original, made))
        this.#violated('unpinned stubs go', `served one at ${original.offset}`);
      return [];
    }
    if (content !== original.content) {
      this.#violated('records never change', `served ${content} at ${record.offset} instead of ${original.content}`);
    }
    if (made !== undefined && isReplaced(original, made.isLast ? made.boundary.nextOffset : 0)) {
      // The run began after its boundary was appended, by the clock of any leader.
      const ageMs = made.boundary.appendTime - plan.skewMsMax - original.appendTime;
      if (plan.policy.minAgeMs > 0 && ageMs < plan.policy.minAgeMs) {
        sometimes.reached('compaction: the minimum age kept a replaced record');
      } else this.#violated('replaced values are not served', `served ${original.offset}`);
    }
    return [original];
  }

  #skipTo(offset: number, view: CompactionView): void {
    const { model } = this.#with;
    if (offset < this.#next!) this.#violated('in order', `served ${offset} after ${this.#next! - 1}`);
    const made = model.switches.get(view.generation);
    for (const original of model.records.slice(this.#next, offset)) {
      this.#requireRemovable(original, view);
      if (this.#options.withStubs === true && made !== undefined && isPinned(original, made)) {
        this.#violated('a pinned record keeps its source', `skipped ${original.offset}`);
      }
    }
    this.#next = offset;
  }

  #requireRemovable(original: Original, view: CompactionView): void {
    const reason = this.#reasonToKeep(original, view);
    if (reason !== undefined) this.#violated(reason, `skipped ${original.offset}, ${original.content}`);
  }

  /** The invariant that forbids the removal of a record from a history. */
  #reasonToKeep(original: Original, view: CompactionView): string | undefined {
    const { model, plan, sometimes } = this.#with;
    const made = model.switches.get(view.generation);
    if (original.offset < view.firstOffset) return 'a reader learns of a trim';
    if (made === undefined || original.offset >= made.boundary.nextOffset) return 'only the history has gaps';
    if (original.offset === made.endOffset - 1) return 'the last record stays';
    if (this.#isYoung(original, made)) return 'young records stay';
    if (isReplaced(original, made.isLast ? made.boundary.nextOffset : made.endOffset)) return undefined;
    if (original.value !== undefined) return 'no key is lost';
    if (this.#aloneSinceMs(original) + plan.policy.tombstoneMs > made.appendTime)
      return 'tombstones stay for their time';
    if (original.offset >= view.purgedOffset) return 'a reader learns of expired tombstones';
    sometimes.reached('compaction: a tombstone expired');
    return undefined;
  }

  /** When the first switch has kept a tombstone, and may have removed its key's values. */
  #aloneSinceMs({ offset, previous }: Original): number {
    const { model } = this.#with;
    for (const [index, made] of model.switches) {
      if (!made.isLast || made.boundary.nextOffset <= offset) continue;
      const isLeft = previous !== undefined && previous.offset >= model.firstOffsetAt(index);
      if (!isLeft || !this.#isYoung(previous, made)) return made.appendTime;
    }
    return Number.POSITIVE_INFINITY;
  }

  /** A run begins before its switch is appended, so the record was young during the whole run. */
  #isYoung({ appendTime }: Original, made: Switch): boolean {
    return appendTime > made.appendTime - this.#with.plan.policy.minAgeMs;
  }

  #refused(error: ReplicatedLogError): void {
    const { model, sometimes } = this.#with;
    const { code, requested = 0, first = 0 } = error;
    if (code === 'out-of-range') {
      const isTrimmed = requested < first && first <= model.firstOffset && (this.#next ?? 0) < first;
      if (!isTrimmed) this.#violated('only trimmed offsets are out of range', error.message);
    } else if (code === 'unconfirmed' && error.cause === undefined) {
      sometimes.reached('compaction: a history was requested before it had arrived');
    } else if (!['unconfirmed', 'damaged', 'closed', 'failed'].includes(code)) {
      this.#violated('typed errors', String(error.stack));
    }
  }

  #violated(invariant: string, what: string): void {
    const { signal: _, ...options } = this.#options;
    this.#with.world.violated(invariant, `a read ${JSON.stringify(options)} of ${JSON.stringify(this.#view)}: ${what}`);
  }
}

function isReplaced({ next }: Original, endOffset: number): boolean {
  return next !== undefined && next.offset < endOffset;
}

/** Whether a record has a source header, and was its producer's last one when a run began. */
function isPinned({ stub, nextOfProducer = Number.POSITIVE_INFINITY }: Original, { endOffset }: Switch): boolean {
  return stub !== undefined && nextOfProducer >= endOffset;
}
