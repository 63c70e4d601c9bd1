import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import type { RecordInput } from '@commitlog/record';
import { Backoff, type Clock, type Random, sleep } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { aborted, closed, invalidCall } from '../failures.js';
import type { Codec } from '../public/codec.js';
import { requireOptions } from '../public/known-options.js';
import { localCopyOf, recordOf, tombstoneOf } from '../public/record.js';
import type { Table, TableChange } from '../public/table.js';
import { describeThrown } from '../thrown.js';
import { Changes } from '../waiting/changes.js';
import { ChangeFeed, type RowChange } from './change-feed.js';
import { bytesOfKey, bytesOfRow, keyOf, type Row } from './rows.js';
import type { TableLogs, Written } from './table-logs.js';
import { TableSource } from './table-source.js';

export interface LogTableSettings<T> {
  readonly name: string;
  readonly codec: Codec<T>;
  readonly maxBytes: number;
  /** Room for rows that later records may replace or delete. Default: 32 MiB. */
  readonly spareBytes?: number;
  readonly deadlineMs: number;
}

export interface LogTableComponents {
  readonly logs: TableLogs;
  readonly clock: Clock;
  readonly random: Random;
  /** Makes the promise that the program gets for a write. Default: that of the write itself. */
  readonly handOut?: (write: Promise<void>) => Promise<void>;
}

/** Room for waiting changes besides those of loading again, which can replace every row. */
const spareChangeBytes = 16 * 1024 * 1024;

const spareBytesDefault = 32 * 1024 * 1024;

/** Shows the rows of a log, writes to it, and moves to a new log that has taken its name. */
export class LogTable<T> implements Table<T> {
  readonly name: string;
  readonly #settings: LogTableSettings<T>;
  readonly #with: LogTableComponents;
  readonly #feeds = new Set<ChangeFeed<T>>();
  readonly #progress = new Changes();
  readonly #stop = new AbortController();
  readonly #backoff: Backoff;
  /** The logs that were opened last. They get the writes. */
  #newest: TableSource | undefined;
  /** The last source that has loaded. */
  #shown: TableSource | undefined;
  /** Why the log of `#shown` is not followed any more. */
  #lost: CommitlogError | undefined;
  #end: CommitlogError | undefined;
  #closing: Promise<void> | undefined;

  constructor(settings: LogTableSettings<T>, components: LogTableComponents) {
    this.name = settings.name;
    this.#settings = settings;
    this.#with = components;
    this.#backoff = new Backoff(components.random);
  }

  /** Resolves when the table has caught up. @throws CommitlogError the first failure */
  async load(signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted) throw aborted(signal);
    const abort = (): void => this.#finish(aborted(signal));
    signal?.addEventListener('abort', abort, { once: true });
    this.#with.logs.onDisconnected(() => this.#finish(closed('the client')));
    void this.#open();
    while (this.#shown === undefined && this.#end === undefined) await this.#progress.next();
    signal?.removeEventListener('abort', abort);
    if (this.#end !== undefined) throw this.#end;
  }

  get size(): number {
    return this.#rows.size;
  }

  get problem(): CommitlogError | undefined {
    return this.#end ?? this.#lost ?? this.#shown?.problem;
  }

  get(key: Uint8Array | string | undefined): T | undefined {
    const rows = this.#rows;
    if (key === undefined) return undefined;
    const text = textOf(key);
    return this.#decode(text, rows.get(text));
  }

  has(key: Uint8Array | string | undefined): boolean {
    const rows = this.#rows;
    return key !== undefined && rows.has(textOf(key));
  }

  keys(): IterableIterator<string> {
    return this.#rows.keys();
  }

  *values(): IterableIterator<T> {
    for (const [, value] of this) yield value;
  }

  *entries(): IterableIterator<[string, T]> {
    for (const [key, row] of this.#rows) yield [key, this.#decode(key, row) as T];
  }

  [Symbol.iterator](): IterableIterator<[string, T]> {
    return this.entries();
  }

  set(key: Uint8Array | string, value: T, options?: unknown): Promise<void> {
    const { codec, maxBytes } = this.#settings;
    return this.#write(key, (bytes, nowMs) => {
      requireOptions('table.set', options);
      const record = recordOf(codec, value, { key: bytes }, nowMs);
      if (!(record.value instanceof Uint8Array)) {
        throw invalidCall(`value: expected bytes, or a codec such as json(), got ${inspect(value, { depth: 0 })}`);
      }
      const text = textOf(key);
      // The record would end this table, and all others with the same limit.
      const addedBytes = bytesOfRow(text, record) - bytesOfRow(text, this.#rows.get(text));
      if (this.#shown!.bytes + addedBytes > maxBytes) throw this.#tooLarge({ outcome: 'not-applied' });
      return record;
    });
  }

  delete(key: Uint8Array | string, options?: unknown): Promise<void> {
    return this.#write(key, (bytes, nowMs) => {
      requireOptions('table.delete', options);
      return tombstoneOf({ key: bytes }, nowMs);
    });
  }

