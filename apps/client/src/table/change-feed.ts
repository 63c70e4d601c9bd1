import { Queue } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { aborted } from '../failures.js';
import type { TableChange } from '../public/table.js';
import { Changes } from '../waiting/changes.js';
import { bytesOfRow, type Row } from './rows.js';

export interface RowChange {
  readonly key: string;
  readonly row: Row | undefined;
  readonly previous: Row | undefined;
}

export interface ChangeFeedSettings {
  /** Maximum size of the changes that wait for the loop. */
  readonly bytesMax: number;
  readonly signal: AbortSignal | undefined;
}

export interface ChangeFeedComponents<T> {
  readonly decode: (key: string, row: Row | undefined) => T | undefined;
  /** The feed takes no more changes. */
  readonly onEnded: () => void;
}

/** The changes of a table for one loop. */
export class ChangeFeed<T> implements AsyncIterableIterator<TableChange<T>> {
  readonly #settings: ChangeFeedSettings;
  readonly #with: ChangeFeedComponents<T>;
  readonly #queue = new Queue<RowChange>();
  readonly #arrivals = new Changes();
  #bytes = 0;
  #end: { readonly error: CommitlogError | undefined } | undefined;

  constructor(settings: ChangeFeedSettings, components: ChangeFeedComponents<T>) {
    this.#settings = settings;
    this.#with = components;
    settings.signal?.addEventListener('abort', this.#abort, { once: true });
  }

  push(change: RowChange): void {
    this.#queue.push(change);
    this.#bytes += bytesOfChange(change);
    this.#arrivals.notify();
    const { bytesMax } = this.#settings;
    if (this.#bytes <= bytesMax) return;
    const message = `more than ${bytesMax} bytes of changes wait for this loop: call changes() again and read the whole table, or use a consumer group`;
    this.#drop(new CommitlogError('OVERLOADED', message));
  }

  /** The loop gets the waiting changes, and then ends. */
  end(error: CommitlogError | undefined): void {
    this.#end ??= { error };
    this.#settings.signal?.removeEventListener('abort', this.#abort);
    this.#with.onEnded();
    this.#arrivals.notify();
  }

  async next(): Promise<IteratorResult<TableChange<T>, undefined>> {
    if (this.#settings.signal?.aborted) this.#abort();
    while (this.#queue.length === 0 && this.#end === undefined) await this.#arrivals.next();
    const change = this.#queue.shift();
    if (change === undefined) {
      if (this.#end!.error !== undefined) throw this.#end!.error;
      return { done: true, value: undefined };
    }
    this.#bytes -= bytesOfChange(change);
    const { key, row, previous } = change;
    const { decode } = this.#with;
    try {
      return { done: false, value: { key, value: decode(key, row), previous: decode(key, previous) } };
    } catch (error) {
      // A loop does not call `return` after an error.
      this.#drop(error as CommitlogError);
      throw error;
    }
  }

  async return(): Promise<IteratorResult<TableChange<T>, undefined>> {
    this.#drop(undefined);
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  readonly #abort = (): void => this.#drop(aborted(this.#settings.signal));

  #drop(error: CommitlogError | undefined): void {
    this.#queue.clear();
    this.end(error);
  }
}

function bytesOfChange({ key, row, previous }: RowChange): number {
  return bytesOfRow(key, row) + bytesOfRow(key, previous);
}
