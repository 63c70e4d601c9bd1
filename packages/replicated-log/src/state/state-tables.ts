import { Buffer } from 'node:buffer';
import { type ProducerSummary, summaryOf } from '../producers/expiry.js';
import { decodeProducers, encodeProducers } from '../producers/producer-codec.js';
import type { ProducerTable } from '../producers/producer-table.js';
import { RequestTable, type SavedRequests } from '../producers/request-table.js';
import type { DerivedState } from './derived-state.js';
import { type SavedTimes, TimeIndex } from './time-index.js';

type SavedTables = Pick<DerivedState, 'producers' | 'requests' | 'times'>;

/** Larger tables are not packed, because unpacking them would delay the next append. */
const packedBytesMax = 64 * 1024;

/** The parts of a log's state that take most of its memory. Both forms answer without decoding. */
export interface StateTables {
  readonly isClosed: boolean;
  /** The numbers of producers: those of HTTP requests, and the others. */
  readonly httpProducers: number;
  readonly openedProducers: number;
  readonly producerSummary: ProducerSummary;
  readonly encodedBytesMax: number;
  readonly saved: SavedTables;
  pack(): StateTables;
  unpack(producersMax: number | undefined): LiveTables;
}

/** The tables of a log that is in use. */
export class LiveTables implements StateTables {
  readonly producers: ProducerTable;
  readonly requests: RequestTable;
  readonly times: TimeIndex;

  /** @param saved default: empty tables */
  constructor(producersMax: number | undefined, saved: SavedTables = { producers: Buffer.alloc(0) }) {
    this.producers = decodeProducers(saved.producers, producersMax);
    this.requests = new RequestTable(producersMax, saved.requests);
    this.times = new TimeIndex(saved.times);
  }

  get isClosed(): boolean {
    return this.requests.isClosed;
  }

  get httpProducers(): number {
    return this.requests.size;
  }

  get openedProducers(): number {
    return this.producers.size;
  }

  get producerSummary(): ProducerSummary {
    return summaryOf(this.producers, this.requests.size, this.producers.lastSequences);
  }

  get encodedBytesMax(): number {
    return this.producers.encodedBytesMax + this.requests.encodedBytesMax + this.times.encodedBytesMax;
  }

  get saved(): SavedTables {
    return { producers: encodeProducers(this.producers), requests: this.requests.saved, times: this.times.saved };
  }

  pack(): StateTables {
    return this.encodedBytesMax > packedBytesMax ? this : new PackedTables(this);
  }

  unpack(): LiveTables {
    return this;
  }
}

/** The tables of an idle log, encoded. */
export class PackedTables implements StateTables {
  readonly isClosed: boolean;
  readonly openedProducers: number;
  readonly producerSummary: ProducerSummary;
  readonly encodedBytesMax: number;
  /** One character for each byte. A small `Buffer` takes more memory, and holds on to its pool. */
  readonly #producers: string;
  /** As JSON. */
  readonly #requests: string | undefined;
  /** Also a single range, which is not saved. */
  readonly #times: SavedTimes | undefined;

  constructor(tables: LiveTables) {
    const { producers, requests } = tables.saved;
    const { ranges } = tables.times;
    this.isClosed = tables.isClosed;
    this.openedProducers = tables.openedProducers;
    this.producerSummary = tables.producerSummary;
    this.encodedBytesMax = tables.encodedBytesMax;
    this.#producers = producers.toString('latin1');
    this.#requests = requests && JSON.stringify(requests);
    // The copy has no spare capacity.
    this.#times = ranges.length > 0 ? ranges.slice() : undefined;
  }

  get httpProducers(): number {
    return this.producerSummary.http;
  }

  get saved(): SavedTables {
    return {
      producers: Buffer.from(this.#producers, 'latin1'),
      requests: this.#requests === undefined ? undefined : (JSON.parse(this.#requests) as SavedRequests),
      times: this.#times && new TimeIndex(this.#times).saved,
    };
  }

  pack(): StateTables {
    return this;
  }

  unpack(producersMax: number | undefined): LiveTables {
    return new LiveTables(producersMax, { ...this.saved, times: this.#times });
  }
}
