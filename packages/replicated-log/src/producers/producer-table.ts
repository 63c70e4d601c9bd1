import type { Index } from '@commitlog/raft';
import type { Random } from '@commitlog/runtime';
import { jsonBytesOf } from '../json-bytes.js';
import {
  type FormerProducerBatch,
  type ProducerBatch,
  ProducerWindow,
  type RememberedBatch,
} from './producer-window.js';

/**
 * The owner of a producer: the subject that may use it, and its name, which is empty if it has
 * none.
 */
export interface ProducerOwner {
  readonly subject: string;
  readonly name: string;
  /** The epoch of the consumer group that owns it: it cannot be opened with a lower one. */
  readonly groupEpoch?: number | undefined;
}

/** The content of a registration batch, after it has its position in the log. */
export interface Registration extends ProducerOwner {
  readonly id: number;
  readonly epoch: number;
}

export interface Producer extends Registration {
  /** The newest batches. */
  readonly batches: ProducerWindow;
}

/** How a producer's batch relates to those in the log. */
export type Verdict =
  | { readonly kind: 'next' }
  | { readonly kind: 'duplicate'; readonly of: RememberedBatch }
  /** The id is unknown, or belongs to another subject. */
  | { readonly kind: 'unknown' }
  /** The producer was opened again, and has a higher epoch now. */
  | { readonly kind: 'fenced'; readonly epoch: number }
  /** Batches before it are missing. */
  | { readonly kind: 'gap'; readonly expected: number }
  /** It is older than the remembered batches, or has other boundaries. */
  | { readonly kind: 'stale'; readonly expected: number };

/** Default number of remembered producers: those last seen in the log. */
export const producersMaxDefault = 100_000;

const sequences = 2 ** 32;
const epochMax = 0xffff;
/** Maximum encoded size of a producer without its subject, name and batches. */
const producerBytesMax = 76;

/**
 * The producers and their latest batches. The table is a pure function of a log's batches, without
 * a clock, so all replicas have the same table after the same batch.
 */
export class ProducerTable {
  readonly #producersMax: number;
  /** In the order in which they were last seen. Entries are immutable, so tables can share them. */
  #producers: Map<number, Producer> = new Map();
  #names: Map<string, number> = new Map();
  /** The producer at the end of that order, if known. Its next batch need not move it. */
  #lastSeenId: number | undefined;
  #encodedBytesMax = 0;

  /** @param producers in the order in which they were last seen */
  constructor(producersMax: number = producersMaxDefault, producers: Iterable<Producer> = []) {
    this.#producersMax = producersMax;
    for (const producer of producers) this.#add(producer);
  }

  get size(): number {
    return this.#producers.size;
  }

  /** Upper bound for the encoded size of the producers. */
  get encodedBytesMax(): number {
    return this.#encodedBytesMax;
  }

  /** In the order in which they were last seen. */
  [Symbol.iterator](): IterableIterator<Producer> {
    return this.#producers.values();
  }

  get(id: number): Producer | undefined {
    return this.#producers.get(id);
  }

