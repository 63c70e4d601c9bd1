import type { Index } from '@commitlog/raft';
import {
  type Producer,
  type ProducerOwner,
  producerOf,
  type Registration,
  windowAfter,
} from '../producers/producer.js';
import type { ProducerTable } from '../producers/producer-table.js';
import type { ProducerBatch } from '../producers/producer-window.js';

/**
 * The producers of a log as they will be after a leader's proposals. It holds only those that the
 * proposals change, and stays right while the table applies the same proposals.
 */
export class ProducerView {
  readonly #table: ProducerTable;
  /** In the order in which they were last seen. `undefined` for those that the table will drop. */
  readonly #changed: Map<number, Producer | undefined> = new Map();
  /** The ids of the names that the proposals open. */
  #names: Map<string, number> | undefined;
  #size: number;

  /** @param table the applied producers */
  constructor(table: ProducerTable) {
    this.#table = table;
    this.#size = table.size;
  }

  get(id: number): Producer | undefined {
    return this.#changed.has(id) ? this.#changed.get(id) : this.#table.get(id);
  }

  /** See `ProducerTable.named`. */
  named(owner: ProducerOwner): Producer | undefined {
    const id = this.#names?.get(keyOf(owner)) ?? this.#table.named(owner)?.id;
    return id === undefined ? undefined : this.get(id);
  }

  /** See `ProducerTable.opened`. */
  opened(registration: Registration, index: Index): void {
    const id = registration.id || index;
    const holder = this.named(registration);
    if (holder !== undefined) this.#drop(holder.id);
    if (this.get(id) === undefined) this.#size += 1;
    const batches = windowAfter(registration, holder, this.#table.lastSequences.get(id));
    this.#see(producerOf({ ...registration, id }, batches));
    if (registration.name !== '') {
      this.#names ??= new Map();
      this.#names.set(keyOf(registration), id);
    }
    if (this.#size > this.#table.sizeMax) this.#drop(this.#oldestId());
  }

  /** See `ProducerTable.appended`. */
  appended(id: number, epoch: number, batch: ProducerBatch): void {
    const producer = this.get(id);
    if (producer?.epoch === epoch) this.#see(producerOf(producer, producer.batches.with(batch)));
  }

  #see(producer: Producer): void {
    this.#changed.delete(producer.id);
    this.#changed.set(producer.id, producer);
  }

  #drop(id: number): void {
    this.#changed.set(id, undefined);
    this.#size -= 1;
  }

  #oldestId(): number {
    for (const { id } of this.#table) if (!this.#changed.has(id)) return id;
    return [...this.#changed.values()].find((producer) => producer !== undefined)!.id;
  }
}

/** Unique, because neither part contains a NUL. */
function keyOf({ subject, name }: ProducerOwner): string {
  return `${subject}\0${name}`;
}
