import { Buffer } from 'node:buffer';
import type { RaftGroup, Term } from '@commitlog/raft';
import {
  admitBatch,
  appendTimeOf,
  baseOffsetOf,
  batchBytesMaxLargest,
  batches,
  KeptWriter,
  nextOffsetOf,
  plainLengthOf,
  producerIdOf,
  stampBatch,
} from '@commitlog/record';
import { batchWithin } from '@commitlog/record/format';
import { type Clock, TaskLimit } from '@commitlog/runtime';
import type { LogAppender } from '../append/log-appender.js';
import type { BatchFormat } from '../entries/batch-format.js';
import { encodeSwitch } from '../entries/switch-batch.js';
import { notLeader, outcomeError, ReplicatedLogError } from '../errors.js';
import { encodeRequest } from '../producers/log-request.js';
import { fieldsOf } from '../state/history.js';
import type { LogState } from '../state/log-state.js';

/** The next records of a log that is filled from a backup. */
export interface RestoreStep {
  /** Stamped data batches without producers. They keep their offsets and append times. */
  readonly batches: Buffer;
  /** Where the previous step has ended. Nothing is written if the log lacks earlier records. */
  readonly fromOffset: number;
  /** The offset after the last record of the complete log. */
  readonly endOffset: number;
  /** Whether the log is closed after that record. */
  readonly isClosed?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface RestorationComponents {
  readonly state: LogState;
  readonly group: Pick<RaftGroup, 'isLeader' | 'leader' | 'term' | 'propose'>;
  readonly format: Pick<BatchFormat, 'keepTime'>;
  readonly appender: Pick<LogAppender, 'append'>;
  readonly clock: Pick<Clock, 'wallMs'>;
  /** Waits until everything that is committed is applied. */
  readonly confirm: () => Promise<void>;
  /** The largest batch that the log accepts now. In a compacted log, it fits into a kept entry. */
  readonly bytesMax: () => number;
}

/** A batch without its stamp, and what it keeps of it. */
interface RestoredBatch {
  readonly batch: Buffer;
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly appendTime: number;
}

/** Append times never decrease, so a time in the future would pass to later records. */
export const restoredAheadMsMax = 86_400_000;
const restorable = { batchBytesMax: batchBytesMaxLargest, allowsBlank: true };
const noStamp = { index: 0, term: 0, baseOffset: 0, appendTime: 0 } as const;

/**
 * Fills a new log with the batches of a former one, on the leader. The log itself says how far it
 * is, so a step may be repeated, also on another leader. See docs/internals/log-restore.md.
 */
export class Restoration {
  readonly #with: RestorationComponents;
  readonly #steps = new TaskLimit(1);

  constructor(components: RestorationComponents) {
    this.#with = components;
  }

  /** See `ReplicatedLog.restore`. Steps run one at a time, because each begins with the state. */
  async step(step: RestoreStep): Promise<number> {
    // On a former leader that is cut off, the previous step may never end.
    this.#requireLeader(this.#with.group.term);
    return await this.#steps.run(() => this.#step(step));
  }

  async #step(step: RestoreStep): Promise<number> {
    const { state, group, confirm, bytesMax } = this.#with;
    step.signal?.throwIfAborted();
    const { term } = group;
    this.#requireLeader(term);
    const given = batchesOf(step);
    await confirm();
    // An expected offset also holds before a blank, so it would not refuse a second copy of one.
    this.#requireLeader(term);
    const filled = this.#filledOffset;
    if (filled < step.fromOffset) return filled;
    const missing = given
      .filter(({ nextOffset }) => nextOffset > filled)
      // An earlier step may have stored only some parts of a batch.
      .map((each, at) => (at === 0 && each.baseOffset < filled ? partOf(each, filled, each.nextOffset) : each))
      .flatMap((each) => fitting(each, bytesMax()));
    this.#requireFollowing(missing);
    await (this.#awaitsHistory ? this.#keep(missing, term) : this.#append(missing));
    const nextOffset = missing.at(-1)?.nextOffset ?? filled;
    if (nextOffset < step.endOffset) return nextOffset;
    await confirm();
    if (this.#awaitsHistory) await this.#switch(term);
    if (step.isClosed && !state.isClosed) await this.#appendOne(encodeRequest({ close: true }), { isRequest: true });
    return nextOffset;
  }

  /** Only a history can have gaps. So a compacted log begins at its end, as after a compaction. */
  get #awaitsHistory(): boolean {
    return this.#with.state.history?.generation === 0;
  }

  /** The offset after the last restored record. */
  get #filledOffset(): number {
    const { applied, firstOffset, pendingParts } = this.#with.state;
    if (!this.#awaitsHistory) return applied.nextOffset;
    return pendingParts.length === 0 ? firstOffset : fieldsOf(pendingParts.at(-1)!).nextOffset;
  }

