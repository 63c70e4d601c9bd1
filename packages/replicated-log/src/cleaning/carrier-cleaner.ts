import { LogError, type RetentionPolicy } from '@commitlog/log';
import { type Index, RaftError, type RaftGroup } from '@commitlog/raft';
import type { Timer } from '@commitlog/runtime';
import type { BackgroundBudget } from '../background-budget.js';
import { ReplicatedLogError } from '../errors.js';
import { VoterDisks, type VoterDisksComponents } from '../storage/voter-disks.js';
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

export interface CarrierCleanerComponents extends OldestSegmentComponents, VoterDisksComponents {
  /** Called when `holdsAppends` has ended. */
  readonly onRoom?: () => void;
  readonly group: Pick<RaftGroup, 'isLeader' | 'status' | 'proposeAll' | 'read'>;
  readonly budget: BackgroundBudget;
  readonly policyOf: (id: string) => RetentionPolicy;
  /** Requests known damaged entries from other members. */
  readonly reportDamage: () => void;
}

const hourMs = 3_600_000;
/** Changes in quick succession share one check. */
const checkAfterMs = 10;
const checkRemovalsAfterMs = 100;
const retryAfterMs = 1000;
/** Appends wait no longer for a step that does not end. */
const holdMsMax = 10_000;
/** A member counts as far behind if it lacks this many segments. */
const lagSegments = 8;

/**
 * Keeps the cost of a carrier in line with its live records, by copying batches to the end of the
 * group's log: to free unused space, to erase removed records, and to gather scattered batches. The
 * leader takes one step at a time, within its node's budget. `cleaning-rules.ts` chooses each step
 * from the present state alone, so any leader continues.
 */
export class CarrierCleaner {
  readonly #settings: { readonly segmentBytes: number; readonly surplusParts: number };
  readonly #with: CarrierCleanerComponents;
  readonly #oldest: OldestSegment;
  readonly #erasure: Erasure;
  readonly #disks: VoterDisks;
  /** The state at the last check that entries have caused. */
  #seen = { writtenBytes: 0, lastDropped: 0, term: 0 };
  #nextCheck: { readonly timer: Timer; readonly afterMs: number } | undefined;
  /** The step that waits for its turn, or runs. */
  #step: { readonly task: Task; readonly waiting: AbortController } | undefined;
  #previous: Task['kind'] | undefined;
  #isReviewDue = false;
  /** Gathering has found nothing to do, and waits until the group has written this much. */
  #gathersFromBytes = 0;
  #holdsUntilMs: number | undefined;
  #missingBytes = 0;
  #failure: unknown;
  #isStopped = false;

  constructor(settings: CleaningSettings & { readonly segmentBytes: number }, components: CarrierCleanerComponents) {
    const { segmentBytes, surplusParts = 32_768, eraseAfterMs = 23 * hourMs } = settings;
    this.#settings = { segmentBytes, surplusParts };
    this.#with = components;
    this.#oldest = new OldestSegment(components);
    this.#erasure = new Erasure(eraseAfterMs, components);
    this.#disks = new VoterDisks(components);
  }

  get holdsAppends(): boolean {
    return this.#holdsUntilMs !== undefined && this.#with.clock.monotonicMs() < this.#holdsUntilMs;
  }

  get usage(): CarrierUsage {
    const { log, carried, group } = this.#with;
    return {
      parts: carried.totals.parts,
      unusedBytes: carried.writtenBytes === 0 ? 0 : Math.max(0, sizeOf(log.segments) - carried.neededBytes),
      missingBytes: group.status.isStorageRefusing ? this.#missingBytes : 0,
      failure: group.isLeader ? this.#failure : undefined,
    };
  }

  /** Call this regularly, on each member. */
  check(): void {
    const { state, clock, carried } = this.#with;
    const canGather = carried.writtenBytes > carried.totals.rangeBytes;
    // After an hour without entries, the earlier reviews have found everything.
    this.#isReviewDue ||= canGather && clock.wallMs() - state.applied.appendTime < hourMs;
    this.#checkAfter(checkAfterMs);
  }

