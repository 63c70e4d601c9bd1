import { type groupsV1, hasSlot, slotOf } from '@commitlog/api';
import type { Job, JobOutcome, KeptJob, StoredCursor } from './group-records.js';
import type { Reader } from './progress.js';

/*
 * A log can move while some handlers still run. Their member keeps these jobs, and the next owner
 * starts nothing in their lanes. When a kept job ends, its outcome becomes a note for that owner.
 * An operator's decision on a job is such a note, too. It is stored until the owner has settled it.
 */

/** As `EndedJob` in `groups.proto`. */
export interface EndedJob {
  readonly log: string;
  readonly epoch: number;
  readonly offset: number;
  readonly outcome: JobOutcome | undefined;
}

/** Size of the errors in the notes of a log, which share one value of the store. */
const errorBytesMax = 32 * 1024;

export function withKept(stored: StoredCursor, jobs: readonly KeptJob[]): StoredCursor {
  return { ...stored, kept: [...(stored.kept ?? []), ...jobs] };
}

/** The jobs of a member that has expired run again. */
export function withoutKeptOf(stored: StoredCursor, member: string): StoredCursor {
  return { ...stored, kept: unlessEmpty(stored.kept?.filter((job) => job.member !== member)) };
}

/** @returns `stored` itself if the report is late or known */
export function withEnded(stored: StoredCursor, member: string, { epoch, offset, outcome }: EndedJob): StoredCursor {
  const job = stored.kept?.find((each) => each.offset === offset && each.epoch === epoch && each.member === member);
  if (job === undefined) return stored;
  const rest = { ...stored, kept: unlessEmpty(stored.kept!.filter((each) => each !== job)) };
  if (outcome === undefined || isOutdated(stored, job)) return rest;
  // An operator has skipped the job while this attempt ran, so it gets no further one.
  const isSkipped = stored.notes?.some((note) => note.offset === offset && note.kind === 'dead-letter');
  return isSkipped && outcome.kind === 'retry' ? rest : withNote(rest, job, outcome);
}

/** Replaces an earlier note on the same job. */
export function withNote(stored: StoredCursor, { offset, lane }: Job, outcome: JobOutcome): StoredCursor {
  const others = stored.notes?.filter((note) => note.offset !== offset) ?? [];
  const errors = outcome.error === undefined ? '' : JSON.stringify(others.flatMap(({ error }) => error ?? []));
  const error = Buffer.byteLength(errors) < errorBytesMax ? outcome.error : undefined;
  const id = ((stored.lastNoteId ?? 0) + 1) >>> 0;
  return { ...stored, lastNoteId: id, notes: [...others, { ...outcome, error, id, offset, lane }] };
}

/** @returns `stored` itself if it has none of these notes */
export function withoutNotes(stored: StoredCursor, ids: readonly number[]): StoredCursor {
  if (stored.notes === undefined) return stored;
  const settled = new Set(ids);
  const notes = stored.notes.filter(({ id }) => !settled.has(id));
  return notes.length === stored.notes.length ? stored : { ...stored, notes: unlessEmpty(notes) };
}

/** Whether a member can keep out of the lanes of all kept jobs. If not, it waits for their end. */
export function knowsKeptLanes({ kept = [] }: StoredCursor, { takesNotes, progressFormat }: Reader): boolean {
  return kept.every(({ format }) => takesNotes && format === progressFormat);
}

/** The epochs in which a member has kept jobs whose outcomes still count. */
export function keptEpochsOf(stored: StoredCursor, member: string): readonly number[] {
  const jobs = stored.kept?.filter((job) => job.member === member && !isOutdated(stored, job));
  return [...new Set(jobs?.map(({ epoch }) => epoch))];
}

/** @param related the kept jobs of the log's replays, or of a replay's source */
export function reportedJobs(
  { kept = [], notes = [] }: StoredCursor,
  slots: number,
  related: readonly KeptJob[],
): groupsV1.AssignedJobs | undefined {
  if (kept.length + notes.length + related.length === 0) return undefined;
  const isOwn = ({ lane }: Job): boolean => hasSlot(slots, slotOf(lane));
  return {
    busyLanes: [...kept, ...related].filter(isOwn).map(({ lane }) => BigInt(lane)),
    notes: notes.filter(isOwn).map(({ id, offset, lane, kind, attempts, dueAtMs, isPostponed, error }) => ({
      id,
      offset: BigInt(offset),
      lane: BigInt(lane),
      outcome: { kind, attempts, dueAtMs: dueAtMs === undefined ? dueAtMs : BigInt(dueAtMs), isPostponed, error },
    })),
  };
}

/** After a reset, the lane still waits until the member has aborted the handler. */
function isOutdated({ resetEpoch }: StoredCursor, { epoch }: KeptJob): boolean {
  return epoch < resetEpoch;
}

function unlessEmpty<Item>(items: readonly Item[] | undefined): readonly Item[] | undefined {
  return items?.length === 0 ? undefined : items;
}