  #requireFollowing(missing: readonly RestoredBatch[]): void {
    const { applied, pendingParts, start } = this.#with.state;
    const hasGaps = this.#awaitsHistory;
    const latestMs = hasGaps ? start.appendTime : this.#with.clock.wallMs() + restoredAheadMsMax;
    const lastKept = pendingParts.at(-1);
    let end = {
      nextOffset: this.#filledOffset,
      appendTime: hasGaps ? (lastKept ? fieldsOf(lastKept).appendTime : 0) : applied.appendTime,
    };
    for (const next of missing) {
      const isInPlace = hasGaps ? next.baseOffset >= end.nextOffset : next.baseOffset === end.nextOffset;
      if (!isInPlace || next.appendTime < end.appendTime) {
        const expected = `offset ${end.nextOffset} with a time from ${end.appendTime} on`;
        throw invalid(`expected a batch at ${expected}, found offset ${next.baseOffset} and time ${next.appendTime}`);
      }
      if (next.appendTime > latestMs) {
        const limit = hasGaps ? 'that of the last record' : "a day ahead of the leader's clock";
        throw invalid(
          `expected a time up to ${latestMs}, ${limit}, found ${next.appendTime} at offset ${next.baseOffset}`,
        );
      }
      end = next;
    }
  }

  /** After a refusal, the expected offsets refuse the later batches too. */
  async #append(missing: readonly RestoredBatch[]): Promise<void> {
    const appends = missing.map(({ batch, baseOffset, appendTime }) => {
      this.#with.format.keepTime(batch, appendTime);
      return this.#appendOne(batch, { expectedOffset: baseOffset });
    });
    for (const result of await Promise.allSettled(appends)) if (result.status === 'rejected') throw result.reason;
  }

  #appendOne(batch: Buffer, terms: { readonly expectedOffset?: number; readonly isRequest?: true }): Promise<unknown> {
    const defaults = { subject: '', expectedOffset: undefined, expectedMetadata: undefined };
    return this.#with.appender.append({ kind: 'data', batch, ...defaults, ...terms });
  }

  async #keep(missing: readonly RestoredBatch[], term: Term): Promise<void> {
    const { state } = this.#with;
    const { start } = state;
    const writer = new KeptWriter({ run: start.index, firstOrdinal: state.pendingParts.length });
    const entries = missing.map(({ batch, baseOffset, appendTime }) => {
      admitBatch(batch, restorable);
      // Terms never decrease along a log, and those of the former group mean nothing here.
      stampBatch(batch, { index: start.index, term: start.term, baseOffset, appendTime });
      return writer.add(batch);
    });
    for (const entry of [...entries, writer.finish()]) if (entry !== undefined) await this.#commit(entry, term);
  }

  #switch(term: Term): Promise<void> {
    const { start: boundary, pendingParts, firstOffset: copiedFrom } = this.#with.state;
    return this.#commit(encodeSwitch({ boundary, parts: pendingParts.length, copiedFrom }), term);
  }

  async #commit(entry: Buffer, term: Term): Promise<void> {
    this.#requireLeader(term);
    const outcome = await this.#with.group.propose(entry);
    if (outcome.kind !== 'committed') throw outcomeError(outcome);
  }

  /** In between two terms, another leader may have written the same records. */
  #requireLeader(term: Term): void {
    const { group } = this.#with;
    if (!group.isLeader || group.term !== term) throw notLeader(group.leader);
  }
}

/** @throws BatchError for a damaged batch */
function batchesOf(step: RestoreStep): readonly RestoredBatch[] {
  return Array.from(batches(step.batches, { batchBytesMax: batchBytesMaxLargest }), (stamped) => {
    const [baseOffset, nextOffset, appendTime] = [baseOffsetOf(stamped), nextOffsetOf(stamped), appendTimeOf(stamped)];
    if (nextOffset > step.endOffset) {
      throw invalid(`expected records before offset ${step.endOffset}, found a batch that ends at ${nextOffset}`);
    }
    if (producerIdOf(stamped) !== 0)
      throw invalid(`expected batches without producers, found one at offset ${baseOffset}`);
    const batch = Buffer.from(stamped);
    stampBatch(batch, noStamp);
    return { batch, baseOffset, nextOffset, appendTime };
  });
}

/** Splits a batch from a cluster with a higher record limit. */
function fitting(whole: RestoredBatch, expected: number): readonly RestoredBatch[] {
  const { batch, baseOffset, nextOffset } = whole;
  const actual = Math.max(plainLengthOf(batch), batch.length);
  if (actual <= expected) return [whole];
  const middle = baseOffset + Math.floor((nextOffset - baseOffset) / 2);
  if (middle === baseOffset) {
    const message = `the record at offset ${baseOffset} needs ${actual} bytes, and this log accepts at most ${expected}`;
    throw new ReplicatedLogError('too-large', message, { expected, actual });
  }
  const halves = [partOf(whole, baseOffset, middle), partOf(whole, middle, nextOffset)];
  return halves.flatMap((half) => fitting(half, expected));
}

function partOf(whole: RestoredBatch, baseOffset: number, nextOffset: number): RestoredBatch {
  admitBatch(whole.batch, restorable);
  const batch = batchWithin(whole.batch, baseOffset - whole.baseOffset, nextOffset - whole.baseOffset);
  stampBatch(batch, noStamp);
  return { ...whole, batch, baseOffset, nextOffset };
}

function invalid(message: string): ReplicatedLogError {
  return new ReplicatedLogError('invalid', message, { field: 'batches' });
}
