/*
 * The current values of a compacted log. Logs have no list of keys, so each request reads back
 * from the ends: the first record that it meets of a key is the current one. No request continues
 * an earlier one, because compaction may have removed a tombstone between the two.
 */

import { Buffer } from 'node:buffer';
import { ApiError } from '@commitlog/api';
import type { Session } from '@commitlog/broker';
import type { ShownRecord, ValuesAnswer } from '@commitlog/console';
import { isLocalTombstone, isTombstone, type RecordView, recordsFrom } from '@commitlog/record';
import { hasErrorCode, sleep, textFilter } from '@commitlog/runtime';
import { LogScan } from './log-scan.js';
import { eachPartition, type NamedLog, namedLog } from './named-log.js';
import { invalid, wholeNumber } from './parameters.js';
import { shownRecord } from './record-forms.js';
import type { ConsoleRequest } from './request.js';
import { budget } from './search.js';

const rowsMax = 1000;
/** Memory for the keys that a request has met, most of which may be deleted ones. */
const keyMemory = { bytesMax: 16 * 1024 * 1024, overheadBytes: 64 };

interface Partition {
  readonly index: number;
  readonly scan: LogScan;
  readonly metKeys: Set<string>;
  /** No record that is left to read was appended after this time. */
  reachedMs: number;
}

/**
 * The values of up to `limit` keys that contain the parameter `key`, most recently updated first.
 *
 * @throws ApiError
 */
export async function valuesOf(request: ConsoleRequest): Promise<ValuesAnswer> {
  const log = await namedLog(request, 'consume');
  const found = await request.session.names.find(log.name, 'confirmed');
  if (found !== undefined && found.settings.compaction === undefined)
    throw invalid('log', `expected a compacted log, but "${log.name}" is not compacted: open the Records tab`);
  const attempt = (): Promise<ValuesAnswer> => new ValueScan(log, request).run();
  return await request.searches.run(() =>
    attempt().catch((error: unknown) => (hasErrorCode(error, 'UNAVAILABLE') ? attempt() : Promise.reject(error))),
  );
}

class ValueScan {
  readonly #log: NamedLog;
  readonly #request: ConsoleRequest;
  readonly #limit: number;
  readonly #isWanted: (key: Buffer) => boolean;
  /** By key, the newest first. One beyond the limit shows that there are more. */
  #rows = new Map<string, ShownRecord>();
  /** The time of each key's newest tombstone, which also replaces values in other partitions. */
  readonly #deletedMs = new Map<string, number>();
  /** The time of the newest row that was left out for the limit. Tombstones may free its place. */
  #omittedMs = Number.NEGATIVE_INFINITY;
  #readBytes = 0;
  #keyBytes = 0;

