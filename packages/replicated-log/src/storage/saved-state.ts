import type { Buffer } from 'node:buffer';
import { type Log, LogError, type LogPosition, origin } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { isKept } from '../entries/entries.js';
import { type DerivedState, decodeState, stateFrom, unfinishedIndex } from '../state/derived-state.js';
import { isBoundToStart } from '../state/history.js';
import { surelyContains } from './term-runs.js';

/**
 * Returns the state from which a replica continues: the latest of its snapshot's state and the
 * checkpoints of its log.
 */
export async function newestState(log: Log, snapshot: Buffer | undefined): Promise<DerivedState> {
  const base = snapshot === undefined ? stateFrom(origin) : decodeState(snapshot);
  // The snapshot may come from another member. A log that contains its last batch also contains the
  // same batches before that one.
  const applied = (await surelyContains(log, base.applied)) ? base.applied : base.start;
  const saved = await newestCheckpoint(log);
  if (saved === undefined || saved.applied.index <= applied.index) return { ...base, applied };
  // A start must not be joined with the history or the archive of an earlier state.
  if (isBoundToStart(base) && base.derived.index > saved.derived.index) return { ...base, applied: saved.applied };
  // The checkpoint may be older than the log's present start, which never moves back.
  return { ...saved, start: furthest([saved.start, base.start, log.start]) };
}

/**
 * The state of a log at its logical start, if the snapshot with that state is lost. It comes from a
 * checkpoint or an older snapshot whose state belongs to a later point.
 *
 * @param isBound whether the log may have a history or an archive. These belong to one start, so
 *   the state must have this one
 * @returns `undefined` if there is none
 */
export async function stateAtStart(
  log: Log,
  olderSnapshot: Buffer | undefined,
  isBound = false,
): Promise<DerivedState | undefined> {
  const { start } = log;
  const saved = stateReaching(start.index, await newestCheckpoint(log), olderSnapshot);
  if ((isBound || saved?.archive !== undefined) && saved?.start.index !== start.index) return undefined;
  return saved && { ...saved, start, applied: start };
}

/**
 * Whether {@link stateAtStart} will find a state after a trim through `start`. The trim removes
 * earlier checkpoints, and a truncation may remove those after `committed`.
 */
export async function isStateSaved(
  log: Log,
  olderSnapshot: Buffer | undefined,
  { start, committed }: { readonly start: Index; readonly committed: Index },
): Promise<boolean> {
  const lasting = log.checkpoints.filter(({ index }) => index >= start && index <= committed);
  return stateReaching(start, await newestCheckpoint(log, lasting), olderSnapshot) !== undefined;
}

/**
 * Whether a run of compaction has written to a log, for a member that has lost its state. Its
 * settings may be from before the log became compacted. Each copy begins a segment.
 */
export async function hasKeptEntries(log: Log): Promise<boolean> {
  for (const { base, end } of log.segments) {
    const index = Math.max(base.index, log.start.index) + 1;
    if (index > end.index) continue;
    const first = await log.read({ from: { index }, maxBytes: 1 }).catch((error: unknown) => {
      if (!(error instanceof LogError && error.damage !== undefined)) throw error;
    });
    if (first?.bytes.length && isKept(first.bytes)) return true;
  }
  return false;
}

function stateReaching(index: Index, checkpoint?: DerivedState, snapshot?: Buffer): DerivedState | undefined {
  return [checkpoint, snapshot && decodeState(snapshot)].find(
    (state) => state !== undefined && state.derived.index >= index && state.derived.index !== unfinishedIndex,
  );
}

/** The newest readable checkpoint. */
async function newestCheckpoint(log: Log, keys = log.checkpoints): Promise<DerivedState | undefined> {
  for (const key of keys.toReversed()) {
    const bytes = await log.readCheckpoint(key);
    if (bytes === undefined) continue;
    const state = decodeState(bytes);
    if (state.applied.index <= log.durable.index) return state;
  }
  return undefined;
}

function furthest(points: readonly LogPosition[]): LogPosition {
  return points.reduce((one, other) => (other.index > one.index ? other : one));
}
