import { ApiError, homesOf } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { appendTimeOf, baseOffsetOf, batchBytesMaxLargest, batches } from '@commitlog/record';
import { batchWithin, RecordWalk } from '@commitlog/record/format';
import type { ServedLog } from '@commitlog/replicated-log';
import { hasErrorCode, sleep, untilAborted } from '@commitlog/runtime';
import type { Call, Caller } from '../calls/call.js';
import type { FoundKey, KeyLookup, ReadOptions, Slice } from '../calls/read-types.js';
import type { LogRouter } from '../routing/log-router.js';
import type { NamedLogs } from '../routing/name-resolver.js';
import { type RepeatComponents, repeatUntilDeadline } from '../routing/repeat.js';
import { reportingBuild } from './key-index/build-progress.js';
import type { KeyIndex } from './key-index/key-index.js';
import type { KeyIndexes } from './key-index/key-indexes.js';
import { scanWhileLocal } from './local-scan.js';
import type { LogReader } from './log-reader.js';
import { ScanTurns } from './scan-turns.js';
import { stableEndOf } from './stable-end.js';

export interface KeyLookupsComponents extends RepeatComponents {
  readonly router: Pick<LogRouter, 'read' | 'expectsLeader'>;
  readonly reader: Pick<LogReader, 'read'>;
  readonly indexes: Pick<KeyIndexes, 'use'>;
}

const budgetBytes = { default: 256 * 1024 ** 2, max: 4 * 1024 ** 3 } as const;
/** Ranges begin small, so that a recent key costs little. They grow to about this size. */
const rangeBytes = 4 * 1024 ** 2;
const firstRangeOffsets = 16;
/** The lookups of a node take turns, range by range. That limits their memory and their load. */
const scansMax = 4;
/** A scan lets other work run after this time. Slices may come from memory. */
const workMsMax = 5;
const readOptions = { acceptsGaps: true, decompresses: true, maxBytes: 256 * 1024 } as const;

/** A lookup with its defaults. */
interface Wanted {
  readonly key: Uint8Array;
  readonly bytesMax: number;
  readonly notBeforeMs: number;
}

/** One attempt in one log. */
interface Search extends Wanted {
  readonly call: Call;
  readonly caller: Caller;
  /** The records before this offset may be in a bucket. */
  readonly localStart: () => number;
  readonly replica: ServedLog | undefined;
  readBytes: number;
  /** The highest that a slice has had. */
  historyEnd: number;
}

interface Scanned {
  /** Only the last record of the key. */
  readonly batch: Buffer | undefined;
  /** A scan takes its first batch whole, so it may begin before the requested offset. */
  readonly firstOffset: number;
  /** Whether it has reached the records from before `notBeforeMs`. */
  readonly isOld: boolean;
}

/** @throws ApiError `INVALID_REQUEST` */
export function budgetOf({ bytesMax = budgetBytes.default }: KeyLookup): number {
  if (bytesMax >= 1 && bytesMax <= budgetBytes.max) return bytesMax;
  const message = `expected a budget from 1 byte to 4 GiB, got ${bytesMax} bytes`;
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'max_bytes' } });
}

/** The logs that a key has belonged to, the present one first. */
export function logsOfKey({ logs, partitioned }: NamedLogs, key: Uint8Array): readonly string[] {
  const homes = partitioned === undefined ? [0] : homesOf(key, partitioned);
  return homes.flatMap((home, generation) => (home === homes[generation - 1] ? [] : logs[home]!)).reverse();
}

/**
 * Finds the newest record of a key, by reading a log backwards from its end. In a compacted log, it
 * skips the records that the index of keys rules out.
 */
export class KeyLookups {
  readonly #with: KeyLookupsComponents;
  readonly #scans = new ScanTurns(scansMax);
  /** A bucket that hangs must not stop the lookups in local records. */
  readonly #remoteScans = new ScanTurns(scansMax);

  constructor(components: KeyLookupsComponents) {
    this.#with = components;
  }

