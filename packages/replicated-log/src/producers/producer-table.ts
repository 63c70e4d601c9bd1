import type { Index } from '@commitlog/raft';
import type { Random } from '@commitlog/runtime';
import { jsonBytesOf } from '../json-bytes.js';
import { type Expiry, isExpired, kindOf } from './expiry.js';
import { type LastSequence, LastSequences } from './last-sequences.js';
import {
  openingOf,
  type Producer,
  type ProducerOwner,
  producerOf,
  type Registration,
  type Verdict,
  verdictOf,
  windowAfter,
} from './producer.js';
import type { ProducerBatch } from './producer-window.js';

/** Default number of remembered producers: those last seen in the log. */
export const producersMaxDefault = 100_000;

/** Maximum encoded size of a producer without its subject, name and batches. */
const producerBytesMax = 76;
/** Up to this number of producers, a search for a name visits them all, and needs no index. */
const unindexedMax = 16;

/**
 * The producers and their latest batches. The table is a pure function of a log's batches, without
 * a clock, so all replicas have the same table after the same batch.
 */
export class ProducerTable {
  /** Beyond this size, it drops the producer that was not seen for longest. */
  readonly sizeMax: number;
  /** Of the Kafka producers that have expired. */
  lastSequences: LastSequences = LastSequences.none;
  /** In the order in which they were last seen. Absent while empty, as in most idle logs. */
  #producers: Map<number, Producer> | undefined;
  /** The ids by subject and name. The first search in a large table builds it. */
  #names: Map<string, Map<string, number>> | undefined;
  /** The producer at the end of that order, if known. Its next batch need not move it. */
  #lastSeenId: number | undefined;
  #encodedBytesMax = 0;

  /** @param producers in the order in which they were last seen */
  constructor(producersMax: number = producersMaxDefault, producers: Iterable<Producer> = []) {
    this.sizeMax = producersMax;
    for (const producer of producers) this.#add(producer);
  }

  get size(): number {
    return this.#producers?.size ?? 0;
  }

  /** Upper bound for the encoded size of the producers. */
  get encodedBytesMax(): number {
    return this.#encodedBytesMax + this.lastSequences.byteLength;
  }

  /** In the order in which they were last seen. */
  [Symbol.iterator](): IterableIterator<Producer> {
    return (this.#producers ?? []).values();
  }

  get(id: number): Producer | undefined {
    return this.#producers?.get(id);
  }

  clone(): ProducerTable {
    const copy = new ProducerTable(this.sizeMax, this);
    copy.lastSequences = this.lastSequences;
    return copy;
  }

  /**
   * The result of opening a producer: a new id, represented by 0, or a higher epoch of the producer
   * with that name.
   */
  opening(owner: ProducerOwner): Registration {
    return openingOf(owner, this.named(owner));
  }

  /** The producer that an owner has opened before under this name. */
  named({ subject, name }: ProducerOwner): Producer | undefined {
    if (name === '') return undefined;
    if (this.size <= unindexedMax) return [...this].find((each) => each.name === name && each.subject === subject);
    if (this.#names === undefined) {
      this.#names = new Map();
      for (const producer of this) this.#index(producer);
    }
    return this.get(this.#names.get(subject)?.get(name) ?? 0);
  }

  /**
   * Applies a registration.
   *
   * @param index its own index, which becomes the id of a new producer
   * @param appendTime its own time, in ms since 1970
   */
  opened(registration: Registration, index: Index, appendTime: number = 0): void {
    const id = registration.id || index;
    const holder = this.named(registration);
    const batches = windowAfter(registration, holder, this.lastSequences.get(id));
    this.lastSequences = this.lastSequences.without(id);
    // If the name now belongs to another id, this fences the previous producer.
    if (holder !== undefined) this.#drop(holder.id);
    this.#add(producerOf({ ...registration, id }, registration.isDated ? batches.openedAt(appendTime) : batches));
  }

  /** Applies a data batch. It changes nothing for a producer that is no longer in this table. */
  appended(id: number, epoch: number, batch: ProducerBatch): void {
    const producer = this.get(id);
    if (producer === undefined || producer.epoch !== epoch) return;
    const changed = producerOf(producer, producer.batches.with(batch));
    this.#encodedBytesMax += changed.batches.byteLength - producer.batches.byteLength;
    this.#see(changed);
  }

  /** Applies an expiry. */
  expire(expiry: Expiry): void {
    const stopped: LastSequence[] = [];
    for (const producer of this) {
      if (!isExpired(producer, expiry)) continue;
      const { id, epoch, batches } = producer;
      this.#drop(id);
      if (kindOf(producer) === 'kafka') stopped.push({ id, epoch, nextSequence: batches.nextSequence });
    }
    if (stopped.length > 0) this.lastSequences = this.lastSequences.with(stopped, expiry.seenBeforeMs.kafka!);
    this.lastSequences = this.lastSequences.since(expiry.sequencesBeforeMs ?? 0);
    if (this.size <= unindexedMax) this.#names = undefined;
    if (this.size === 0) this.#producers = undefined;
  }

  /** Decides whether a batch may follow those in the log, is one of them, or is wrong. */
  judge(
    sender: { readonly id: number; readonly subject: string; readonly epoch: number },
    batch: Pick<ProducerBatch, 'sequence' | 'count'>,
  ): Verdict {
    return verdictOf(this.get(sender.id), sender, batch);
  }

  /** Adds a producer in place of its previous epoch, and drops the oldest of too many. */
  #add(producer: Producer): void {
    this.#drop(producer.id);
    this.#encodedBytesMax += encodedBytesMaxOf(producer);
    this.#see(producer);
    this.#index(producer);
    if (this.size <= this.sizeMax) return;
    const [oldest] = this;
    this.#drop(oldest!.id);
  }

  #see(producer: Producer): void {
    this.#producers ??= new Map();
    if (producer.id !== this.#lastSeenId) this.#producers.delete(producer.id);
    this.#producers.set(producer.id, producer);
    this.#lastSeenId = producer.id;
  }

  #index({ id, subject, name }: Producer): void {
    if (name === '' || this.#names === undefined) return;
    const ofSubject = this.#names.get(subject) ?? new Map<string, number>();
    this.#names.set(subject, ofSubject.set(name, id));
  }

  #drop(id: number): void {
    const producer = this.get(id);
    if (producer === undefined) return;
    this.#producers?.delete(id);
    this.#encodedBytesMax -= encodedBytesMaxOf(producer);
    const ofSubject = this.#names?.get(producer.subject);
    ofSubject?.delete(producer.name);
    if (ofSubject?.size === 0) this.#names?.delete(producer.subject);
  }
}

/** One of 2^52 ids for a producer that is opened. All are above every index. */
export function randomOpenedId(random: Random): number {
  return 2 ** 52 + (random.uint32() % 2 ** 20) * 2 ** 32 + random.uint32();
}

function encodedBytesMaxOf({ subject, name, batches }: Producer): number {
  return producerBytesMax + jsonBytesOf(subject) + jsonBytesOf(name) + batches.byteLength;
}
