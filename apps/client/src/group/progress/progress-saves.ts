import { Buffer } from 'node:buffer';
import {
  decodeProgress,
  encodeProgress,
  finishedIn,
  type groupsV1,
  type LaneKind,
  laneHashOf,
  laneKindOf,
  type Progress,
  progressFormatOf,
  upgradeAdvice,
} from '@commitlog/api/client';
import type { RecordView } from '@commitlog/record';
import { CommitlogError } from '../../errors.js';
import type { Retries } from './retries.js';

export type UnsavedReason = 'earlier release' | 'no room';

export interface ProgressSavesComponents {
  readonly by: LaneKind;
  /** Whether the processor asks {@link ProgressSaves.wasFinished}. */
  readonly inherits: boolean;
  /** Sends the next call to the cluster without delay. */
  readonly syncSoon: () => void;
  /** Progress is needed, but the cluster does not store it. */
  readonly onUnsaved: (reason: UnsavedReason) => void;
}

/** The space for progress that is left in a call to the cluster. */
export interface CallRoom {
  bytes: number;
  /** The part of it for large progress that can wait for a later call. */
  routineBytes: number;
}

/** What a worker knows at the time of a report. */
interface ProgressState {
  /** `undefined` if it says no more than the cursor. */
  readonly progress: Progress | undefined;
  readonly cursor: number;
  /** Whether to save it although the cursor may soon say the same. */
  readonly isNeeded: boolean;
  /** Whether nothing else in this report relies on it. */
  readonly mayWait: boolean;
}

/**
 * Maximum number of records that start beyond the cursor and the saved progress. A crash repeats
 * them, and the cluster must still know their dead letters then.
 */
const unsavedMax = 10_000;
/** The cursor is saved after this many dead letters. The cluster slows down 10,000 unsaved ones. */
const lettersPerSave = 2500;
/** Progress with more lanes than this takes turns with that of other logs. */
const smallLanesMax = 100;
const none = Buffer.alloc(0);

/** What the former owner has left. */
interface FormerProgress extends Progress {
  readonly by: LaneKind;
  readonly isFinished: (view: RecordView) => boolean;
}

/** Keeps the cluster's copy of one log's progress up to date. */
export class ProgressSaves {
  /** Number of successive reports whose progress did not fit into their calls. */
  crowdedReports = 0;
  readonly #with: ProgressSavesComponents;
  #former: FormerProgress | undefined;
  readonly #retries: Retries;
  /** In a log that is processed in order: the last record that was tried, and its former lane. */
  #tried: { readonly hash: number; readonly offset: number } | undefined;
  #hasReplacedFormer = false;
  #isSupported: boolean;
  #isRefused = false;
  /** The newest progress. It is sent until the cluster names its sequence. */
  #newest: groupsV1.Progress;
  #savedSequence: number;
  #discardSequence = 0;
  #awaitedSequence = 0;
  /** Numbers of finished records: now, in the last report, and in the last one that was saved. */
  #finished = 0;
  #reported = { finished: 0, sequence: 0, front: 0 };
  #savedFinished = 0;
  #isUrgent = false;
  #letters = 0;

