import { Buffer } from 'node:buffer';
import { type ProducerSummary, summaryOf } from '../producers/expiry.js';
import { decodeProducers } from '../producers/producer-codec.js';
import type { ProducerTable } from '../producers/producer-table.js';
import { RequestTable } from '../producers/request-table.js';
import { type DerivedState, decodeState } from './derived-state.js';
import { TimeIndex } from './time-index.js';
import type { TimeRange } from './time-ranges.js';

/** The parts of a log's state that take most of its memory. */
export interface StateTables {
  readonly producers: ProducerTable;
  readonly requests: RequestTable;
  readonly times: TimeIndex;
}

export function tablesOf(saved: DerivedState, producersMax: number | undefined): StateTables {
  return {
    producers: decodeProducers(saved.producers, producersMax),
    requests: new RequestTable(producersMax, saved.requests),
    times: new TimeIndex(saved.times),
  };
}

/** The encoded state of an idle log, and what reads and regular checks ask of its tables. */
export class PackedState {
  readonly isClosed: boolean;
  readonly openedProducers: number;
  readonly producerSummary: ProducerSummary;
  /** One character for each byte. A small `Buffer` takes more memory, and holds on to its pool. */
  readonly #text: string;
  /** The encoded state leaves out a single range. */
  readonly #times: readonly TimeRange[] | undefined;

  constructor(encoded: Buffer, { producers, requests, times }: StateTables) {
    this.isClosed = requests.isClosed;
    this.openedProducers = producers.size;
    this.producerSummary = summaryOf(producers, requests.size);
    this.#text = encoded.toString('latin1');
    this.#times = times.ranges.length > 0 ? times.ranges.slice() : undefined;
  }

  get encodedBytes(): number {
    return this.#text.length;
  }

  encode(): Buffer {
    return Buffer.from(this.#text, 'latin1');
  }

  unpack(producersMax: number | undefined): StateTables {
    return tablesOf({ ...decodeState(this.encode()), times: this.#times }, producersMax);
  }
}
