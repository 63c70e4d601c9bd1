import { ApiError } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { startOf } from '@commitlog/catalog';
import { batchBytesMaxDefault } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';
import { ReadScope } from '../calls/read-scope.js';
import type { LogBounds, ReadOptions, Slices } from '../calls/read-types.js';
import { toApiError, withApiErrors } from '../routing/errors.js';
import type { NameWatch } from '../routing/name-watch.js';
import { plainSlices } from './plain-slices.js';
import { BlockedReadTimeout, blockingOf, boundsOf } from './stable-end.js';
import type { StallWatch } from './stall-watch.js';

export interface ReplicaReadComponents {
  readonly signal: AbortSignal;
  /** Without it, `stallTimeoutMs` is ignored. */
  readonly stalls: StallWatch | undefined;
  /** That of the caller. Without it, a read waits for open transactions until the signal. */
  readonly deadline?: { readonly deadlineMs: number; readonly clock: Clock };
  /** Present for a log that can lose its name. `log` is from this node's copy of the catalog. */
  readonly named?: { readonly log: CatalogLog; readonly names: NameWatch } | undefined;
}

/**
 * The last step of a read, on the node that stores the log. A linearizable read returns nothing of
 * a log that was deleted before, not even its bounds.
 */
export async function* readReplica(
  replica: ServedLog,
  options: ReadOptions,
  components: ReplicaReadComponents,
): Slices {
  const { from, follow = false, linearizable = false, maxBytes = batchBytesMaxDefault, hasForksOnly = false } = options;
  const { maxBatches, withStubs = false, uncommitted = false } = options;
  const { stalls, named, deadline } = components;
  const mayTimeOut = !follow && deadline !== undefined && Number.isFinite(deadline.deadlineMs);
  const timeout = mayTimeOut ? new BlockedReadTimeout(replica, deadline) : undefined;
  const scope = new ReadScope(
    components.signal,
    named?.names.watch(named.log, hasForksOnly),
    follow ? stalls?.watch(() => replica.readMember, options.stallTimeoutMs) : undefined,
    timeout?.watch,
  );
  const { signal } = scope;
  const logId = named?.log.id;
  let mustConfirm = linearizable && named !== undefined;
  const confirmName = async (): Promise<void> => {
    mustConfirm = false;
    await named?.names.confirm(named.log, replica, hasForksOnly);
  };
  // With the beginning, the client can resume even if the read breaks before the first batch.
  const tells = { tellsBeginning: true, tellsClosing: true, tellsRemovals: true };
  const untrimmedStart = named === undefined ? 0 : startOf(named.log);
  try {
    if (typeof from === 'object' && 'offset' in from && from.lineage !== undefined) {
      if (await replica.hasLost(from.offset, from.lineage, signal)) throw wentBack(from.offset, replica);
    }
    const wanted = { from, follow, linearizable, uncommitted, maxBytes, maxBatches, withStubs, signal, ...tells };
    for await (const slice of replica.read(wanted)) {
      const { lineage } = replica;
      if (mustConfirm) await confirmName();
      const { compaction, confirmedEnd = 0 } = slice;
      if (confirmedEnd > 0) timeout?.start(confirmedEnd, uncommitted);
      for (const { bytes, nextOffset, isClosed } of options.decompresses ? plainSlices(slice, maxBytes) : [slice]) {
        signal.throwIfAborted();
        const blockedBy = blockingOf(replica, uncommitted);
        const readableEnd = blockedBy?.firstOffset ?? replica.endOffset;
        const endOffset = Math.max(nextOffset, readableEnd, linearizable ? confirmedEnd : 0);
        const startOffset = replica.firstOffset;
        const trimmedOffset = startOffset > untrimmedStart ? startOffset : undefined;
        const part = {
          ...{ bytes, nextOffset, endOffset, startOffset, trimmedOffset, lineage, isClosed, logId, compaction },
          ...(replica.hasTransactions && { hasTransactions: true }),
        };
        if (blockingOf(replica) === undefined) yield part;
        else yield { ...part, logEndOffset: replica.endOffset, blockedBy };
      }
    }
    if (scope.interruption !== undefined) signal.throwIfAborted();
  } catch (cause) {
    const error = toApiError(cause);
    if (mustConfirm && error instanceof ApiError && error.code === 'OFFSET_OUT_OF_RANGE') await confirmName();
    throw error;
  } finally {
    scope.close();
  }
}

/** The bounds of a replica, once it has everything that was committed before the call. */
export async function confirmedBounds(replica: ServedLog): Promise<LogBounds> {
  await withApiErrors(replica.confirm());
  return boundsOf(replica);
}

function wentBack(offset: number, { firstOffset: start, endOffset: end }: ServedLog): ApiError {
  const message = `the log went back by a recovery or a restore, so other records may have the offsets before ${offset} now: discard what was read, and read the log again from its start`;
  return new ApiError('OFFSET_OUT_OF_RANGE', message, { metadata: { offset, start, end, problem: 'went-back' } });
}
