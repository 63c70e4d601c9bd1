import type { LogPosition } from '@commitlog/log';
import type { Index, Term } from '@commitlog/raft';
import {
  appendTimeOf,
  baseOffsetOf,
  baseSequenceOf,
  countOf,
  producerEpochOf,
  producerIdOf,
  termOf,
} from '@commitlog/record';
import { changeOf, type RequestChange } from '../producers/log-request.js';
import type { Registration } from '../producers/producer.js';
import { PlacedBatch, type ProducerBatch } from '../producers/producer-window.js';
import type { StoredMarker } from '../transactions/marker.js';
import type { ProducerView } from './producer-view.js';

/** The final position of a batch. */
export interface BatchPosition {
  /** Offset of its first record. */
  readonly baseOffset: number;
  readonly term: Term;
  /** When it was appended, by its leader's clock, in ms since 1970. */
  readonly appendTime: number;
}

/** Result of an append. */
export interface AppendResult extends BatchPosition {
  /** Whether it was in the log already, because its producer had sent it before. */
  readonly isDuplicate: boolean;
}

/** A batch that a leader proposes, until it is applied. */
export class InFlight {
  /** Identifies the producer's batch; undefined if it cannot be sent twice. */
  readonly key: string | undefined;
  /** Its position, or the error for the caller. */
  readonly outcome: Promise<BatchPosition>;
  /** The producer that it registers, if any. */
  readonly registration: Registration | undefined;
  /** The HTTP request that it contains, if any. */
  readonly change: RequestChange | undefined;
  /** The marker that it is, if any. */
  readonly marker: StoredMarker | undefined;
  readonly #producer: { readonly id: number; readonly epoch: number };
  readonly #sequence: number;
  readonly #count: number;
  #index: Index = 0;
  #isCommitted = false;
  #position: BatchPosition = { baseOffset: 0, term: 0, appendTime: 0 };
  #resolve!: (position: BatchPosition) => void;
  #reject!: (error: unknown) => void;

  constructor(batch: Buffer, registration?: Registration, marker?: StoredMarker) {
    const id = producerIdOf(batch);
    const epoch = producerEpochOf(batch);
    const sequence = baseSequenceOf(batch);
    this.#producer = { id, epoch };
    this.#sequence = sequence;
    this.#count = countOf(batch);
    this.key = id === 0 ? undefined : keyOf(id, epoch, sequence);
    this.registration = registration;
    this.marker = marker;
    this.change = changeOf(batch);
    this.outcome = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  /** Its index in the log; 0 if the proposal was refused. */
  get index(): Index {
    return this.#index;
  }

  get nextOffset(): number {
    return this.#position.baseOffset + this.#count;
  }

  /** Whether the caller was told its position, so that it will not be sent again. */
  get isCommitted(): boolean {
    return this.#isCommitted;
  }

  /** When it was appended, in ms since 1970. */
  get appendTime(): number {
    return this.#position.appendTime;
  }

  /**
   * The batch was proposed. Then {@link committed} or {@link failed} follows.
   *
   * @param batch contains its position
   * @param index `null` if the proposal was refused
   */
  proposed(batch: Buffer, index: Index | null): void {
    if (index === null) return;
    this.#index = index;
    this.#position = { baseOffset: baseOffsetOf(batch), term: termOf(batch), appendTime: appendTimeOf(batch) };
  }

  committed(): void {
    this.#isCommitted = true;
    this.#resolve(this.#position);
  }

  failed(error: unknown): void {
    // Avoid an unhandled rejection when no caller awaits this promise.
    this.outcome.catch(() => {});
    this.#reject(error);
  }

  /** Adds it to a view that contains everything before it. */
  applyTo(view: ProducerView): void {
    if (this.registration !== undefined) view.opened(this.registration, this.#index);
    else if (this.key !== undefined) view.appended(this.#producer.id, this.#producer.epoch, this.#producerBatch);
  }

  get #producerBatch(): ProducerBatch {
    return new PlacedBatch(this.#sequence, this.#count, this.#position);
  }
}

/** The proposals of one leader that are not applied yet, in log order. */
export class Flight {
  readonly #items: InFlight[] = [];
  readonly #byKey: Map<string, InFlight> = new Map();
  /** By producer id. Most logs never have one. */
  #markers: Map<number, readonly InFlight[]> | undefined;

  get size(): number {
    return this.#items.length;
  }

  get last(): InFlight | undefined {
    return this.#items.at(-1);
  }

  find(id: number, epoch: number, sequence: number): InFlight | undefined {
    return this.#byKey.size === 0 ? undefined : this.#byKey.get(keyOf(id, epoch, sequence));
  }

  /** Whether a marker of a producer is in flight. */
  isMarking(producerId: number): boolean {
    return this.#markers?.has(producerId) ?? false;
  }

  get hasPage(): boolean {
    return this.#items.some(({ marker }) => marker?.page !== undefined);
  }

  add(item: InFlight): void {
    this.#items.push(item);
    if (item.marker !== undefined) {
      const { producerId } = item.marker;
      this.#markers ??= new Map();
      this.#markers.set(producerId, [...(this.#markers.get(producerId) ?? []), item]);
    }
    if (item.key !== undefined) this.#byKey.set(item.key, item);
  }

  remove(items: ReadonlySet<InFlight>): void {
    const kept = this.#items.filter((item) => !items.has(item));
    this.#items.splice(0, this.#items.length, ...kept);
    for (const item of items) this.#unindex(item);
  }

  /** Removes applied proposals. */
  applied({ index }: LogPosition): void {
    let gone = 0;
    for (; gone < this.#items.length; gone += 1) {
      const item = this.#items[gone]!;
      if (item.index > index) break;
      this.#unindex(item);
    }
    if (gone > 0) this.#items.splice(0, gone);
  }

  [Symbol.iterator](): IterableIterator<InFlight> {
    return this.#items.values();
  }

  #unindex(item: InFlight): void {
    if (item.key !== undefined) this.#byKey.delete(item.key);
    if (item.marker === undefined) return;
    const { producerId } = item.marker;
    const others = this.#markers!.get(producerId)!.filter((each) => each !== item);
    if (others.length > 0) this.#markers!.set(producerId, others);
    else this.#markers!.delete(producerId);
  }
}

function keyOf(id: number, epoch: number, sequence: number): string {
  return `${id}:${epoch}:${sequence}`;
}
