import type { RetentionPolicy } from '@commitlog/log';
import { type Index, RaftError, type RaftGroup } from '@commitlog/raft';
import { ReplicatedLogError } from '../errors.js';
import type { Jobs } from '../housekeeping/housekeeper.js';
import { type Check, Interrupted, type JobHandle, type Step } from '../housekeeping/job.js';
import { isInterruption } from '../housekeeping/scheduled-job.js';
import type { Relief } from '../space/admission.js';
import type { Reliever, ReplicaSpace } from '../space/replica-space.js';
import { cleanShortDisk, isTight, nextTask, type Situation, type Task } from './cleaning-rules.js';
import { Erasure } from './erasure.js';
import { selectGathering } from './gathering.js';
import { OldestSegment, type OldestSegmentComponents, sizeOf } from './oldest-segment.js';
import { copyParts } from './part-copier.js';

/** When the leader of a group copies the batches of the logs that share it. */
export interface CleaningSettings {
  /**
   * Number of surplus parts from which on they are gathered to save memory. At three times as many,
   * appends wait for that. Default: 32,768.
   */
  readonly surplusParts?: number;
  /** Age in ms at which a segment that may have removed records is erased. Default: 23 hours. */
  readonly eraseAfterMs?: number;
}

/** What the logs that share a Raft group cost one of its members. */
export interface CarrierUsage {
  /** Number of ranges of the group's log that contain their batches. Each costs memory. */
  readonly parts: number;
  /** Size of the entries that no log needs. */
  readonly unusedBytes: number;
  /** Space to add to this member's full disk, so that those entries can be freed. Usually 0. */
  readonly missingBytes: number;
  /** The error that keeps this leader from copying, if there is one. */
  readonly failure: unknown;
}

export interface CarrierCleanerComponents extends OldestSegmentComponents {
  readonly group: Pick<RaftGroup, 'isLeader' | 'status' | 'proposeAll' | 'read'>;
  readonly space: Pick<ReplicaSpace, 'disks' | 'brake' | 'measure' | 'availableBytes' | 'withSpace'>;
  readonly jobs: Pick<Jobs, 'add'>;
  /** Retention goes first, so that no record is copied only to be removed. */
  readonly retention: JobHandle;
  readonly policyOf: (id: string) => RetentionPolicy;
}

const hourMs = 3_600_000;
/** Changes in quick succession share one check. */
const checkAfterMs = 10;
const checkRemovalsAfterMs = 100;
const retryAfterMs = 1000;
/** After this many refusals in a row, the job counts as failing. */
const refusalsMax = 30;
/** Appends wait no longer for a step that does not end. */
const holdMsMax = 10_000;
/** A member counts as far behind if it lacks this many segments. */
const lagSegments = 8;
/** A step frees more than it writes, and appends may wait for it. */
const ofCopies = { isUrgent: true, mayBorrow: true } as const;

/**
 * Keeps the cost of a carrier in line with its live records, by copying batches to the end of the
 * group's log: to free unused space, to erase removed records, and to gather scattered batches. The
 * leader takes one step at a time, at its node's pace. `cleaning-rules.ts` chooses each step
 * from the present state alone, so any leader continues.
 */
export class CarrierCleaner implements Reliever {
  readonly #settings: { readonly segmentBytes: number; readonly surplusParts: number };
  readonly #with: CarrierCleanerComponents;
  readonly #oldest: OldestSegment;
  readonly #erasure: Erasure;
  readonly #job: JobHandle;
  /** The state at the last check that entries have caused. */
  #seen = { writtenBytes: 0, lastDropped: 0, term: 0 };
  #previous: Task['kind'] | undefined;
  #isReviewDue = false;
  /** Gathering has found nothing to do, and waits until the group has written this much. */
  #gathersFromBytes = 0;
  /** Set while appends may have to wait for the steps. */
  #relief: { readonly relief: Relief; untilMs: number } | undefined;
  #missingBytes = 0;
  #refusals = 0;

  constructor(settings: CleaningSettings & { readonly segmentBytes: number }, components: CarrierCleanerComponents) {
    const { segmentBytes, surplusParts = 32_768, eraseAfterMs = 23 * hourMs } = settings;
    this.#settings = { segmentBytes, surplusParts };
    this.#with = components;
    this.#oldest = new OldestSegment(components);
    this.#erasure = new Erasure(eraseAfterMs, components);
    const { jobs, retention: after } = components;
    this.#job = jobs.add({ kind: 'cleaning', after, next: (check) => this.#retrying(() => this.#next(check)) });
  }

