import { randomBytes } from 'node:crypto';
import type { Commitlog, Consumer } from '@commitlog/client';
import { value as plainValue } from '../records.js';
import { Arrivals, keyCount } from './arrivals.js';

const noise = randomBytes(plainValue.length);

/** A value starts with the time at which its record was due, and the record's number. */
export function valueFor(number: number, dueMs: number): Buffer {
  const value = Buffer.from(noise);
  value.writeDoubleBE(dueMs);
  value.writeDoubleBE(number, 8);
  return value;
}

export function keyFor(number: number): string {
  return `k${number % keyCount}`;
}

/** Reads without allocating a view for each record. */
export function doubleAt(value: Uint8Array, offset: number): number {
  return noise.readDoubleBE.call(value, offset);
}

interface Listener {
  /** Called for the first delivery of each record. */
  onArrival(value: Uint8Array, nowMs: number): void;
  onFailure(error: Error): void;
}

/** The partitioned log of a benchmark, and the group that reads it on a connection of its own. */
export class ConsumedLog {
  readonly name: string;
  readonly partitions: number;
  readonly arrivals: Arrivals = new Arrivals();
  #reader!: Commitlog;
  #group!: Consumer<Uint8Array>;

  constructor(name: string, partitions: number) {
    this.name = name;
    this.partitions = partitions;
  }

  get isAssigned(): boolean {
    return this.#group.logs.length >= this.partitions;
  }

  /** Starts the group. The log must exist. */
  consume(reader: Commitlog, listener: Listener): void {
    this.#reader = reader;
    this.#group = reader.consumer({ group: this.name, logs: `${this.name}/*`, from: 'start' });
    const running = this.#group.runBatches(({ records }) => {
      const nowMs = performance.now();
      try {
        for (const { value } of records) if (this.arrivals.add(doubleAt(value, 8))) listener.onArrival(value, nowMs);
      } catch (error) {
        listener.onFailure(error as Error);
      }
    });
    running.catch((error: Error) => listener.onFailure(error));
  }

  /** Stops the group, deletes the log, and purges its replicas. */
  async delete(): Promise<void> {
    await this.#group.close();
    const { logs } = this.#reader;
    const erase = (name: string): Promise<unknown> => logs.delete(name).then(() => logs.purge(name));
    await erase(this.name).catch(async (error: { readonly code?: string }) => {
      if (!error.code?.endsWith('NOT_FOUND')) throw error;
      // Earlier releases know only the partitions.
      await Promise.all(Array.from({ length: this.partitions }, (_, at) => erase(`${this.name}/${at}`)));
    });
    await this.#reader.close();
  }
}