  /** Appends can fill a disk between two regular checks. */
  onApplied(): void {
    const { writtenBytes, lastDropped } = this.#with.carried;
    const { term } = this.#with.state.applied;
    const hasGrown = writtenBytes - this.#seen.writtenBytes >= this.#settings.segmentBytes / 8;
    if (!hasGrown && lastDropped === this.#seen.lastDropped && term === this.#seen.term) return;
    this.#seen = { writtenBytes, lastDropped, term };
    this.#checkAfter(hasGrown ? checkAfterMs : checkRemovalsAfterMs);
  }

  /** See `ReplicatedLog.eraseRemoved`. */
  erase(through: Index): boolean {
    if (this.#with.state.start.index >= through) return true;
    this.#erasure.request(through);
    this.#checkAfter(checkAfterMs);
    return false;
  }

  stop(): void {
    this.#isStopped = true;
    this.#nextCheck?.timer.cancel();
    this.#step?.waiting.abort();
  }

  #checkAfter(afterMs: number): void {
    const { carried, clock } = this.#with;
    const isPlanned = this.#nextCheck !== undefined && this.#nextCheck.afterMs <= afterMs;
    if (this.#isStopped || carried.writtenBytes === 0 || isPlanned) return;
    this.#nextCheck?.timer.cancel();
    const timer = clock.after(afterMs, () => {
      this.#nextCheck = undefined;
      this.#check().catch((error: unknown) => this.#failed(error));
    });
    this.#nextCheck = { timer, afterMs };
  }

  /** Begins the next step. A step that still waits for its turn gives way to a more urgent one. */
  async #check(): Promise<void> {
    const { group, clock } = this.#with;
    if (!group.isLeader) this.#erasure.endRun();
    if (!group.isLeader && !group.status.isStorageRefusing) return;
    const situation = await this.#situation();
    const task = this.#taskFor(situation);
    // Appends keep waiting while the next step does not fit: the last one will free its space.
    const mustHold = nextTask(situation, this.#previous)?.holdsAppends === true && this.#failure === undefined;
    if (!mustHold && this.#holdsUntilMs !== undefined) this.#with.onRoom?.();
    if (!mustHold) this.#holdsUntilMs = undefined;
    else if (task !== undefined) this.#holdsUntilMs ??= clock.monotonicMs() + holdMsMax;
    if (this.#step !== undefined) {
      if (task !== undefined && task.urgency > this.#step.task.urgency) this.#step.waiting.abort();
    } else if (task !== undefined) {
      await this.#takeStep(task);
    } else if (group.isLeader && !this.#isStopped) {
      this.#failure = undefined;
      const isErased = (await this.#erasure.reasonAfter(this.#with.state.start)) !== undefined;
      // Otherwise retention removes the freed segments.
      if (isErased || isTight(situation)) await this.#oldest.trim();
    }
  }

  async #situation(): Promise<Situation> {
    const { log, carried, group } = this.#with;
    const { segmentBytes, surplusParts } = this.#settings;
    const free = await this.#disks.measure();
    const unusedBytes = await this.#oldest.unusedBytes();
    const { base, bytes } = this.#oldest.held[0]!;
    const recent = log.segments.at(-lagSegments)?.base.index ?? 0;
    return {
      // Earlier releases wrote larger segments.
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
    const { free, segmentBytes } = situation;
    const task = nextTask(situation, this.#previous);
    const copiesSegment = task !== undefined && task.kind !== 'gathering';
    const copyBytes = copiesSegment && isTight(situation) ? this.#oldest.copyBytes : 0;
    this.#missingBytes = 0;
    if (copyBytes <= free.forCopiesBytes) return this.#with.group.isLeader && !this.#isStopped ? task : undefined;
    // Later steps may copy more than this one.
    if (cleanShortDisk(situation) !== undefined)
      this.#missingBytes = Math.ceil(copyBytes + segmentBytes - free.forCopiesBytes);
    this.#checkAfter(retryAfterMs);
    return undefined;
  }

  async #takeStep(task: Task): Promise<void> {
    const { budget, clock } = this.#with;
    const waiting = new AbortController();
    const { signal } = waiting;
    this.#step = { task, waiting };
    try {
      await budget.run({ kind: task.kind, urgency: task.urgency, signal }, () => this.#run(task));
      this.#failure = undefined;
      if (this.#holdsUntilMs !== undefined) this.#holdsUntilMs = clock.monotonicMs() + holdMsMax;
    } catch (error) {
      if (error !== signal.reason) throw error;
    } finally {
      this.#step = undefined;
    }
    this.#checkAfter(checkAfterMs);
  }

  /** @returns the size of the copies */
  async #run({ kind }: Task): Promise<number> {
    const { state, log } = this.#with;
    // The wait for the turn may have been long.
    const situation = await this.#situation();
    if (this.#taskFor(situation)?.kind !== kind) return 0;
    this.#previous = kind;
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

  #failed(error: unknown): void {
    // Without a repair, each later step would stop at the same entry.
    if (error instanceof LogError && error.damage !== undefined) this.#with.reportDamage();
    const isOvertaken = error instanceof LogError && error.code === 'out-of-range';
    // The leader has changed or is overloaded, or a trim has come first.
    const isPassing = isOvertaken || error instanceof ReplicatedLogError || error instanceof RaftError;
    if (isPassing) this.#checkAfter(retryAfterMs);
    else this.#failure = error;
  }
}
