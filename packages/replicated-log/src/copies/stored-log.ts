import { type Log, LogError, type LogPosition, openLog } from '@commitlog/log';
import { batchBytesMaxLargest, batchTypes, typeOf } from '@commitlog/record';
import type { Archive } from '../archive/archive-types.js';
import { CarriedLogs } from '../carried/carried-logs.js';
import { decodeCarried } from '../entries/carried-batch.js';
import { salvagedEntries } from '../entries/damaged-entries.js';
import { readPage } from '../read/blanking.js';
import { type DerivedState, decodeState, encodeState, stateFrom } from '../state/derived-state.js';
import { awaitedHistory, fieldsOf, servedParts } from '../state/history.js';
import { LogState } from '../state/log-state.js';
import type { LogStorageComponents, LogStorageSettings } from '../storage/log-storage.js';
import { hasKeptEntries, newestState, stateAtStart } from '../storage/saved-state.js';
import { SnapshotFile } from '../storage/snapshot-file.js';
import { StateMarks } from '../storage/state-marks.js';
import {
  LostMarkers,
  restorableBatches,
  type StoredDecisions,
  type StoredOutcomes,
  StoredTransactions,
  type UndecidedOffsets,
} from './stored-transactions.js';

/** The directory of a member that is not running. */
export interface StoredMember extends Pick<LogStorageSettings, 'dir' | 'cluster' | 'isCompacted'>, StoredDecisions {
  /**
   * Leaves out damaged batches instead of failing. `ids` are those of all logs that the group may
   * carry. They must be random, because they identify the log of a damaged entry.
   */
  readonly salvage?: { readonly ids: readonly string[] } | undefined;
}

/** The end of a log on disk. */
export interface StoredEnd {
  /** The offset after the last record. */
  readonly nextOffset: number;
  /** The term of the last batch. */
  readonly term: number;
  readonly isClosed: boolean;
}

/** A log on disk, with files of its own or in the log of a carrier. */
export interface StoredCopy extends StoredEnd {
  /**
   * Whether batches are known to be missing: the member has received nothing yet, or a snapshot
   * without all batches that the snapshot describes.
   */
  readonly isPartial: boolean;
  /** Set if the log's snapshot is lost. Then it may be closed although `isClosed` is false. */
  readonly isStateLost?: true;
}

/** What is needed to compare the copies of a log. */
export interface StoredExtent extends Omit<StoredCopy, 'term'>, UndecidedOffsets {
  /** It may be inside the first batch. */
  readonly firstOffset: number;
  /** The entry of the Raft group up to which the log is known. */
  readonly known: Pick<LogPosition, 'term' | 'index'>;
  /** The group's last entry. It is after `known` if damage hides where the log ends. */
  readonly last: Pick<LogPosition, 'term' | 'index'>;
  /** Whether a damaged entry may have closed or trimmed the log. */
  readonly isDamaged: boolean;
  /** Of a compacted log: its first records, which are not in data batches. */
  readonly history?: StoredHistory;
  /** The first records, if they are in a bucket. The disk has those from `endOffset` on. */
  readonly archive?: Archive & { readonly endOffset: number };
  /**
   * Present if the log's own files may have records that are not committed. Pass their data batches
   * through it. A carrier does that itself.
   */
  readonly withBlanks?: (batches: AsyncIterable<Buffer>) => AsyncIterable<Buffer>;
}

/** Where a member has the records that compaction has kept. */
export interface StoredHistory {
  readonly endOffset: number;
  /** The same on members with the same parts. */
  readonly generation: number;
  /** Each kept entry, with the offsets of which it has all remaining records. */
  readonly parts: readonly { readonly index: number; readonly firstOffset: number; readonly nextOffset: number }[];
}

/** What damage has done to the state of a group. The key `undefined` stands for all of its logs. */
interface StateDamage {
  /** The logs that have a damaged entry. */
  readonly damaged: Set<string | undefined>;
  /** The last entry that was applied to each log whose later offsets are unknown. */
  readonly knownUntil: Map<string | undefined, LogPosition>;
  readonly lostMarkers: LostMarkers;
}