  changes(options: { readonly signal?: AbortSignal | undefined } = {}): AsyncIterableIterator<TableChange<T>> {
    requireOptions('table.changes', options);
    if (this.#end !== undefined) throw this.#end;
    const feed: ChangeFeed<T> = new ChangeFeed(
      { bytesMax: 2 * this.#settings.maxBytes + spareChangeBytes, signal: options.signal },
      { decode: (key, row) => this.#decode(key, row), onEnded: () => this.#feeds.delete(feed) },
    );
    this.#feeds.add(feed);
    return feed;
  }

  async close(): Promise<void> {
    this.#finish(closed('the table'));
    await this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #rows(): ReadonlyMap<string, Row> {
    if (this.#end !== undefined) throw this.#end;
    return this.#shown!.shown!.byKey;
  }

  #decode(key: string, row: Row | undefined): T | undefined {
    try {
      return row && this.#settings.codec.decode(Buffer.from(row.value, 'latin1'));
    } catch (cause) {
      const message = `cannot decode the value of the key ${shownKey(key)} in "${this.name}": ${describeThrown(cause)}. Set or delete the key, or use another codec`;
      throw new CommitlogError('DAMAGED', message, { offset: row!.offset, cause });
    }
  }

  /** Never rejects. */
  async #open(): Promise<void> {
    const { logs, clock, random } = this.#with;
    try {
      const opened = await logs.open();
      if (this.#end !== undefined) return;
      const { maxBytes, spareBytes = spareBytesDefault } = this.#settings;
      const limits = { maxBytes, spareBytes };
      const source: TableSource = new TableSource(limits, opened, {
        ...{ clock, random },
        onChange: (change) => this.#report(change),
        onProgress: () => this.#progressed(source),
        onOutdated: () => void this.#loadAgain(),
        onError: (error) => {
          // After other errors, a partition that is shown tries again by itself.
          if (source !== this.#shown || error.code === 'LOG_NOT_FOUND') void this.#openAgain(error);
        },
      });
      this.#newest = source;
      source.start();
    } catch (error) {
      void this.#openAgain(error as CommitlogError);
    }
  }

  async #openAgain(error: CommitlogError): Promise<void> {
    if (this.#shown === undefined) return this.#finish(error);
    this.#lost = error;
    await this.#loadAgain();
  }

  async #loadAgain(): Promise<void> {
    this.#newest!.stop();
    await sleep(this.#backoff.nextMs(), this.#with.clock, this.#stop.signal);
    if (this.#end === undefined) await this.#open();
  }

  #progressed(source: TableSource): void {
    if (source.isTooLarge) this.#finish(this.#tooLarge());
    if (this.#end === undefined && source !== this.#shown && source.shown !== undefined) this.#show(source);
    this.#progress.notify();
  }

  #show(source: TableSource): void {
    const before = this.#shown && this.#rows;
    this.#shown = source;
    this.#lost = undefined;
    this.#backoff.reset();
    if (before === undefined) return;
    const rows = this.#rows;
    for (const [key, previous] of before) if (!rows.has(key)) this.#report({ key, row: undefined, previous });
    for (const [key, row] of rows) this.#report({ key, row, previous: before.get(key) });
  }

  #report(change: RowChange): void {
    if (change.row?.value !== change.previous?.value) for (const feed of this.#feeds) feed.push(change);
  }

  #write(given: Uint8Array | string, encode: (key: Buffer, nowMs: number) => RecordInput): Promise<void> {
    const written = (async (): Promise<void> => {
      if (this.#end !== undefined)
        throw new CommitlogError(this.#end.code, this.#end.message, { outcome: 'not-applied' });
      const key = textOf(given);
      const bytes = bytesOfKey(key);
      if (bytes === undefined)
        throw invalidCall(`key: ${shownKey(key)} has an unpaired surrogate, which UTF-8 cannot represent`);
      const { clock } = this.#with;
      const source = this.#newest!;
      const { partition: home, ...place } = await source.logs.append(encode(bytes, clock.wallMs()));
      await this.#untilRead(key, home, place);
      // After a growth, a later write of the key may be in its next partition.
      const homes = source.generations.homesOf(bytes);
      const kept = [home, ...homes.slice(homes.indexOf(home))];
      // A producer with another partitioner has written the key elsewhere. That record hides this
      // one if its leader's clock is ahead, and a deletion must erase it.
      const others = source.partitionsOf(key, home).filter((partition) => !kept.includes(partition));
      if (source !== this.#newest) return;
      const tombstone = localCopyOf(tombstoneOf({ key: bytes }, clock.wallMs()));
      const deleteIn = async (partition: number): Promise<void> =>
        this.#untilRead(key, partition, await source.logs.logs[partition]!.append(tombstone));
      await Promise.all(others.map(deleteIn));
    })();
    return this.#with.handOut?.(written) ?? written;
  }

  /** Waits until the table shows the effect of a record, or is closed. */
  async #untilRead(key: string, partition: number, { offset, logId }: Written): Promise<void> {
    const isRead = (): boolean => {
      if (this.#shown!.held.has(key)) return false;
      const shown = this.#shown!.partitions[partition];
      // The append goes to a new log with the name even before the table knows of it.
      return shown !== undefined && shown.logId === (logId ?? shown.logId) && shown.nextOffset > offset;
    };
    const { deadlineMs } = this.#settings;
    let isLate = false;
    const timer = this.#with.clock.after(deadlineMs, () => {
      isLate = true;
      this.#progress.notify();
    });
    while (this.#end === undefined && !isLate && !isRead()) await this.#progress.next();
    timer.cancel();
    if (this.#end?.code === 'TOO_LARGE') throw this.#end;
    if (this.#end !== undefined || isRead()) return;
    const { problem } = this;
    const message = `the log "${this.name}" has the record, but the table has not read it within ${deadlineMs} ms${problem ? `: ${problem.message}` : ''}`;
    throw new CommitlogError('DEADLINE_EXCEEDED', message, { offset, cause: problem });
  }

  #tooLarge(values: { readonly outcome?: 'not-applied' } = {}): CommitlogError {
    const message = `the table "${this.name}" needs more than its ${this.#settings.maxBytes} bytes of memory: raise maxBytes, or read the log with a consumer group`;
    return new CommitlogError('TOO_LARGE', message, values);
  }

  #finish(reason: CommitlogError): void {
    if (this.#end !== undefined) return;
    this.#end = reason;
    this.#stop.abort();
    this.#newest?.stop();
    this.#newest = undefined;
    this.#shown = undefined;
    for (const feed of this.#feeds) feed.end(reason.code === 'CLOSED' ? undefined : reason);
    this.#closing = this.#with.logs.close();
    this.#progress.notify();
  }
}

/** A key as the rows have it. Refuses other types, because a number would never be found. */
function textOf(key: unknown): string {
  if (typeof key === 'string') return key;
  if (key instanceof Uint8Array) return keyOf(Buffer.from(key.buffer, key.byteOffset, key.byteLength));
  throw invalidCall(`key: expected text or bytes, got ${inspect(key, { depth: 0 })}`);
}

function shownKey(key: string): string {
  return inspect(key, { maxStringLength: 100, breakLength: Number.POSITIVE_INFINITY });
}
