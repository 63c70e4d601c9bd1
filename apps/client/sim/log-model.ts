import type { Partitioning } from '@commitlog/api/client';
import {
  admitBatch,
  encodeBatch,
  nextOffsetOf,
  type RecordInput,
  type RecordView,
  records,
  stampBatch,
} from '@commitlog/record';
import type { World } from '@commitlog/simulation/cluster';
import { CommitlogError } from '../src/errors.js';
import type { StoredBatch } from '../src/read/stream.js';

/** One opening of a producer. The next one fences it. */
export interface OpenedProducer {
  /** Offset of the last record that any opening has appended. */
  lastOffset: number | undefined;
}

export interface Place extends Partitioning {
  readonly of: string;
  readonly index: number;
  readonly generationEnds: readonly number[];
}

/** The term of all dead letters. It tells a handler that its record comes from a replay. */
export const letterTerm = 2;

/** One log without failures: what a quorum has committed. */
export class LogModel {
  readonly id: string;
  readonly name: string;
  /** The id of the source of a dead-letter log. */
  readonly deadLettersOf: string | undefined;
  /** The offsets that compaction has removed. */
  readonly removed: Set<number> = new Set();
  /** The key of the record at each offset. */
  readonly keys: (string | undefined)[] = [];
  /** Only for a partition: as in its entry in the catalog. */
  place: Place | undefined;
  isDeleted = false;
  /** The first offset that retention has left. */
  start = 0;
  readonly #world: World;
  readonly #batches: StoredBatch[] = [];
  readonly #producers: Map<string, OpenedProducer> = new Map();
  #waiting: (() => void)[] = [];

  constructor({ id, name, deadLettersOf }: Pick<LogModel, 'id' | 'name' | 'deadLettersOf'>, world: World) {
    this.id = id;
    this.name = name;
    this.deadLettersOf = deadLettersOf;
    this.#world = world;
  }

  get end(): number {
    return this.#batches.at(-1)?.nextOffset ?? 0;
  }

  get records(): readonly RecordView[] {
    return this.#batches.flatMap(({ bytes }) => [...records(bytes)]);
  }

  offsetsOf(key: string | undefined): readonly number[] {
    return [...this.keys.keys()].filter((offset) => this.keys[offset] === key);
  }

  append(inputs: readonly RecordInput[]): number {
    const bytes = encodeBatch(inputs);
    admitBatch(bytes);
    const { end } = this;
    const timeMs = this.#world.clock.wallMs();
    const term = this.deadLettersOf === undefined ? 1 : letterTerm;
    stampBatch(bytes, { index: this.#batches.length + 1, term, baseOffset: end, appendTime: timeMs });
    for (const { key } of records(bytes)) this.keys.push(key?.toString());
    this.#batches.push({ bytes, firstOffset: end, nextOffset: nextOffsetOf(bytes), term, timeMs });
    this.#wake();
    return this.end - 1;
  }

  /** Retention removes the records before an offset. */
  trim(start: number): void {
    this.start = Math.max(this.start, start);
  }

  delete(): void {
    this.isDeleted = true;
    this.#wake();
  }

  /** @throws CommitlogError if the offset was removed, or the log was deleted */
  batchesFrom(offset: number): StoredBatch[] {
    this.#requireExisting();
    const { start, end } = this;
    if (offset < start || offset > end) {
      const message = `there is no record at offset ${offset}: expected ${start} to ${end}`;
      throw new CommitlogError('OFFSET_OUT_OF_RANGE', message, { offset, start, end });
    }
    return this.#batches
      .filter(({ firstOffset, nextOffset }) => nextOffset > offset && !this.removed.has(firstOffset))
      .map((batch) => ({ ...batch, firstOffset: Math.max(batch.firstOffset, offset) }));
  }

  /** Resolves after the next change. */
  changed(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  openProducer(name: string): OpenedProducer {
    this.#requireExisting();
    const opened = { lastOffset: this.#producers.get(name)?.lastOffset };
    this.#producers.set(name, opened);
    return opened;
  }

  /**
   * @returns the offset of the last record
   * @throws CommitlogError `PRODUCER_FENCED` if the producer was opened again
   */
  appendAs(name: string, producer: OpenedProducer, inputs: readonly RecordInput[]): number {
    this.#requireExisting();
    if (this.#producers.get(name) !== producer) {
      const message = 'the producer was opened again, and only the newest can append';
      throw new CommitlogError('PRODUCER_FENCED', message, { outcome: 'not-applied' });
    }
    producer.lastOffset = this.append(inputs);
    return producer.lastOffset;
  }

  #requireExisting(): void {
    if (this.isDeleted) throw new CommitlogError('LOG_NOT_FOUND', `there is no log "${this.name}"`);
  }

  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }
}

/** Where a record of the simulation stands: its value says so. */
export function placeOf(value: Uint8Array | string): { readonly logId: string; readonly offset: number } {
  const [logId = '', offset] = value.toString().split('#');
  return { logId, offset: Number(offset) };
}
