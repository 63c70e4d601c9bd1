import {
  baseOffsetOf,
  baseSequenceOf,
  batchBytesMaxDefault,
  blankOf,
  countOf,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  stampBatch,
} from '@commitlog/record';
import { Wakeup } from '@commitlog/runtime';
import type { OpenedProducer } from '../src/logs.js';
import { ClusterError, type World } from './world.js';

interface NamedProducer {
  readonly id: number;
  readonly epoch: number;
  readonly groupEpoch: number;
  sequence: number;
  lastOffset: number | undefined;
}

/** A replicated log as its clients see it. Each call is committed at once. */
export class ModelLog {
  readonly id: string;
  /** Also the trimmed ones, which only the checks may read. */
  readonly batches: Buffer[];
  /** Rung when the stable end may have moved. */
  readonly changes: Wakeup;
  firstOffset = 0;
  /** The log takes no requests before this time of the monotonic clock. */
  availableMs = 0;
  readonly #world: World;
  readonly #producers: Map<string, NamedProducer> = new Map();
  /** The batches of open transactions. */
  readonly #undecided: Set<Buffer> = new Set();

  constructor(id: string, world: World, batches: Buffer[] = []) {
    this.id = id;
    this.batches = batches;
    this.changes = new Wakeup(world);
    this.#world = world;
  }

  get endOffset(): number {
    return this.batches.length === 0 ? 0 : nextOffsetOf(this.batches.at(-1)!);
  }

  get stableEndOffset(): number {
    return Math.min(this.endOffset, ...this.#undecided.values().map((batch) => baseOffsetOf(batch)));
  }

  openProducer(name: string, groupEpoch: number): OpenedProducer {
    const known = this.#producers.get(name);
    if (known !== undefined && groupEpoch < known.groupEpoch) {
      this.#world.reached('a former leader is fenced');
      throw new ClusterError(`the term ${groupEpoch} is over`);
    }
    const { id = this.#producers.size + 1, epoch = -1, lastOffset } = known ?? {};
    this.#producers.set(name, { id, epoch: epoch + 1, groupEpoch, sequence: 0, lastOffset });
    return { producerId: id, producerEpoch: epoch + 1, ...(lastOffset !== undefined && { lastOffset }) };
  }

  /** @returns the stored batch */
  append(sent: Buffer, { isUndecided = false, aheadMs = 0 } = {}): Buffer {
    if (sent.length > batchBytesMaxDefault) this.#world.violate('each batch fits', `it has ${sent.length} bytes`);
    const producer = this.#producers.values().find(({ id }) => id === producerIdOf(sent));
    if (producer !== undefined) {
      if (producerEpochOf(sent) !== producer.epoch) throw new ClusterError('the producer is fenced');
      // A scheduler sends no batch twice, so the model needs no answer for a duplicate.
      if (baseSequenceOf(sent) !== producer.sequence) throw new ClusterError('the batch is out of sequence');
      producer.sequence += countOf(sent);
      producer.lastOffset = this.endOffset + countOf(sent) - 1;
    }
    const batch = Buffer.from(sent);
    const appendTime = this.#world.clock.wallMs() + aheadMs;
    stampBatch(batch, { index: this.batches.length + 1, term: 1, baseOffset: this.endOffset, appendTime });
    this.batches.push(batch);
    if (isUndecided) this.#undecided.add(batch);
    this.changes.ring();
    return batch;
  }

  endTransaction(batches: readonly Buffer[], outcome: 'commit' | 'abort'): void {
    for (const batch of batches) {
      this.#undecided.delete(batch);
      if (outcome === 'abort') this.batches[this.indexAt(baseOffsetOf(batch))] = blankOf(batch);
    }
    this.changes.ring();
  }

  /** Keeps the whole batch that has the offset. */
  trim(beforeOffset: number): void {
    if (beforeOffset > this.stableEndOffset) throw new ClusterError('the trim is after the stable end');
    const kept = this.batches[this.indexAt(beforeOffset)];
    this.firstOffset = Math.max(this.firstOffset, kept === undefined ? beforeOffset : baseOffsetOf(kept));
  }

  /** The batches from that with an offset up to the stable end, also trimmed ones. */
  stableFrom(offset: number): Buffer[] {
    return this.batches.slice(this.indexAt(offset), this.indexAt(this.stableEndOffset));
  }

  /** The position in `batches` of the one that has an offset. */
  indexAt(offset: number): number {
    return this.batches.findLastIndex((batch) => nextOffsetOf(batch) <= offset) + 1;
  }

  /** The log as a restore creates it: without producers, and with open transactions aborted. */
  copy(): ModelLog {
    const batches = this.batches.map((batch) => (this.#undecided.has(batch) ? blankOf(batch) : batch));
    return Object.assign(new ModelLog(this.id, this.#world, batches), { firstOffset: this.firstOffset });
  }
}