  async find(logs: readonly string[], lookup: KeyLookup, caller: Caller): Promise<FoundKey | undefined> {
    const wanted = { key: lookup.key, bytesMax: budgetOf(lookup), notBeforeMs: lookup.notBeforeMs ?? 0 };
    let newest: FoundKey | undefined;
    const distinct = new Set(logs);
    for (const log of distinct) {
      const attempt = (limited: Caller): Promise<Buffer | undefined> => this.#onReplica(log, wanted, limited);
      const batch = await repeatUntilDeadline(caller, this.#with, attempt);
      if (batch === undefined) continue;
      if (distinct.size === logs.length) return { log, batch };
      // An unordered growth has brought the key back to a partition, whose record may be older.
      if (newest === undefined || appendTimeOf(batch) > appendTimeOf(newest.batch)) newest = { log, batch };
    }
    return newest;
  }

  #onReplica(log: string, wanted: Wanted, caller: Caller): Promise<Buffer | undefined> {
    const { router } = this.#with;
    const search = (localStart: () => number, replica?: ServedLog): Promise<Buffer | undefined> =>
      this.#search({ ...wanted, call: { log }, caller, localStart, replica, readBytes: 0, historyEnd: 0 });
    return router.read(log, caller, {
      here: (replica, found) => search(() => localStartOf(found, replica), replica),
      // A fork has the records of its source while it is empty.
      empty: (found) => search(() => localStartOf(found)),
      there: (peer) => peer.findKey(log, wanted),
    });
  }

  async #search(given: Search): Promise<Buffer | undefined> {
    const { indexes, clock } = this.#with;
    const { call, replica, bytesMax } = given;
    const { logId, endOffset, compaction } = await this.#confirmedEnd(given);
    const index = replica && compaction && indexes.use(call.log, replica, compaction.purgedOffset);
    const indexedEnd = index?.endOffset;
    return await reportingBuild({ log: call.log, index }, { caller: given.caller, clock }, async (caller) => {
      try {
        return await this.#newest({ ...given, caller, call: { ...call, logId } }, endOffset, index);
      } catch (error) {
        const isExhausted = error instanceof ApiError && error.metadata.problem === 'budget';
        // A caller that has lowered the budget wants a quick answer.
        if (!isExhausted || index === undefined || bytesMax < budgetBytes.default) throw error;
        await untilAborted(index.update(), caller.signal);
        if (index.endOffset === indexedEnd) throw error;
        return await this.#search({ ...given, caller });
      }
    });
  }

  async #newest(search: Search, endOffset: number, index: KeyIndex | undefined): Promise<Buffer | undefined> {
    let found = await this.#backwards(search, 0, endOffset, index);
    // Meanwhile, compaction may remove the key's record in favour of one after the end.
    for (let [start, end] = [endOffset, search.historyEnd]; start < end; [start, end] = [end, search.historyEnd]) {
      found = (await this.#backwards(search, start, end)) ?? found;
    }
    return found;
  }

  /** Waits until no open transaction holds back an acknowledged record. That takes no turn. */
  async #confirmedEnd({ call, caller }: Search): Promise<Pick<Slice, 'logId' | 'endOffset' | 'compaction'>> {
    let first: Slice | undefined;
    for await (const slice of this.#with.reader.read(
      call,
      { ...readOptions, from: 'end', linearizable: true },
      caller,
    )) {
      first ??= slice;
      if (stableEndOf(slice) >= first.endOffset) break;
    }
    return first ?? { endOffset: 0 };
  }

  async #backwards(search: Search, start: number, end: number, index?: KeyIndex): Promise<Buffer | undefined> {
    for (let [next, offsets] = [end, firstRangeOffsets]; next > start;) {
      const keyEnd = index !== undefined && next <= index.endOffset ? index.endOfKey(search.key) : undefined;
      if (keyEnd !== undefined) {
        search.historyEnd = Math.max(search.historyEnd, index!.historyEnd);
        // If that record is gone, or has another key with the same hash, the scan goes on from it.
        [next, offsets, index] = [keyEnd, 1, undefined];
        continue;
      }
      const bytesBefore = search.readBytes;
      const { batch, firstOffset, isOld } = await this.#scanInTurn(search, Math.max(start, next - offsets), next);
      if (batch !== undefined || isOld) return batch;
      const wantedBytes = Math.min(rangeBytes, search.bytesMax / 8);
      offsets = Math.ceil((next - firstOffset) * Math.min(4, wantedBytes / (search.readBytes - bytesBefore)));
      next = firstOffset;
    }
    return undefined;
  }

  /** Of a range with both archived and local records, it scans only the local ones. */
  async #scanInTurn(search: Search, offset: number, nextOffset: number): Promise<Scanned> {
    const { call, caller, localStart, replica, readBytes } = search;
    while (nextOffset > localStart()) {
      const first = Math.max(offset, localStart());
      const components = { isLocal: () => first >= localStart(), replica, signal: caller.signal };
      const scanned = await this.#scans.run(call.log, () =>
        scanWhileLocal((signal) => this.#scan(search, first, nextOffset, signal), components),
      );
      if (scanned !== undefined) return scanned;
      // The budget counts each record once.
      search.readBytes = readBytes;
    }
    return await this.#remoteScans.run(call.log, () => this.#scan(search, offset, nextOffset, caller.signal));
  }

  /** @param offset 0 for the first record that the log still has */
  async #scan(search: Search, offset: number, nextOffset: number, signal: AbortSignal): Promise<Scanned> {
    const { reader, clock } = this.#with;
    const from = offset === 0 ? 'start' : { offset };
    // Another replica may still reach the bucket.
    const failover = offset < search.localStart() ? 'node' : 'none';
    const options: ReadOptions = { ...readOptions, from, failover, ...(nextOffset - offset === 1 && { maxBytes: 1 }) };
    let found: Buffer | undefined;
    let firstOffset = offset;
    let isOld = false;
    let restedMs = clock.monotonicMs();
    try {
      for await (const slice of reader.read(search.call, options, { ...search.caller, signal })) {
        search.historyEnd = Math.max(search.historyEnd, slice.compaction?.historyEnd ?? 0);
        for (const batch of batches(slice.bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
          if (baseOffsetOf(batch) >= nextOffset) break;
          if (search.readBytes >= search.bytesMax) throw exhausted(search);
          search.readBytes += batch.length;
          firstOffset = Math.min(firstOffset, baseOffsetOf(batch));
          isOld ||= appendTimeOf(batch) < search.notBeforeMs;
          found = lastRecordOf(search.key, batch, nextOffset) ?? found;
        }
        if (slice.nextOffset >= nextOffset) return { batch: found, firstOffset, isOld };
        if (clock.monotonicMs() - restedMs < workMsMax) continue;
        await sleep(0, clock);
        restedMs = clock.monotonicMs();
      }
    } catch (error) {
      if (!hasErrorCode(error, 'OFFSET_OUT_OF_RANGE')) throw error;
      if (offset > 0) return await this.#scan(search, 0, nextOffset, signal);
    }
    // A trim has overtaken the scan, or a replica that is behind has answered.
    throw new ApiError('UNAVAILABLE', `the read of log "${search.call.log}" has ended early: try again`);
  }
}