export interface StoredState extends StateDamage {
  readonly log: Log;
  readonly state: LogState;
  readonly carried: CarriedLogs;
  readonly isPartial: boolean;
  /** Whether no snapshot or checkpoint has the state of the entries that were trimmed. */
  readonly isStateLost: boolean;
}

/**
 * Describes the log of a member. The last batches may never have been committed: they count, as
 * `restoreLog` keeps them.
 *
 * @throws LogError if the log cannot be read
 */
export async function storedCopy(member: StoredMember, components: LogStorageComponents): Promise<StoredCopy> {
  const { nextOffset, last, isClosed, isPartial, isStateLost } = await storedExtent(member, components);
  return { nextOffset, term: last.term, isClosed, isPartial, ...(isStateLost && { isStateLost }) };
}

/**
 * Like {@link storedCopy}, with more details.
 *
 * @throws LogError if the log cannot be read; `damaged` if it lacks a part of its history, or the
 *   state that locates its archive or its aborted records
 */
export async function storedExtent(member: StoredMember, components: LogStorageComponents): Promise<StoredExtent> {
  const { log, state, isPartial, isStateLost, lostMarkers } = await openStored(member, components);
  const { start, tail, damage } = log;
  const transactions = new StoredTransactions(state, lostMarkers, member);
  let outcomes: StoredOutcomes | undefined;
  try {
    outcomes = await transactions.outcomes((index) => readPage(log, index), member.salvage !== undefined);
  } finally {
    await log.close();
  }
  const history = storedHistoryOf(state, tail, member.dir);
  const archive = state.archive?.objects.length ? { ...state.archive, endOffset: state.start.nextOffset } : undefined;
  // The files follow a trim later than the state does.
  const onDisk = (state.history ?? archive) === undefined ? Math.max(start.nextOffset, state.cutOffset ?? 0) : 0;
  const served = Math.max(onDisk, state.firstOffset);
  const firstOffset = Math.min(served, tail.nextOffset);
  return {
    ...{ firstOffset, nextOffset: tail.nextOffset, known: tail, last: tail },
    ...{ isClosed: state.requests.isClosed, isPartial, isDamaged: damage.length > 0 },
    ...(isStateLost && { isStateLost }),
    ...(history && { history }),
    ...(archive && { archive }),
    ...transactions.undecided,
    ...(outcomes && {
      withBlanks: (batches) => ({ [Symbol.asyncIterator]: () => restorableBatches(batches, outcomes) }),
    }),
  };
}

/** The offsets of the records before Raft's start. A log has at most one of the two kinds. */
export interface SavedRanges {
  readonly compacted?: { readonly firstOffset: number; readonly nextOffset: number } | undefined;
  readonly archived?: SavedRanges['compacted'];
}

/** The compacted or archived records of a log, as of its last snapshot. Changes no file. */
export async function savedRanges(dir: string, { files }: Pick<LogStorageComponents, 'files'>): Promise<SavedRanges> {
  const { newest } = await SnapshotFile.open(dir, files);
  if (newest === null) return {};
  const { history, archive, start } = decodeState(newest.data);
  const { nextOffset } = start;
  if (history !== undefined) return { compacted: { firstOffset: history.firstOffset, nextOffset } };
  return archive?.objects.length ? { archived: { firstOffset: archive.firstOffset, nextOffset } } : {};
}

/** The compacted range of {@link savedRanges}; `undefined` without one. */
export async function savedHistory(
  dir: string,
  components: Pick<LogStorageComponents, 'files'>,
): Promise<SavedRanges['compacted']> {
  return (await savedRanges(dir, components)).compacted;
}

/** Without its history, a copy would pass for a trimmed log. */
function storedHistoryOf({ history, start }: LogState, tail: LogPosition, dir: string): StoredHistory | undefined {
  if (history === undefined || history.firstOffset >= start.nextOffset) return undefined;
  const { generation } = history;
  if (generation === 0 || generation > tail.index) {
    throw new LogError('damaged', `${dir} has only a part of the records that compaction has kept`, { path: dir });
  }
  const served = servedParts(history).map(fieldsOf);
  const parts = served.map(({ index, nextOffset }, at) => {
    return { index, firstOffset: served[at - 1]?.nextOffset ?? history.firstOffset, nextOffset };
  });
  return { endOffset: start.nextOffset, generation, parts };
}