  clone(): ProducerTable {
    const copy = new ProducerTable(this.#producersMax);
    copy.#producers = new Map(this.#producers);
    copy.#names = new Map(this.#names);
    copy.#encodedBytesMax = this.#encodedBytesMax;
    return copy;
  }

  /**
   * The result of opening a producer: a new id, represented by 0, or a higher epoch of the producer
   * with that name.
   */
  opening({ subject, name, groupEpoch }: ProducerOwner): Registration {
    const owner = { subject, name, ...(groupEpoch !== undefined && { groupEpoch }) };
    const known = this.named(owner);
    if (known === undefined || known.epoch === epochMax) return { id: 0, epoch: 0, ...owner };
    return { id: known.id, epoch: known.epoch + 1, ...owner };
  }

  /** The producer that an owner has opened before under this name. */
  named(owner: ProducerOwner): Producer | undefined {
    return this.#producers.get(this.#names.get(keyOf(owner)) ?? 0);
  }

  /**
   * Applies a registration.
   *
   * @param index its own index, which becomes the id of a new producer
   */
  opened({ id, ...others }: Registration, index: Index): void {
    const holder = this.named(others);
    const batches = holder?.batches.reopened() ?? ProducerWindow.empty;
    const producer = { ...others, id: id === 0 ? index : id, batches };
    // The name now belongs to another id, so the previous producer is fenced.
    if (holder !== undefined && holder.id !== producer.id) this.#drop(holder.id);
    this.#add(producer);
  }

  /** Applies a data batch. It changes nothing for a producer that is no longer in this table. */
  appended(id: number, epoch: number, batch: ProducerBatch | FormerProducerBatch): void {
    const producer = this.#producers.get(id);
    if (producer === undefined || producer.epoch !== epoch) return;
    const { subject, name, groupEpoch } = producer;
    // A spread takes longer than the rest of this method.
    const changed = { id, epoch, subject, name, groupEpoch, batches: producer.batches.with(batch) };
    this.#encodedBytesMax += changed.batches.byteLength - producer.batches.byteLength;
    if (id === this.#lastSeenId) this.#producers.set(id, changed);
    else this.#see(changed);
  }

  /** Decides whether a batch may follow those in the log, is one of them, or is wrong. */
  judge(
    { id, subject, epoch }: { readonly id: number; readonly subject: string; readonly epoch: number },
    { sequence, count }: Pick<ProducerBatch, 'sequence' | 'count'>,
  ): Verdict {
    const producer = this.#producers.get(id);
    if (producer === undefined || producer.subject !== subject || epoch > producer.epoch) return { kind: 'unknown' };
    if (epoch < producer.epoch) return { kind: 'fenced', epoch: producer.epoch };
    const expected = producer.batches.nextSequence;
    if (sequence === expected) return { kind: 'next' };
    for (const of of producer.batches) {
      if (of.sequence === sequence && of.count === count) return { kind: 'duplicate', of };
    }
    // Half of the sequence range counts as ahead.
    const ahead = (sequence - expected + sequences) % sequences;
    return { kind: ahead < sequences / 2 ? 'gap' : 'stale', expected };
  }

  /** Adds a producer, in place of its previous epoch. */
  #add(producer: Producer): void {
    this.#drop(producer.id);
    this.#encodedBytesMax += encodedBytesMaxOf(producer);
    this.#see(producer);
  }

  /** Marks a producer as seen, and removes the one that was not seen for longest. */
  #see(producer: Producer): void {
    this.#producers.delete(producer.id);
    this.#producers.set(producer.id, producer);
    this.#lastSeenId = producer.id;
    if (producer.name !== '') this.#names.set(keyOf(producer), producer.id);
    if (this.#producers.size <= this.#producersMax) return;
    const [oldest] = this.#producers.keys();
    this.#drop(oldest!);
  }

  #drop(id: number): void {
    const producer = this.#producers.get(id);
    if (producer === undefined) return;
    this.#producers.delete(id);
    this.#encodedBytesMax -= encodedBytesMaxOf(producer);
    if (this.#names.get(keyOf(producer)) === id) this.#names.delete(keyOf(producer));
  }
}

/** One of 2^52 ids for a producer that is opened. All are above every index. */
export function randomOpenedId(random: Random): number {
  return 2 ** 52 + (random.uint32() % 2 ** 20) * 2 ** 32 + random.uint32();
}

function encodedBytesMaxOf({ subject, name, batches }: Producer): number {
  return producerBytesMax + jsonBytesOf(subject) + jsonBytesOf(name) + batches.byteLength;
}

/** Unique, because neither part contains a NUL. */
function keyOf({ subject, name }: ProducerOwner): string {
  return `${subject}\0${name}`;
}
