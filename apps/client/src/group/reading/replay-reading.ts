import { Buffer } from 'node:buffer';
import type { groupsV1 } from '@commitlog/api/client';
import {
  appendTimeOf,
  batchBytesMaxLargest,
  batches,
  deadLetterHeaders,
  isDeadLetterOf,
  originalHeaders,
  type RecordView,
  records,
  termOf,
} from '@commitlog/record';
import { sleep, untilAborted } from '@commitlog/runtime';
import { CommitlogError } from '../../errors.js';
import type { StoredBatch } from '../../read/stream.js';
import type { BatchSource, GroupWorld } from '../world.js';
import { singleBatchOf } from './single-batch.js';

/** Interval at which a finished replay asks whether it was extended, in ms. */
const askAgainMs = 1000;

/** What is left of the last response. */
interface Page {
  readonly letters: StoredBatch[];
  readonly nextOffset: number;
  /** Retention or a trim has removed the letters before `nextOffset`. */
  readonly isTrimmed: boolean;
}

/** Reads the dead letters that a group gets again, in place of a log's records. */
export class ReplayReading {
  readonly #owner: Omit<groupsV1.ReadDeadLettersRequest, 'offset'>;
  readonly #world: Pick<GroupWorld, 'clock' | 'readDeadLetters'>;
  #page: Page = { letters: [], nextOffset: 0, isTrimmed: false };
  #endOffset: number | undefined;
  /** The wait and the request outlast a read, which ends when other logs need their turn. */
  #askAtMs = Number.NEGATIVE_INFINITY;
  #asked: { readonly offset: number; readonly response: Promise<groupsV1.ReadDeadLettersResponse> } | undefined;
  /** The offsets in the source, by those in the dead-letter log, in order. */
  readonly #origins: Map<number, number>;

  constructor(
    owner: Omit<groupsV1.ReadDeadLettersRequest, 'offset'>,
    world: Pick<GroupWorld, 'clock' | 'readDeadLetters'>,
    origins: Map<number, number> = new Map(),
  ) {
    this.#origins = origins;
    this.#owner = owner;
    this.#world = world;
  }

  /** For a read with a position of its own. */
  fork(): ReplayReading {
    return new ReplayReading(this.#owner, this.#world, this.#origins);
  }

  /** As `GroupWorld.read`. The letters of other groups are gaps, as in a compacted log. */
  read(offset: number, signal: AbortSignal): BatchSource {
    const endOffset = (): number | undefined => this.#endOffset;
    return {
      get endOffset() {
        return endOffset();
      },
      [Symbol.asyncIterator]: () => this.#letters(offset, signal),
    };
  }

  /** The offset that a letter had in its source. A letter near the size limit does not say it. */
  originOf(offset: number): number {
    return this.#origins.get(offset) ?? offset;
  }

  /** Forgets the letters before the cursor. */
  processed(cursor: number): void {
    for (const offset of this.#origins.keys()) {
      if (offset >= cursor) return;
      this.#origins.delete(offset);
    }
  }

  async *#letters(from: number, signal: AbortSignal): AsyncGenerator<StoredBatch, void, undefined> {
    for (let offset = from; !signal.aborted;) {
      const { letters, nextOffset, isTrimmed } = this.#page;
      const start = letters[0]?.firstOffset ?? nextOffset;
      if (start > offset && isTrimmed) {
        throw new CommitlogError('OFFSET_OUT_OF_RANGE', 'these dead letters were removed', { start });
      }
      const batch = start > offset ? gapBefore(start) : letters.shift();
      if (batch === undefined) await this.#fetch(offset, signal);
      else {
        offset = batch.nextOffset;
        yield batch;
      }
    }
  }

  async #fetch(offset: number, signal: AbortSignal): Promise<void> {
    const world = this.#world;
    try {
      const waitMs = this.#askAtMs - world.clock.monotonicMs();
      if (waitMs > 0) {
        await sleep(waitMs, world.clock, signal);
        if (signal.aborted) return;
      }
      if (this.#asked?.offset !== offset) {
        this.#asked = { offset, response: world.readDeadLetters!({ ...this.#owner, offset: BigInt(offset) }) };
      }
      const response = await untilAborted(this.#asked.response, signal);
      this.#asked = undefined;
      this.#endOffset = Number(response.endOffset);
      const nextOffset = Number(response.nextOffset);
      if (nextOffset === offset || nextOffset >= this.#endOffset)
        this.#askAtMs = world.clock.monotonicMs() + askAgainMs;
      const letters = [...this.#lettersIn(Buffer.from(response.batches), offset, nextOffset)];
      this.#page = { letters, nextOffset, isTrimmed: response.isTrimmed === true };
    } catch (error) {
      if (signal.aborted) return;
      this.#asked = undefined;
      throw error;
    }
  }

  *#lettersIn(bytes: Buffer, firstOffset: number, nextOffset: number): Iterable<StoredBatch> {
    for (const batch of batches(bytes, { batchBytesMax: batchBytesMaxLargest })) {
      for (const view of records(batch)) {
        const { offset, headers } = view;
        if (offset < firstOffset || offset >= nextOffset || !isDeadLetterOf(this.#owner.group, headers)) continue;
        const origin = Number(headers.findLast(({ key }) => key === deadLetterHeaders.offset)?.value?.toString());
        if (Number.isSafeInteger(origin)) this.#origins.set(offset, origin);
        yield { ...asRecord(view, batch), originOffset: this.originOf(offset) };
      }
    }
  }
}

/** An empty batch moves a read on, and counts no record as skipped. */
function gapBefore(nextOffset: number): StoredBatch {
  return { bytes: Buffer.alloc(0), term: 0, timeMs: 0, firstOffset: nextOffset, nextOffset };
}

/** A batch with one letter, which has the headers that it had as a record. */
function asRecord({ offset, key, value, time, headers }: RecordView, batch: Buffer): StoredBatch {
  const [term, timeMs] = [termOf(batch), appendTimeOf(batch)];
  const bytes = singleBatchOf({ key, value, time, headers: originalHeaders(headers) }, offset, { term, timeMs });
  return { bytes, term, timeMs, firstOffset: offset, nextOffset: offset + 1 };
}
