import { Buffer } from 'node:buffer';
import { ApiError, partitionOf } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { partitionedNameOf } from '@commitlog/catalog';
import { ofThisNode } from '@commitlog/cluster';
import { appendTimeOf, batchBytesMaxLargest, batches, isTombstone, records } from '@commitlog/record';
import type { ExpiredTombstones } from '@commitlog/replicated-log';
import { sleep } from '@commitlog/runtime';
import type { Call, Caller } from '../calls/call.js';
import { type RepeatComponents, repeatUntilDeadline } from '../routing/repeat.js';
import type { Logs } from '../routing/routes.js';
import type { LogReader } from './log-reader.js';
import type { StrayKeys } from './stray-keys.js';

export interface HiddenValuesComponents extends RepeatComponents {
  readonly logs: Pick<Logs, 'catalog'>;
  readonly reader: Pick<LogReader, 'read'>;
  readonly strayKeys: Pick<StrayKeys, 'check'>;
  readonly signal: AbortSignal;
}

/** The other compactions of the node wait meanwhile, so a partition has little time to answer. */
const callMsMax = 10_000;
const partBytes = 2 * 1024 * 1024;
/** An open transaction may still commit an older value. */
const readOptions = {
  acceptsGaps: true,
  decompresses: true,
  linearizable: true,
  uncommitted: true,
  maxBytes: 256 * 1024,
} as const;

/**
 * One search for the values that the tombstones of a partition hide in the other partitions. See
 * docs/internals/key-placement.md.
 */
export class HiddenValues {
  readonly #log: CatalogLog;
  readonly #tombstones: ExpiredTombstones;
  readonly #with: HiddenValuesComponents;
  /** No later value is hidden. */
  readonly #newestMs: number;
  readonly #hiding = new Set<number>();

  constructor(log: CatalogLog, tombstones: ExpiredTombstones, components: HiddenValuesComponents) {
    this.#log = log;
    this.#tombstones = tombstones;
    this.#with = components;
    this.#newestMs = tombstones.values().reduce((newest, { timeMs }) => Math.max(newest, timeMs), 0);
  }

  /**
   * @returns the offsets of the tombstones that hide a value
   * @throws ApiError if a partition does not answer, or is deleted, because it may come back
   */
  async search(): Promise<readonly number[]> {
    const { logs, signal } = this.#with;
    const partition = this.#log.partition!;
    const name = partitionedNameOf(this.#log)!;
    const found = await logs.catalog.partitioned.resolve(name, { signal });
    const all = found?.logs.filter((log) => log !== undefined) ?? [];
    if (found?.partitioned.id !== partition.of || all.length < found.logs.length)
      throw new ApiError('LOG_NOT_FOUND', `a partition of "${name}" is deleted: undelete it, or create it again`);
    const homes = new Set(this.#tombstones.keys().map((key) => partitionOf(Buffer.from(key, 'latin1'), partition)));
    for (const [index, { name: log, id: logId }] of all.entries()) {
      if (index === partition.index || this.#hiding.size === this.#tombstones.size) continue;
      if (!homes.has(index) && !(await this.#holdsMisplaced({ log, logId }))) continue;
      for (let next: number | undefined = 0; next !== undefined;) {
        const offset: number = next;
        next = await this.#inTime((caller) => this.#readPart({ log, logId }, offset, caller));
      }
    }
    return [...this.#hiding];
  }

  /** A leader remembers that it has none, so a log with one partitioner is not read again. */
  async #holdsMisplaced(call: Call): Promise<boolean> {
    for (let next: number | undefined = 0; next !== undefined;) {
      const offset: number = next;
      const part = await this.#inTime((caller) => this.#with.strayKeys.check(call, offset, caller));
      if (part.hasMisplaced) return true;
      next = part.nextOffset;
    }
    return false;
  }

  /** @returns where the next part begins; `undefined` after the last one */
  async #readPart(call: Call, offset: number, caller: Caller): Promise<number | undefined> {
    const { reader, clock } = this.#with;
    let readBytes = 0;
    for await (const slice of reader.read(
      call,
      { ...readOptions, from: offset === 0 ? 'start' : { offset } },
      caller,
    )) {
      for (const batch of batches(slice.bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
        if (appendTimeOf(batch) >= this.#newestMs) return undefined;
        this.#noteValues(batch);
      }
      readBytes += slice.bytes.length;
      if (readBytes >= partBytes) return slice.nextOffset;
      // Slices may come from memory, and appends must not wait for the search.
      await sleep(0, clock);
    }
    // An aborted read may end without an error.
    caller.signal.throwIfAborted();
    return undefined;
  }

  #noteValues(batch: Buffer): void {
    for (const record of records(batch)) {
      const tombstone = record.key && this.#tombstones.get(record.key.toString('latin1'));
      if (tombstone && appendTimeOf(batch) < tombstone.timeMs && !isTombstone(record))
        this.#hiding.add(tombstone.offset);
    }
  }

  #inTime<T>(attempt: (caller: Caller) => Promise<T>): Promise<T> {
    const { signal, clock } = this.#with;
    return repeatUntilDeadline({ ...ofThisNode, signal, deadlineMs: clock.wallMs() + callMsMax }, this.#with, attempt);
  }
}