/** The source of a fork may have an archive, too. */
function localStartOf({ stream }: CatalogLog, replica?: ServedLog): number {
  return replica?.lastArchived?.nextOffset ?? stream?.fork?.offset ?? 0;
}

/** @returns a batch with only that record */
function lastRecordOf(key: Uint8Array, batch: Buffer, nextOffset: number): Buffer | undefined {
  let offset: number | undefined;
  for (const walk = new RecordWalk(batch); walk.next() && walk.offset < nextOffset;) {
    if (walk.keyLength !== key.length) continue;
    // Keys often share a prefix, so this compares from their ends.
    let at = key.length - 1;
    while (at >= 0 && batch[walk.keyAt + at] === key[at]) at -= 1;
    if (at < 0) offset = walk.offset;
  }
  return offset === undefined ? undefined : batchWithin(batch, offset, offset + 1);
}

function exhausted({ call: { log }, bytesMax }: Search): ApiError {
  const message = `the lookup has used its budget of ${bytesMax} bytes in log "${log}", and the key may be in the rest: raise the budget (\`commitlog get KEY --log ${log} --max-bytes SIZE\`, or maxBytes in the SDK), or use a table`;
  return new ApiError('RESOURCE_EXHAUSTED', message, { metadata: { log, limit: bytesMax, problem: 'budget' } });
}
