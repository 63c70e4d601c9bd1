import { Buffer } from 'node:buffer';
import { untilAborted } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { aborted } from '../failures.js';

export interface KeyedWrite {
  readonly log: string;
  readonly key: Uint8Array | string;
  readonly signal: AbortSignal | undefined;
  readonly isDeletion: boolean;
}

const waitingMax = 1_000_000;

/**
 * Makes the writes of a key wait for its deletion in all partitions. Otherwise a tombstone in
 * another partition could follow the key's next value.
 */
export class KeyOrder {
  /** By log and key: resolves when the next write may begin. */
  readonly #turns = new Map<string, Promise<unknown>>();
  #waiting = 0;

  mustWait(log: string, key: Uint8Array | string): boolean {
    return this.#turns.size > 0 && this.#turns.has(idOf(log, key));
  }

  /** Calls `write` at once, unless the key must wait. */
  async run<T>({ log, key, signal, isDeletion }: KeyedWrite, write: () => Promise<T>): Promise<T> {
    const id = idOf(log, key);
    const earlier = this.#turns.get(id);
    if (earlier !== undefined && this.#waiting >= waitingMax) {
      const message = `${waitingMax} writes wait for the deletions of their keys: await some of them first`;
      throw new CommitlogError('OVERLOADED', message, { outcome: 'not-applied' });
    }
    let release!: () => void;
    const turn: Promise<void> = new Promise<unknown>((resolve) => {
      // An aborted write ends before the earlier one.
      release = () => resolve(earlier);
    }).then(() => {
      if (this.#turns.get(id) === turn) this.#turns.delete(id);
    });
    this.#turns.set(id, turn);
    try {
      if (earlier !== undefined) await this.#wait(earlier, signal);
      const written = write();
      // The sender keeps appends in order, so they can share a batch.
      if (!isDeletion) release();
      return await written;
    } finally {
      release();
    }
  }

  async #wait(turn: Promise<unknown>, signal: AbortSignal | undefined): Promise<void> {
    this.#waiting += 1;
    try {
      await untilAborted(turn, signal);
    } catch (error) {
      throw signal?.aborted ? aborted(signal, { outcome: 'not-applied' }) : error;
    } finally {
      this.#waiting -= 1;
    }
  }
}

function idOf(log: string, key: Uint8Array | string): string {
  return `${log}\n${Buffer.from(key).toString('latin1')}`;
}
