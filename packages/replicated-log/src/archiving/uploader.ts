import { type LogPosition, positionAfter } from '@commitlog/log';
import type { RaftGroup } from '@commitlog/raft';
import { batchBytesMaxLargest, batches, batchTypes, typeOf } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import { withObjects } from '../archive/archive-changes.js';
import type { ArchiveComponents, ArchivedObject, ArchiveLimits, Archiving } from '../archive/archive-types.js';
import { Blanking } from '../read/blanking.js';
import { Backlog, type BacklogComponents, type DueBatches } from './backlog.js';
import { dueForIndex, limited, objectSpanMsMax } from './object-limits.js';

export interface UploaderComponents extends BacklogComponents {
  readonly node: ArchiveComponents;
  readonly group: Pick<RaftGroup, 'isLeader' | 'status'>;
  readonly clock: Clock;
  /** The time from which ages are counted. */
  readonly nowMs: () => number;
  /** Waits until everything that is committed now is applied here. */
  readonly confirm: () => Promise<void>;
  readonly commit: (start: LogPosition, archiving: Archiving) => Promise<void>;
}

export interface UploaderOwner {
  /** Whether appends wait for disk space. */
  readonly needsSpace: () => boolean;
  /** Called for each object with batches that was read back. */
  readonly onStored: () => void;
}

/** Objects that were read back, and wait for their entry. */
interface Upload extends Archiving {
  readonly objects: ArchivedObject[];
  /** The position after their batches. */
  end: LogPosition;
}

/** Small, so that other work of the node runs between two reads. */
const readBytes = 256 * 1024;
/** The time that uploads get to free a segment. */
const horizonMsMax = 30_000;
/** If an object takes longer, the bucket counts as down. Its requests fail only minutes later. */
const stalledMs = 60_000;
/** An append that waits this long for a full disk still gets the refusal before its timeout. */
const recentMs = 5000;

/** Copies old batches to the bucket, and then commits the trim that removes them from the disks. */
export class Uploader {
  readonly #limits: Required<ArchiveLimits>;
  readonly #with: UploaderComponents;
  readonly #backlog: Backlog;
  readonly #owner: UploaderOwner;
  /** It outlives a failed attempt, so that each retry does not leave another copy in the bucket. */
  #upload: Upload | undefined;
  #backlogBytes = 0;
  /** When `run` was last called. */
  #beganMs = 0;
  /** While batches are due: when the work on the present object began, by the monotonic clock. */
  #objectBeganMs: number | undefined;
  #fullObjectStoredMs = Number.NEGATIVE_INFINITY;

  constructor(limits: Required<ArchiveLimits>, components: UploaderComponents, owner: UploaderOwner) {
    this.#limits = limits;
    this.#with = components;
    this.#backlog = new Backlog(components);
    this.#owner = owner;
  }

  /** As of the last call of `measure`. */
  get backlogBytes(): number {
    return this.#backlogBytes;
  }

  /** How long the free disk space must last until uploads free more. 0 if that is not soon. */
  get horizonMs(): number {
    const afterMs = this.#afterMs;
    if (afterMs === undefined) return 0;
    if (this.#objectBeganMs !== undefined) {
      return this.#with.clock.monotonicMs() - this.#objectBeganMs < stalledMs ? horizonMsMax : 0;
    }
    // Nothing is due. New records are overdue at twice the configured age.
    return afterMs <= horizonMsMax ? Math.min(2 * afterMs, horizonMsMax) : 0;
  }

  /** Whether it has just stored a full object. Smaller ones may not free a segment for hours. */
  get isFreeingSpace(): boolean {
    return this.#with.clock.monotonicMs() - this.#fullObjectStoredMs < recentMs;
  }

  /** Makes no request, so it also works while an upload hangs. */
  async measure(): Promise<void> {
    const { state, nowMs } = this.#with;
    const { start } = state;
    const afterMs = this.#afterMs;
    const due = afterMs === undefined ? undefined : await this.#backlog.after(start, afterMs, nowMs());
    if (state.start.index === start.index) this.#backlogBytes = due?.bytes ?? 0;
  }

  /** Archives until no object is due. One call at a time. */
  async run(signal: AbortSignal): Promise<void> {
    this.#beganMs = this.#with.nowMs();
    try {
      while (await this.#archiveSome(signal)) await this.measure();
    } finally {
      this.#objectBeganMs = undefined;
    }
  }

  get #afterMs(): number | undefined {
    const { node, reclaimableEnd } = this.#with;
    return reclaimableEnd('upload') && node.policy()?.afterMs;
  }

