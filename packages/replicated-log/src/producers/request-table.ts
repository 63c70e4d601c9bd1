import { Buffer } from 'node:buffer';
import { jsonBytesOf } from '../json-bytes.js';
import type { RequestChange, RequestProducer } from './log-request.js';
import { producersMaxDefault } from './producer-table.js';

/** How a request relates to those in the log. */
export type RequestVerdict =
  | { readonly outcome: 'next' }
  /** The log is closed already, as the request wants it. */
  | { readonly outcome: 'appended' }
  /** It is in the log. `sequence` is the last one of the producer. */
  | { readonly outcome: 'duplicate'; readonly sequence: number }
  | { readonly outcome: 'closed' }
  /** The producer has a higher epoch now. */
  | { readonly outcome: 'fenced'; readonly epoch: number }
  /** A new epoch must begin with sequence 0. */
  | { readonly outcome: 'epoch-start' }
  /** Requests before it are missing. */
  | { readonly outcome: 'gap'; readonly expected: number }
  /** `Stream-Seq` is not above the last one. */
  | { readonly outcome: 'stream-sequence'; readonly last: string };

/** A table in the form of JSON. */
export interface SavedRequests {
  /** In the order in which they were last seen. */
  readonly producers: readonly (readonly [key: string, epoch: number, sequence: number])[];
  readonly streamSequence?: string;
  readonly isClosed?: boolean;
}

interface Producer {
  readonly epoch: number;
  /** The last one. */
  readonly sequence: number;
}

/** Clients repeat only their last requests. */
const repeatedMax = 100;
/** Maximum encoded size of a producer without its key. */
const producerBytesMax = 37;

/**
 * The producers of HTTP requests to a log, the last `Stream-Seq`, and whether the log is closed. A
 * pure function of the log's batches, as the table of the other producers.
 *
 * HTTP clients choose ids, epochs and sequences themselves (Durable Streams protocol, section
 * 5.2.1). So a repeated request is recognised by its number, regardless of its content, and a
 * forgotten producer counts as a new one.
 */
export class RequestTable {
  readonly #producersMax: number;
  /** By id and owner, in the order in which they were last seen. Absent in most logs. */
  #producers: Map<string, Producer> | undefined;
  /** Only in a `view`: the table that has the other producers. */
  #base: RequestTable | undefined;
  /** Encoded size of the keys of all producers. */
  #keyBytes = 0;
  #streamSequence: string | undefined;
  #isClosed: boolean;

  constructor(producersMax: number = producersMaxDefault, saved: SavedRequests = { producers: [] }) {
    this.#producersMax = producersMax;
    for (const [key, epoch, sequence] of saved.producers) this.#see(key, { epoch, sequence });
    this.#streamSequence = saved.streamSequence;
    this.#isClosed = saved.isClosed ?? false;
  }

  /** Number of producers. */
  get size(): number {
    return this.#producers?.size ?? 0;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Upper bound for the encoded size of the producers and the last `Stream-Seq`. */
  get encodedBytesMax(): number {
    return this.#keyBytes + producerBytesMax * this.size + jsonBytesOf(this.#streamSequence ?? '');
  }

  clone(): RequestTable {
    return new RequestTable(this.#producersMax, this.saved);
  }

  /** A table to which a leader applies its proposals. It copies no producers. */
  view(): RequestTable {
    const view = new RequestTable(Number.POSITIVE_INFINITY);
    view.#base = this;
    view.#streamSequence = this.#streamSequence;
    view.#isClosed = this.#isClosed;
    return view;
  }

  /** Absent without any requests. */
  get saved(): SavedRequests | undefined {
    if (this.size === 0 && this.#streamSequence === undefined && !this.#isClosed) return undefined;
    return {
      producers: Array.from(this.#producers ?? [], ([key, { epoch, sequence }]) => [key, epoch, sequence] as const),
      ...(this.#streamSequence !== undefined && { streamSequence: this.#streamSequence }),
      ...(this.#isClosed && { isClosed: true }),
    };
  }

  /** @param hasRecords whether the request appends records */
  judge({ producer, isContinued, streamSequence }: RequestChange, hasRecords: boolean): RequestVerdict {
    const known = producer && (this.#get(keyOf(producer)) ?? this.#withoutOwner(producer));
    const isKnown = known !== undefined && producer?.epoch === known.epoch && producer.sequence <= known.sequence;
    if (isKnown) return { outcome: 'duplicate', sequence: known.sequence };
    if (this.#isClosed) return { outcome: hasRecords || producer ? 'closed' : 'appended' };
    const refusal = producer && refusalOf(producer, known);
    if (refusal !== undefined && (!isContinued || refusal.outcome === 'fenced')) return refusal;
    const last = this.#streamSequence;
    const isBehind = streamSequence !== undefined && last !== undefined && compare(streamSequence, last) <= 0;
    return isBehind ? { outcome: 'stream-sequence', last } : { outcome: 'next' };
  }

  /**
   * Producers stored by earlier releases have no owners, and each owner continues from that record.
   * One that begins again, far below it, is another producer.
   */
  #withoutOwner({ id, epoch, sequence }: RequestProducer): Producer | undefined {
    const known = this.#get(id);
    const isOther = known?.epoch === epoch && sequence === 0 && known.sequence >= repeatedMax;
    return isOther ? undefined : known;
  }

  /** Applies a request of the log. */
  apply({ producer, streamSequence, close }: RequestChange): void {
    if (producer !== undefined) {
      const { epoch, sequence } = producer;
      this.#see(keyOf(producer), { epoch, sequence });
      if (this.size > this.#producersMax) this.forgetOldest(1);
    }
    if (streamSequence !== undefined) this.#streamSequence = streamSequence;
    if (close) this.#isClosed = true;
  }

  /** Forgets this number of producers, beginning with the least recently seen. */
  forgetOldest(count: number): void {
    const kept = this.size - count;
    for (const key of this.#producers?.keys() ?? []) {
      if (this.size <= kept) return;
      this.#producers?.delete(key);
      this.#keyBytes -= jsonBytesOf(key);
    }
  }

  #get(key: string): Producer | undefined {
    return this.#producers?.get(key) ?? (this.#base === undefined ? undefined : this.#base.#get(key));
  }

  #see(key: string, producer: Producer): void {
    this.#producers ??= new Map();
    if (!this.#producers.delete(key)) this.#keyBytes += jsonBytesOf(key);
    this.#producers.set(key, producer);
  }
}

/** HTTP headers and subjects contain no NUL. */
function keyOf({ id, owner }: RequestProducer): string {
  // A template would keep its three parts in memory.
  return owner === undefined ? id : [id, owner].join('\0');
}

function refusalOf(
  { epoch, sequence }: Producer,
  known: Producer | undefined,
): Extract<RequestVerdict, { outcome: 'fenced' | 'epoch-start' | 'gap' }> | undefined {
  if (known !== undefined && epoch < known.epoch) return { outcome: 'fenced', epoch: known.epoch };
  const isSameEpoch = epoch === known?.epoch;
  const expected = isSameEpoch ? known!.sequence + 1 : 0;
  if (sequence === expected) return undefined;
  return known === undefined || isSameEpoch ? { outcome: 'gap', expected } : { outcome: 'epoch-start' };
}

function compare(one: string, other: string): number {
  return Buffer.compare(Buffer.from(one), Buffer.from(other));
}