  get relief(): Relief | undefined {
    if (this.#relief === undefined || this.#job.failure !== undefined) return undefined;
    return this.#with.clock.monotonicMs() < this.#relief.untilMs ? this.#relief.relief : undefined;
  }

  get usage(): CarrierUsage {
    const { log, carried, group } = this.#with;
    return {
      parts: carried.totals.parts,
      unusedBytes: carried.writtenBytes === 0 ? 0 : Math.max(0, sizeOf(log.segments) - carried.neededBytes),
      missingBytes: group.status.isStorageRefusing ? this.#missingBytes : 0,
      failure: group.isLeader ? this.#job.failure?.error : undefined,
    };
  }

  /** Appends can fill a disk between two regular checks. */
  onApplied(): void {
    const { writtenBytes, lastDropped } = this.#with.carried;
    const { term } = this.#with.state.applied;
    const hasGrown = writtenBytes - this.#seen.writtenBytes >= this.#settings.segmentBytes / 8;
    if (!hasGrown && lastDropped === this.#seen.lastDropped && term === this.#seen.term) return;
    this.#seen = { writtenBytes, lastDropped, term };
    this.#job.wake(hasGrown ? checkAfterMs : checkRemovalsAfterMs);
  }

  /** See `ReplicatedLog.eraseRemoved`. */
  erase(through: Index): void {
    this.#erasure.request(through);
    this.#job.wake(checkAfterMs);
  }

  #planReview(): void {
    const { state, clock, carried } = this.#with;
    const canGather = carried.writtenBytes > carried.totals.rangeBytes;
    // After an hour without entries, the earlier reviews have found everything.
    this.#isReviewDue ||= canGather && clock.wallMs() - state.applied.appendTime < hourMs;
  }

  async #next({ isRegular }: Check): Promise<Step | undefined> {
    const { group } = this.#with;
    if (isRegular) this.#planReview();
    if (!group.isLeader) this.#erasure.endRun();
    if (!group.isLeader && !group.status.isStorageRefusing) return undefined;
    const situation = await this.#situation();
    const task = this.#taskFor(situation);
    this.#noteRelief(situation, task !== undefined);
    if (task !== undefined) {
      return {
        kind: task.kind,
        urgency: task.urgency,
        run: ({ count }) => this.#retrying(() => this.#step(task, count)),
      };
    }
    if (!group.isLeader || this.#job.isActive) return undefined;
    const isErased = (await this.#erasure.reasonAfter(this.#with.state.start)) !== undefined;
    // Otherwise retention removes the freed segments.
    if (!isErased && !isTight(situation)) return undefined;
    return { kind: 'retention', run: () => this.#retrying(() => this.#oldest.trim()) };
  }

  /** Appends keep waiting while the next step does not fit: the last one will free its space. */
  #noteRelief(situation: Situation, fits: boolean): void {
    const { clock, space } = this.#with;
    const relieves = nextTask(situation, this.#previous)?.relieves;
    const untilMs = this.#relief?.untilMs ?? (fits ? clock.monotonicMs() + holdMsMax : undefined);
    const { segmentBytes } = situation;
    const relief: Relief = relieves === 'memory' ? { job: 'gathering' } : { job: 'cleaning', segmentBytes };
    this.#relief = relieves === undefined || untilMs === undefined ? undefined : { relief, untilMs };
    space.brake.review();
  }

  async #situation(): Promise<Situation> {
    const { log, carried, group, space } = this.#with;
    const { segmentBytes, surplusParts } = this.#settings;
    await space.measure();
    const { free } = space.disks;
    const unusedBytes = await this.#oldest.unusedBytes();
    const { base, bytes } = this.#oldest.held[0]!;
    const recent = log.segments.at(-lagSegments)?.base.index ?? 0;
    return {
      // Segments stored by earlier releases are larger.
      segmentBytes: Math.max(segmentBytes, bytes),
      neededBytes: carried.neededBytes,
      unusedBytes,
      hasRemovals: carried.lastDropped > base.index,
      partPressure: carried.writtenBytes < this.#gathersFromBytes ? 0 : carried.totals.surplusParts / surplusParts,
      free,
      erasure: this.#erasure.isRunDue() ? 'requested' : await this.#erasure.reasonAfter(base),
      hasLaggard: group.status.members.some(({ steadyMs, match }) => steadyMs > 0 && match < recent),
      isReviewDue: this.#isReviewDue,
    };
  }

  /** The next task, unless its copies would not fit. They would only use up the reserve. */
  #taskFor(situation: Situation): Task | undefined {
    const { group, space } = this.#with;
    const task = nextTask(situation, this.#previous);
    const copiesSegment = task !== undefined && task.kind !== 'gathering';
    const copyBytes = copiesSegment && isTight(situation) ? this.#oldest.copyBytes : 0;
    const availableBytes = Math.max(0, space.availableBytes(ofCopies));
    this.#missingBytes = 0;
    if (copyBytes <= availableBytes) return group.isLeader ? task : undefined;
    // Later steps may copy more than this one.
    if (cleanShortDisk(situation) !== undefined)
      this.#missingBytes = Math.ceil(copyBytes + situation.segmentBytes - availableBytes);
    this.#job.wake(retryAfterMs);
    return undefined;
  }

  async #step({ kind }: Task, count: (bytes: number) => void): Promise<void> {
    const { space, clock } = this.#with;
    // The wait for the turn may have been long.
    const situation = await this.#situation();
    if (this.#taskFor(situation)?.kind === kind) {
      this.#previous = kind;
      const isExact = kind !== 'gathering' && isTight(situation);
      const bytes = isExact ? this.#oldest.copyBytes : Math.min(situation.segmentBytes, situation.neededBytes);
      count(await space.withSpace({ ...ofCopies, bytes }, () => this.#copy(kind, situation)));
    }
    this.#refusals = 0;
    if (this.#relief !== undefined) this.#relief.untilMs = clock.monotonicMs() + holdMsMax;
    this.#job.wake(checkAfterMs);
  }

  /** @returns the size of the copies */
  async #copy(kind: Task['kind'], situation: Situation): Promise<number> {
    const { state, log } = this.#with;
    if (kind === 'gathering') return await this.#gather(situation.partPressure > 1 ? 'memory' : 'reads');
    await this.#oldest.catchUp();
    if (this.#erasure.isRunDue()) {
      await this.#oldest.seal();
      this.#erasure.beginRun(log.segments.at(-1)!.base.index);
    }
    const bytes = await this.#oldest.copy();
    await this.#oldest.catchUp();
    // Each trim writes a snapshot, and begins a segment.
    const worthBytes = isTight(situation) ? 0 : Math.max(situation.segmentBytes, 4 * state.encodedBytesMax);
    const isErased =
      situation.erasure !== undefined &&
      (await this.#erasure.reasonAfter(this.#oldest.held[0]!.base)) !== situation.erasure;
    if (isErased || this.#oldest.freedBytes >= worthBytes) await this.#oldest.trim();
    return bytes;
  }

  async #gather(purpose: 'memory' | 'reads'): Promise<number> {
    const { carried, clock, policyOf } = this.#with;
    const bytesMax = this.#settings.segmentBytes / 2;
    const isShortLived = (id: string): boolean => (policyOf(id).ageMsMax ?? Number.POSITIVE_INFINITY) <= hourMs;
    const selection = selectGathering(carried, { purpose, bytesMax, nowMs: clock.wallMs(), isShortLived });
    if (selection.length === 0) {
      if (purpose === 'reads') this.#isReviewDue = false;
      else this.#gathersFromBytes = carried.writtenBytes + bytesMax;
      return 0;
    }
    await this.#oldest.catchUp();
    const bytes = await copyParts(selection, this.#with);
    await this.#oldest.catchUp();
    return bytes;
  }

  /** Appends may wait, so a change of leader, an overload or a trim delays a step only briefly. */
  async #retrying<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (!isInterruption(error) && !(error instanceof ReplicatedLogError || error instanceof RaftError)) throw error;
      this.#job.wake(retryAfterMs);
      this.#refusals = isInterruption(error) ? 0 : this.#refusals + 1;
      throw this.#refusals < refusalsMax ? new Interrupted() : error;
    }
  }
}