  /** @returns whether more may be due */
  async #archiveSome(signal: AbortSignal): Promise<boolean> {
    const { node, state, clock, confirm, commit } = this.#with;
    const afterMs = this.#afterMs;
    if (afterMs === undefined || (await this.#dueAfter(state.start, afterMs)) === undefined) return false;
    this.#objectBeganMs = clock.monotonicMs();
    // A new leader may not have applied the last entry of its predecessor.
    await confirm();
    if (!(await node.isCurrent(afterMs))) return false;
    const { start } = state;
    if (this.#upload?.fromIndex !== start.index) this.#upload = { fromIndex: start.index, objects: [], end: start };
    const upload = this.#upload;
    try {
      await this.#extend(upload, afterMs, signal);
    } finally {
      // After a failure, the objects before it still free the disks.
      if (hasBatches(upload) && !signal.aborted && this.#afterMs !== undefined) {
        await commit(upload.end, { fromIndex: upload.fromIndex, objects: upload.objects });
        this.#upload = undefined;
        await confirm();
      }
    }
    return state.start.index > start.index;
  }

  /** Stores the objects of one entry. An index comes first, so that the state stays small. */
  async #extend(upload: Upload, afterMs: number, signal: AbortSignal): Promise<void> {
    const { node, state } = this.#with;
    const { entryObjects, indexObjects } = this.#limits;
    while (state.start.index === upload.fromIndex && !(hasBatches(upload) && upload.objects.length >= entryObjects)) {
      signal.throwIfAborted();
      const children = dueForIndex(withObjects(state.archive?.objects ?? [], upload.objects), indexObjects);
      if (children !== undefined) {
        upload.objects.push(await node.objects.storeIndex(children, signal));
        continue;
      }
      const due = await this.#dueAfter(upload.end, afterMs);
      if (due === undefined) return;
      const { object, end } = await this.#store(due, signal);
      upload.objects.push(object);
      upload.end = end;
      // This object may complete a segment, which only the entry frees.
      if (this.#owner.needsSpace()) return;
    }
  }

  /** The old batches after a position, if they are worth an object. */
  async #dueAfter(start: LogPosition, afterMs: number): Promise<DueBatches | undefined> {
    const { group, nowMs } = this.#with;
    const due = await this.#backlog.after(start, afterMs, nowMs());
    if (due === undefined) return undefined;
    // A quiet log collects records for a while, or it would make an object at each check.
    const waitMs = group.status.isRefusingData ? 0 : Math.min(afterMs, objectSpanMsMax);
    // More batches become old during each upload, and would make an endless row of small objects.
    const isOverdue = due.firstTime < this.#beganMs - afterMs - waitMs;
    return isOverdue || due.bytes >= this.#limits.objectBytes ? due : undefined;
  }

  /**
   * Stores as many of the batches as fit into one object. Control batches are left out, and aborted
   * ones become blanks.
   */
  async #store(due: DueBatches, signal: AbortSignal): Promise<{ object: ArchivedObject; end: LogPosition }> {
    const { log, node, clock } = this.#with;
    const request = { from: { index: due.start.index + 1 }, throughIndex: due.end.index, maxBytes: readBytes, signal };
    // A trim may drop aborted ranges meanwhile, but then members ignore the entry of this upload.
    const blanking = new Blanking(this.#with);
    let end = due.start;
    const object = await node.objects.store(async (addAny) => {
      const add = limited(addAny, this.#limits.objectBytes);
      for await (const { bytes } of log.slices(request)) {
        for (const batch of batches(await blanking.blank(bytes), {
          isChecked: true,
          batchBytesMax: batchBytesMaxLargest,
        })) {
          if (typeOf(batch) === batchTypes.data && !add(batch)) return;
          end = positionAfter(batch);
        }
      }
    }, signal);
    this.#objectBeganMs = clock.monotonicMs();
    if (due.bytes >= this.#limits.objectBytes) this.#fullObjectStoredMs = this.#objectBeganMs;
    this.#owner.onStored();
    return { object, end };
  }
}

function hasBatches({ end, fromIndex }: Upload): boolean {
  return end.index > fromIndex;
}