export function openStoredLog({ dir, cluster }: StoredMember, { files, clock }: LogStorageComponents): Promise<Log> {
  const settings = { dir: `${dir}/log`, create: false, batchBytesMax: batchBytesMaxLargest };
  return openLog({ ...settings, ...(cluster !== undefined && { cluster }) }, { files, clock });
}

/** Close the log in the end. */
export async function openStored(member: StoredMember, components: LogStorageComponents): Promise<StoredState> {
  const log = await openStoredLog(member, components);
  try {
    const carried = new CarriedLogs();
    const state = new LogState(undefined, carried);
    const { saved, isStateLost } = await savedState(log, member, components);
    state.resume(saved);
    const damage = await replay({ log, state, carried }, member, components);
    const isPartial = log.tail.index === 0 || log.tail.index < saved.derived.index;
    return { ...damage, log, state, carried, isPartial, isStateLost };
  } catch (error) {
    await log.close();
    throw error;
  }
}

async function savedState(
  log: Log,
  member: StoredMember,
  { files }: LogStorageComponents,
): Promise<{ readonly saved: DerivedState; readonly isStateLost: boolean }> {
  const { newest } = await SnapshotFile.open(member.dir, files);
  const isSnapshotOld = (newest?.meta.index ?? 0) < log.start.index;
  const isCompacted = member.isCompacted || (isSnapshotOld && (await hasKeptEntries(log)));
  const marks = new StateMarks(member.dir, files);
  const isArchived = isSnapshotOld && (await marks.has('ARCHIVED'));
  const derived = isSnapshotOld ? await stateAtStart(log, newest?.data, isCompacted || isArchived) : undefined;
  const purpose = isSnapshotOld && derived === undefined ? await marks.purposeOfSnapshot() : undefined;
  if (purpose !== undefined) {
    throw new LogError('damaged', `${member.dir} has lost the snapshot that ${purpose}`, { path: member.dir });
  }
  if (isCompacted && isSnapshotOld && derived === undefined) {
    // The entry that has moved the start follows it: a switch with its kept entries, or a trim.
    return { saved: { ...stateFrom(log.start), history: awaitedHistory(0) }, isStateLost: true };
  }
  const saved = await newestState(log, derived === undefined ? newest?.data : encodeState(derived));
  return { saved, isStateLost: saved.derived.index < log.start.index };
}

/** Applies the entries that a saved state lacks. */
async function replay(
  { log, state, carried }: Pick<StoredState, 'log' | 'state' | 'carried'>,
  { dir, salvage }: StoredMember,
  { files }: LogStorageComponents,
): Promise<StateDamage> {
  const damage: StateDamage = { damaged: new Set(), knownUntil: new Map(), lostMarkers: new LostMarkers() };
  const { damaged, knownUntil, lostMarkers } = damage;
  const first = Math.max(state.applied.index, log.start.index) + 1;
  const range = { dir: `${dir}/log`, ids: salvage?.ids, first, last: log.tail.index };
  for await (const found of salvagedEntries(log, range, files)) {
    if (found.kind === 'own') lostMarkers.add(state, found.isMarker);
    else if (found.kind === 'unknown') {
      if (knownUntil.has(found.log) || knownUntil.has(undefined)) continue;
      knownUntil.set(found.log, state.applied);
      if (found.log === undefined) lostMarkers.add(state, false);
      for (const [id, each] of carried) if (id === (found.log ?? id)) lostMarkers.add(each.state, false);
    } else {
      const id = typeOf(found.entry) === batchTypes.carried ? decodeCarried(found.entry).log : undefined;
      if (found.kind === 'stand-in') damaged.add(id);
      if (id !== undefined && (knownUntil.has(id) || knownUntil.has(undefined))) continue;
      if (found.kind === 'stand-in' && found.isMarker) lostMarkers.add(carried.of(id!).state, true);
      state.apply(found.entry);
      // The own log continues after an unknown entry, so a later marker may be its first.
      lostMarkers.onApplied(state);
    }
  }
  return damage;
}