  constructor(stored: groupsV1.StoredProgress | undefined, retries: Retries, components: ProgressSavesComponents) {
    this.#retries = retries;
    const { sequence = 0, data, format, counts } = stored ?? {};
    this.#with = components;
    this.#isSupported = stored !== undefined;
    const by = format === undefined ? components.by : laneKindOf(format);
    const former = data && decodeProgress(data, counts?.values);
    if (former !== undefined && by !== undefined && (by === components.by || components.inherits)) {
      this.#former = { ...former, by, isFinished: finishedIn(former, by) };
    }
    this.#newest = { sequence, data: data ?? none, front: 0n, waiting: 0, counts: counts?.values ?? [] };
    this.#savedSequence = sequence;
    this.#reported.front = this.restored?.front ?? 0;
    if (stored !== undefined && this.#former === undefined && data?.length !== 0) this.#discard();
  }

  /** The former owner's progress, if it has the lanes of this one. */
  get restored(): Progress | undefined {
    return this.#former?.by === this.#with.by ? this.#former : undefined;
  }

  /** The former owner's lanes of any kind, whose retries still count. */
  get formerLanes(): Progress['lanes'] {
    return this.#former?.lanes ?? [];
  }

  /** Whether the former owner has left this record as the first one of its lane. */
  wasNext(lane: number, offset: number): boolean {
    return this.formerLanes.some((each) => each.hash === lane && each.offset === offset);
  }

  /** Whether a former owner with another `concurrency` has finished the record to try next. */
  wasFinished(view: RecordView): boolean {
    const former = this.#former;
    if (former === undefined || former.by === this.#with.by || view.offset >= former.front) return false;
    if (former.isFinished(view)) return true;
    if (this.#with.by === 'log') this.#tried = { hash: laneHashOf(former.by, view), offset: view.offset };
    return false;
  }

  /** Whether a next owner would get the progress that this one reports. */
  get isStored(): boolean {
    return this.#isSupported && !this.#isRefused;
  }

  /**
   * No handler may start meanwhile. It could repeat a record of a key, and after a crash the next
   * owner would skip the later ones.
   */
  get isDiscarding(): boolean {
    return this.#isSupported && this.#savedSequence < this.#discardSequence;
  }

  /** Whether the cluster lacks the last report. */
  get isBehind(): boolean {
    return this.#isSupported && this.#savedSequence < this.#newest.sequence;
  }

  /** Call this right after a change of the progress that must be stored before work goes on. */
  saveNextChange(): void {
    this.#awaitedSequence = this.#nextSequence;
    this.#with.syncSoon();
  }

  /** Whether the cluster lacks that change, and will store it. */
  get awaitsChange(): boolean {
    return this.isStored && this.#savedSequence < this.#awaitedSequence;
  }

  wroteLetter(): void {
    this.#letters += 1;
    if (this.#letters % lettersPerSave === 0) this.#with.syncSoon();
  }

  finished(): void {
    this.#finished += 1;
  }

  /**
   * Whether another record may start. If not, a later save or a higher cursor allows it.
   *
   * @param distance of the record from the cursor
   */
  admits(distance: number, running: number): boolean {
    const unsaved = this.#isSupported ? Math.min(distance, this.#finished + running - this.#savedFinished) : distance;
    if (unsaved >= unsavedMax / 2 && !this.#isUrgent && this.isStored) {
      this.#isUrgent = true;
      this.#with.syncSoon();
    }
    if (unsaved >= unsavedMax && !this.#isSupported) this.#with.onUnsaved('earlier release');
    return unsaved < unsavedMax;
  }

  /** Call this when finished records will run again. */
  discard(): void {
    this.#former = undefined;
    this.#reported.front = 0;
    if (this.#newest.data.length > 0 || this.isBehind) this.#discard();
  }

  /** The progress for the next call. Quick handlers need none: their cursor soon says the same. */
  report({ progress, cursor, isNeeded, mayWait }: ProgressState, room: CallRoom): groupsV1.Progress | undefined {
    this.#isUrgent ||= this.awaitsChange;
    const isRoutine = mayWait && !this.#isUrgent && !this.isBehind && (progress?.lanes.length ?? 0) > smallLanesMax;
    if (isRoutine && room.routineBytes <= 0) {
      this.crowdedReports += 1;
      return undefined;
    }
    const isWanted = (isNeeded || this.#isUrgent || cursor < this.#reported.front) && this.#isSupported;
    // Progress with other lanes stays true, and says more until this owner has reached its front.
    const reached = this.#with.by === 'log' ? cursor : Math.max(cursor, progress?.front ?? 0);
    const isFormerAhead = reached < (this.#former?.front ?? 0);
    this.#hasReplacedFormer ||= !isFormerAhead || this.restored !== undefined || this.#isUrgent;
    const wanted = isWanted && !this.isDiscarding && this.#hasReplacedFormer ? progress : undefined;
    if (this.#hasReplacedFormer) this.#change(wanted);
    else if (this.#with.by === 'log') this.#continueFormer(this.#former!);
    const { sequence, data, counts } = this.#newest;
    const bytes = data.length + 4 * counts.length;
    const coversAll = progress === undefined || wanted !== undefined;
    const finished = coversAll ? this.#finished : this.#savedFinished;
    this.#reported = { finished, sequence, front: progress?.front ?? 0 };
    this.crowdedReports = this.isBehind && bytes > room.bytes ? this.crowdedReports + 1 : 0;
    if (!this.isBehind || this.crowdedReports > 0) return undefined;
    room.bytes -= bytes;
    if (isRoutine) room.routineBytes -= bytes;
    return this.#newest;
  }

  /** The cluster has answered the call with the last report. */
  saved(stored: groupsV1.StoredProgress | undefined): void {
    this.#isSupported = stored !== undefined;
    this.#isUrgent = false;
    if (stored === undefined) return;
    this.#savedSequence = stored.sequence;
    if (this.crowdedReports > 0) return;
    this.#isRefused = stored.sequence < this.#reported.sequence;
    if (this.#isRefused) this.#with.onUnsaved('no room');
    else this.#savedFinished = this.#reported.finished;
  }

  /** Saves the retries of a log that is processed in order within the former owner's lanes. */
  #continueFormer(former: FormerProgress): void {
    const tried = this.#tried;
    const lanes = new Map(
      former.lanes.map((lane) => [lane.hash, { ...lane, retry: lane.retry && this.#retries.get(lane.offset) }]),
    );
    if (tried !== undefined) {
      lanes.set(tried.hash, { ...lanes.get(tried.hash), ...tried, retry: this.#retries.get(tried.offset) });
    }
    // After a join of shares, that record may lie beyond the front of its slot.
    const fronts = former.fronts?.map((front) => Math.max(front, (tried?.offset ?? -1) + 1));
    this.#change({ ...former, fronts, lanes: [...lanes.values()] }, progressFormatOf(former.by));
  }

  #change(progress: Progress | undefined, format?: string): void {
    const { data = none, front = 0, waiting = 0, counts = [] } = (progress && encodeProgress(progress)) ?? {};
    const isFull = progress?.isFull || undefined;
    const isSame = data.equals(this.#newest.data) && counts.join() === (this.#newest.counts ?? []).join();
    if (isSame && isFull === this.#newest.isFull) return;
    this.#newest = { sequence: this.#nextSequence, data, front: BigInt(front), waiting, counts, format, isFull };
  }

  #discard(): void {
    this.#discardSequence = this.#nextSequence;
    this.#newest = { sequence: this.#discardSequence, data: none, front: 0n, waiting: 0, counts: [] };
    this.#with.syncSoon();
  }

  get #nextSequence(): number {
    return Math.max(this.#newest.sequence, this.#savedSequence) + 1;
  }
}

/** The order in which members and logs get the room of a call, so that each has its turn. */
export function mostCrowdedFirst<T>(items: Iterable<T>, of: (item: T) => { readonly crowdedReports?: number }): T[] {
  return [...items].sort((one, other) => (of(other).crowdedReports ?? 0) - (of(one).crowdedReports ?? 0));
}

export function unsavedWarning(log: string, reason: UnsavedReason): CommitlogError {
  const effect = `only the cursor of ${log} is saved, so a handover repeats records, and the log waits ${unsavedMax} records after an unfinished one`;
  if (reason === 'earlier release') {
    return new CommitlogError('UNSUPPORTED', `${effect}: ${upgradeAdvice}`, { retryable: true });
  }
  const advice = 'there is no room for its progress. Delete unused groups, or lower concurrency.unfinished';
  return new CommitlogError('OVERLOADED', `${effect}: ${advice}`, { retryable: true });
}