  constructor(log: NamedLog, request: ConsoleRequest) {
    this.#log = log;
    this.#request = request;
    this.#isWanted = textFilter(request.parameters.key ?? '');
    this.#limit = wholeNumber(request.parameters, 'limit');
    if (this.#limit < 1 || this.#limit > rowsMax)
      throw invalid('limit', `expected 1 to ${rowsMax}, got ${this.#limit}`);
  }

  async run(): Promise<ValuesAnswer> {
    const { session, context, clock } = this.#request;
    const options = { from: undefined, before: undefined, firstWidth: Math.ceil(rowsMax / this.#log.logs.length) };
    const partitions = await eachPartition(this.#log, this.#request, async (call, index) => {
      const scan = await LogScan.open(call, options, snapshotOf(session));
      const partition = { index, scan, metKeys: new Set<string>(), reachedMs: Number.MAX_SAFE_INTEGER };
      if (scan.remaining > 0) await this.#step(partition);
      return partition;
    });
    const endMs = clock.monotonicMs() + budget.ms;
    for (;;) {
      const [next] = partitions.filter(({ scan }) => scan.remaining > 0).sort((a, b) => b.reachedMs - a.reachedMs);
      // Another partitioner may have written a newer value of an older row to that partition.
      const certain = [...this.#rows].filter(([, { timeMs }]) => next === undefined || timeMs >= next.reachedMs);
      const hasMore = certain.length > this.#limit || this.#omittedMs > (next?.reachedMs ?? 0);
      const isSpent =
        this.#readBytes >= budget.readBytes || this.#keyBytes >= keyMemory.bytesMax || clock.monotonicMs() >= endMs;
      if (next === undefined || hasMore || isSpent) {
        const unread = partitions.reduce((sum, { scan }) => sum + scan.remaining, 0);
        return await this.#answer(new Map(certain.slice(0, this.#limit)), { hasMore, unread });
      }
      // Reads from memory never wait, and would hold up appends.
      await sleep(0, clock);
      context.signal.throwIfAborted();
      await this.#step(next);
    }
  }

  async #step(partition: Partition): Promise<void> {
    const bytes = await partition.scan.step((record) => {
      this.#visit(record, partition);
      return this.#keyBytes < keyMemory.bytesMax;
    });
    this.#readBytes += bytes;
    const sorted = [...this.#rows].sort(
      ([, a], [, b]) => b.timeMs - a.timeMs || (a.partition ?? 0) - (b.partition ?? 0),
    );
    this.#omittedMs = Math.max(this.#omittedMs, sorted[this.#limit + 1]?.[1].timeMs ?? this.#omittedMs);
    this.#rows = new Map(sorted.slice(0, this.#limit + 1).filter(([, { timeMs }]) => timeMs >= this.#omittedMs));
  }

  #visit(record: RecordView, partition: Partition): void {
    partition.reachedMs = record.appendTime;
    if (record.key === undefined || !this.#isWanted(record.key)) return;
    const key = record.key.toString('latin1');
    if (partition.metKeys.has(key)) return;
    partition.metKeys.add(key);
    this.#keyBytes += key.length + keyMemory.overheadBytes;
    // As in a table of the SDK, the record that was appended last counts.
    const { appendTime } = record;
    const rowMs = this.#rows.get(key)?.timeMs ?? 0;
    if (isLocalTombstone(record) || appendTime < Math.max(rowMs, this.#deletedMs.get(key) ?? 0)) return;
    if (!isTombstone(record)) this.#rows.set(key, this.#rowOf(record, partition.index));
    else if (appendTime > rowMs) {
      this.#rows.delete(key);
      this.#deletedMs.set(key, appendTime);
    }
  }

  /** The key that equals the search comes first. It is looked up if the scan may have missed it. */
  async #answer(rows: Map<string, ShownRecord>, rest: Omit<ValuesAnswer, 'records'>): Promise<ValuesAnswer> {
    const key = Buffer.from(this.#request.parameters.key ?? '');
    let exact = rows.get(key.toString('latin1'));
    const others = [...rows.values()].filter((row) => row !== exact);
    try {
      if (key.length > 0 && (rest.hasMore || rest.unread > 0)) exact ??= await this.#lookUp(key);
    } catch (error) {
      if (!hasErrorCode(error, 'RESOURCE_EXHAUSTED')) throw error;
      return { ...rest, records: others, isKeyUnknown: true };
    }
    return { ...rest, records: exact === undefined ? others : [exact, ...others] };
  }

  async #lookUp(key: Buffer): Promise<ShownRecord | undefined> {
    const found = await this.#request.session.findKey(this.#log.name, key);
    if (found === undefined) return undefined;
    const [record] = recordsFrom(found.batch, 0);
    return isTombstone(record!) ? undefined : this.#rowOf(record!, this.#log.logs.indexOf(found.log));
  }

  #rowOf(record: RecordView, partition: number): ShownRecord {
    const bytesMax = Math.floor(budget.foundBytes / this.#limit);
    return { ...(this.#log.partitioned && { partition }), ...shownRecord(record, bytesMax) };
  }
}

/**
 * Reads of one log that see one state. The leader confirms the first. The others fail after a
 * switch of compaction: one generation could have a value whose tombstone the other has removed.
 */
function snapshotOf(session: Session): Pick<Session, 'read'> {
  let first: number | undefined;
  return {
    async *read(call, options) {
      for await (const slice of session.read(call, { ...options, linearizable: first === undefined })) {
        const generation = slice.compaction?.generation ?? 0;
        first ??= generation;
        if (generation !== first)
          throw new ApiError('UNAVAILABLE', `compaction has changed "${call.log}" during the read: try again`);
        yield slice;
      }
    },
  };
}
