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
  /** By id and owner, in the order in which they were last seen. */
  readonly #producers: Map<string, Producer>;
  /** Encoded size of the keys of all producers. */
  #keyBytes = 0;
  #streamSequence: string | undefined;
  #isClosed: boolean;

  constructor(producersMax: number = producersMaxDefault, saved: SavedRequests = { producers: [] }) {
    this.#producersMax = producersMax;
    this.#producers = new Map(saved.producers.map(([key, epoch, sequence]) => [key, { epoch, sequence }]));
    for (const key of this.#producers.keys()) this.#keyBytes += jsonBytesOf(key);
    this.#streamSequence = saved.streamSequence;
    this.#isClosed = saved.isClosed ?? false;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Upper bound for the encoded size of the producers and the last `Stream-Seq`. */
  get encodedBytesMax(): number {
    return this.#keyBytes + producerBytesMax * this.#producers.size + jsonBytesOf(this.#streamSequence ?? '');
  }

  clone(): RequestTable {
    return new RequestTable(this.#producersMax, this.saved);
  }

  /** Absent without any requests. */
  get saved(): SavedRequests | undefined {
    if (this.#producers.size === 0 && this.#streamSequence === undefined && !this.#isClosed) return undefined;
    return {
      producers: Array.from(this.#producers, ([key, { epoch, sequence }]) => [key, epoch, sequence] as const),
      ...(this.#streamSequence !== undefined && { streamSequence: this.#streamSequence }),
      ...(this.#isClosed && { isClosed: true }),
    };
  }

  /** @param hasRecords whether the request appends records */
  judge({ producer, isContinued, streamSequence }: RequestChange, hasRecords: boolean): RequestVerdict {
    const known = producer && (this.#producers.get(keyOf(producer)) ?? this.#withoutOwner(producer));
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
   * Earlier releases recorded producers without owners, and each owner continues from that record.
   * One that begins again, far below it, is another producer.
   */
  #withoutOwner({ id, epoch, sequence }: RequestProducer): Producer | undefined {
    const known = this.#producers.get(id);
    const isOther = known?.epoch === epoch && sequence === 0 && known.sequence >= repeatedMax;
    return isOther ? undefined : known;
  }

  /** Applies a request of the log. */
  apply({ producer, streamSequence, close }: RequestChange): void {
    if (producer !== undefined) {
      const { epoch, sequence } = producer;
      const key = keyOf(producer);
      if (!this.#producers.delete(key)) this.#keyBytes += jsonBytesOf(key);
      this.#producers.set(key, { epoch, sequence });
      if (this.#producers.size > this.#producersMax) this.#forgetOldest();
    }
    if (streamSequence !== undefined) this.#streamSequence = streamSequence;
    if (close) this.#isClosed = true;
  }

  #forgetOldest(): void {
    const [oldest] = this.#producers.keys();
    this.#producers.delete(oldest!);
    this.#keyBytes -= jsonBytesOf(oldest!);
  }
}

/** HTTP headers and subjects contain no NUL. */
function keyOf({ id, owner }: RequestProducer): string {
  return owner === undefined ? id : `${id}\0${owner}`;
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
