import type { LogPart, LogPosition } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import type { LogState } from './state/log-state.js';

/** What a job wants to do with the old entries of a log. */
export type Reclaiming = 'remove' | 'replace' | 'upload';

/** All that can keep a log's entries in their place. */
export interface ReclaimableLog {
  readonly log: { readonly durable: LogPosition; readonly segments: readonly LogPart[] };
  readonly state: Pick<LogState, 'stableEnd'>;
  /** The first entry that the logs in this log's Raft group need; `Infinity` if they need none. */
  readonly firstCarried?: Index;
  readonly isCompacted?: boolean;
  /** Whether a compaction reads the log. */
  readonly isCompacting?: boolean;
  /** Whether the log is leaving its carrier. */
  readonly isFrozen?: boolean;
}

export type ReclaimableEnd = (purpose: Reclaiming) => LogPosition | undefined;

/**
 * The position up to which retention, cleaning, compaction and the archive may go. Their policies
 * choose within that. It is never after the stable end, because later records may be aborted.
 *
 * @returns `undefined` if no entry may be touched at present
 */
export function reclaimableEnd(purpose: Reclaiming, reclaimable: ReclaimableLog): LogPosition | undefined {
  const { log, state, firstCarried = Number.POSITIVE_INFINITY, isCompacted, isCompacting, isFrozen } = reclaimable;
  if (isFrozen) return undefined;
  // A trim would end the compaction in progress.
  if (purpose === 'remove' && isCompacting) return undefined;
  if (purpose === 'upload' && isCompacted) return undefined;
  if (Number.isFinite(firstCarried)) {
    // The entries of several logs are mixed, so only whole segments that none of them needs can go.
    const last = Math.min(firstCarried - 1, state.stableEnd.index);
    return purpose === 'remove' ? log.segments.findLast(({ base }) => base.index <= last)?.base : undefined;
  }
  // A leader may apply a batch before its own disk has it. Only a compaction waits for that.
  return purpose !== 'replace' && log.durable.index < state.stableEnd.index ? log.durable : state.stableEnd;
}
