import type { Broker, Caller } from '@commitlog/broker';
import { KafkaError, type RequestOf } from '@commitlog/kafka';
import type { EndWatches } from './end-watches.js';
import type { KafkaUncommitted } from './isolation.js';
import { PartitionReader, type ReaderOwner } from './partition-reader.js';
import type { ReadMemory } from './read-memory.js';
import { recordRulesOf } from './topic-settings.js';
import type { Topic } from './topics.js';

export interface ConnectionReadersComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly caller: Caller;
  readonly memory: ReadMemory;
  readonly watches: EndWatches;
  readonly owner: ReaderOwner;
}

export type PartitionRequest = RequestOf<'Fetch'>['topics'][number]['partitions'][number];

/** A reader, and what must stay the same for the next request to use it. */
export interface KeptReader {
  readonly reader: PartitionReader;
  /** A new topic may have an old name, and a topic's settings may change. */
  readonly topicId: string;
  readonly usesLogAppendTime: boolean;
  /** Each request has its own isolation level. */
  readonly uncommitted: KafkaUncommitted;
  /** The number of the last request that has used it. */
  lastRequest: number;
  /** The number of the last request whose answer was filled from it first. */
  lastFirst: number;
}

/** The memory of a reader without a read or records. */
const readerBytes = 1024;

/**
 * The readers of one connection, one for each partition. A client usually asks for the records
 * after those of its last answer. So a reader is kept between requests, with the records that it
 * has read ahead.
 */
export class ConnectionReaders {
  readonly #with: ConnectionReadersComponents;
  /** By the name of the log. */
  readonly #readers = new Map<string, KeptReader>();
  #requestNumber = 0;

  constructor(components: ConnectionReadersComponents) {
    this.#with = components;
  }

  /** The number of the connection's latest request, from 1. */
  get requestNumber(): number {
    return this.#requestNumber;
  }

  beginRequest(): void {
    this.#requestNumber += 1;
  }

  /**
   * Returns the partition's kept reader if the request continues it, and otherwise a new one.
   *
   * @throws KafkaError if the request has named the partition already
   */
  open(log: string, topic: Topic, request: PartitionRequest, uncommitted: KafkaUncommitted): KeptReader {
    const { partitionMaxBytes, fetchOffset: offset } = request;
    const { usesLogAppendTime } = recordRulesOf(topic.settings);
    let kept = this.#readers.get(log);
    if (kept?.lastRequest === this.#requestNumber) throw new KafkaError('INVALID_REQUEST', `"${log}" is named twice`);
    const isSame =
      kept?.topicId === topic.id && kept.usesLogAppendTime === usesLogAppendTime && kept.uncommitted === uncommitted;
    if (!isSame || kept?.reader.offset !== offset) {
      const { broker, caller, memory, watches, owner } = this.#with;
      if (kept === undefined) memory.addFixed(readerBytes);
      kept?.reader.close();
      const heldBytesMax = Math.max(partitionMaxBytes, 1);
      const components = { broker, watches, caller, owner };
      const reader = new PartitionReader({ log, offset, heldBytesMax, usesLogAppendTime, uncommitted }, components);
      const lastFirst = kept?.lastFirst ?? 0;
      kept = { reader, topicId: topic.id, usesLogAppendTime, uncommitted, lastRequest: 0, lastFirst };
      this.#readers.set(log, kept);
    }
    kept.lastRequest = this.#requestNumber;
    return kept;
  }

  close(log: string): void {
    this.#readers.get(log)?.reader.close();
  }

  /** Closes and drops the readers that neither this request nor a later one has used. */
  closeUnusedSince(requestNumber: number): void {
    for (const [log, { reader, lastRequest }] of this.#readers) {
      if (lastRequest >= requestNumber) continue;
      reader.close();
      this.#readers.delete(log);
      this.#with.memory.addFixed(-readerBytes);
    }
  }

  closeQuietReads(): void {
    for (const { reader } of this.#readers.values()) reader.closeReadIfQuiet();
  }
}
