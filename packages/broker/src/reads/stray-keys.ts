import { ApiError, partitionOf } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { keyPlacementOf, withKeyFence } from '@commitlog/catalog';
import { isLocalTombstone, isTombstone, recordsFrom } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { bufferOf, hasErrorCode } from '@commitlog/runtime';
import type { Call, Caller } from '../calls/call.js';
import type { CheckedKeys, FoundStrayKeys, StrayKeySearch } from '../calls/read-types.js';
import { withApiErrors } from '../routing/errors.js';
import type { LogRouter } from '../routing/log-router.js';
import { readReplica } from './replica-reads.js';

export interface StrayKeysComponents {
  readonly router: Pick<LogRouter, 'lead'>;
}

const keysMax = 10_000;
/** A call ends after this many bytes, so it needs little time in a partition of any size. */
const partBytes = 2 * 1024 * 1024;
const readOptions = { decompresses: true, maxBytes: 256 * 1024 } as const;

/**
 * Finds stray keys: those that a producer with another partitioner has written to a partition which
 * their hash does not select. Most partitions have none, so a leader reads each record only once.
 */
export class StrayKeys {
  readonly #with: StrayKeysComponents;
  /** No stray key has a record before this offset. A recovered log has a new replica. */
  readonly #cleanEnds = new WeakMap<ServedLog, number>();

  constructor(components: StrayKeysComponents) {
    this.#with = components;
  }

  async find(log: string, search: StrayKeySearch, caller: Caller): Promise<FoundStrayKeys> {
    const { router } = this.#with;
    if (search.keys.length > keysMax) {
      throw new ApiError('INVALID_REQUEST', `expected at most ${keysMax} keys, got ${search.keys.length}: divide them`);
    }
    return await router.lead<FoundStrayKeys>(log, caller, {
      here: (replica, found) => this.#search(replica, strayTestOf(found), search, caller),
      there: (peer) => peer.findStrayKeys(log, search),
      empty: () => ({ found: [], deleted: [], hasStrays: false }),
    });
  }

  /** Searches for any stray key. A partition of a closing log is fenced first, so none follows. */
  async check(call: Call, fromOffset: number, caller: Caller): Promise<CheckedKeys> {
    return await this.#with.router.lead<CheckedKeys>(call.log, caller, {
      logId: call.logId,
      here: async (replica, found) => {
        const isStray = strayTestOf(found);
        if (fromOffset === 0 && keyPlacementOf(found.partition!).state === 'closing')
          await withApiErrors(fence(replica, found));
        return await this.#search(replica, isStray, { keys: [], fromOffset }, caller);
      },
      there: (peer) => peer.checkKeys(call, fromOffset),
      // Its first append reads the log's present record.
      empty: () => ({ hasMisplaced: false }),
    });
  }

  async #search(
    replica: ServedLog,
    isStray: (key: Buffer) => boolean,
    { keys, fromOffset }: StrayKeySearch,
    { signal }: Caller,
  ): Promise<FoundStrayKeys & CheckedKeys> {
    const positions = new Map(keys.map((key, at) => [bufferOf(key).toString('latin1'), at]));
    const hasValue = new Map<number, boolean>();
    let [hasStrays, hasMisplaced] = [false, false];
    const answer = (nextOffset?: number): FoundStrayKeys & CheckedKeys => ({
      found: [...hasValue.keys()].filter((at) => hasValue.get(at)),
      deleted: [...hasValue.keys()].filter((at) => !hasValue.get(at)),
      hasStrays,
      hasMisplaced,
      nextOffset,
    });
    const cleanEnd = (): number => Math.max(this.#cleanEnds.get(replica) ?? 0, replica.firstOffset);
    let offset = Math.max(fromOffset, cleanEnd());
    const beginsClean = offset === cleanEnd();
    let readBytes = 0;
    try {
      // The search waits for no transaction. After the stable end it counts only values, because a
      // tombstone there may be aborted.
      for (const uncommitted of offset < replica.stableEndOffset ? [false, true] : [true]) {
        const options = { ...readOptions, from: { offset }, uncommitted, linearizable: uncommitted };
        for await (const slice of readReplica(replica, options, { signal, stalls: undefined })) {
          for (const record of recordsFrom(slice.bytes, offset)) {
            if (record.key === undefined || !isStray(record.key)) continue;
            hasMisplaced ||= !isLocalTombstone(record);
            if (uncommitted && isTombstone(record)) continue;
            hasStrays ||= !isTombstone(record);
            const position = positions.get(record.key.toString('latin1'));
            if (position !== undefined) hasValue.set(position, !isTombstone(record));
          }
          offset = slice.nextOffset;
          if (beginsClean && !hasMisplaced) this.#cleanEnds.set(replica, Math.max(offset, cleanEnd()));
          readBytes += slice.bytes.length;
          if (readBytes >= partBytes) return answer(offset);
        }
      }
    } catch (error) {
      // A trim has overtaken the search.
      if (hasErrorCode(error, 'OFFSET_OUT_OF_RANGE') && offset < replica.firstOffset) return answer(offset);
      throw error;
    }
    return answer();
  }
}

async function fence(replica: ServedLog, { partition }: CatalogLog): Promise<void> {
  await replica.changeMetadata((metadata) => withKeyFence(metadata, partition!));
  // Batches that were accepted before the fence was applied may follow it, but not this entry.
  await replica.changeMetadata((metadata) => metadata);
}

function strayTestOf({ name, partition, settings }: CatalogLog): (key: Buffer) => boolean {
  if (partition !== undefined && settings.compaction !== undefined) {
    return (key) => partitionOf(key, partition) !== partition.index;
  }
  const message = `expected a partition of a compacted log, got "${name}"`;
  throw new ApiError('FAILED_PRECONDITION', message, { metadata: { log: name } });
}
