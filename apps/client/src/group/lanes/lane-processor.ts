import type { Progress } from '@commitlog/api/client';
import { allSlots, type groupsV1, isKeyLane, type WaitReason } from '@commitlog/api/client';
import type { RecordView } from '@commitlog/record';
import { wantedOf } from '../../read/log-reading.js';
import type { StoredBatch } from '../../read/stream.js';
import { Changes } from '../../waiting/changes.js';
import type { CrashRecovery } from '../dead-letters/crash-recovery.js';
import type { LettersAhead } from '../dead-letters/letters-ahead.js';
import type { KeptJobs } from '../membership/kept-jobs.js';
import type { LaneHooks, Processor } from '../processor.js';
import type { JobNotes } from '../progress/job-notes.js';
import type { LogCursor } from '../reading/log-cursor.js';
import type { ReadAhead, ReadAheadComponents } from '../reading/read-ahead.js';
import type { AttemptOutcome, RecordAttempt } from '../record-attempt.js';
import type { KeyRate } from './key-rate.js';
import type { Lane } from './lane.js';
import { LaneSearch, type SearchingWorker } from './lane-search.js';
import { type LaneSettings, Lanes, type LanesComponents } from './lanes.js';
import { SecondRead } from './second-read.js';

/** What a `LaneProcessor` needs of its `LogWorker`. */
interface LaneWorker extends SearchingWorker {
  readonly isOver: boolean;
  readonly isStopping: boolean;
  readonly kept: KeptJobs | undefined;
  readonly letters: LettersAhead;
  readonly notes: JobNotes;
  readonly partners: { readonly workers: ReadonlySet<{ readonly processor: Processor }> };
  readonly position: LogCursor;
  readonly recovery: CrashRecovery | undefined;
  changed(): Promise<void>;
  openRead(offset: number, how: Pick<ReadAheadComponents, 'budget' | 'onArrived' | 'onSkipped'>): ReadAhead;
  processed(offset: number): void;
}

export interface LaneProcessorComponents extends Pick<LanesComponents, 'clock' | 'memories' | 'total'> {
  readonly attempt: RecordAttempt;
  readonly rate: KeyRate | undefined;
  /** The log waits, because this many lanes do. It is called with each report. */
  readonly onFull: (waiting: number) => void;
  readonly onDefect: (error: unknown) => void;
}

/** The batch of the main read whose records are being divided among the lanes. */
interface Input {
  readonly batch: StoredBatch;
  readonly views: Iterator<RecordView, void>;
  next: RecordView | undefined;
}

/**
 * Runs the handlers of several lanes of a log at the same time. The ready lane with the lowest
 * offset goes first, and the main read advances only when no lane can use a free slot. Failing
 * lanes take turns with each other. While others have work, they get at most every second start
 * and about half of the running handlers, because their handlers may be slow.
 */
export class LaneProcessor implements Processor, LaneHooks {
  readonly lanes: LaneHooks = this;
  readonly #settings: LaneSettings;
  readonly #worker: LaneWorker;
  readonly #with: LaneProcessorComponents;
  /** The input is used up, or the worker stops. */
  readonly #changes = new Changes();
  #lanes: Lanes;
  #secondRead: SecondRead;
  #search: LaneSearch | undefined;
  #input: Input | undefined;
  /** Includes the records whose dead letters are being written. */
  #running = 0;
  #runningFailing = 0;
  #wasLastStartFailing = false;
  #awaitsOpening = false;
  #awaitsSave = false;

  constructor(settings: LaneSettings, worker: LaneWorker, components: LaneProcessorComponents) {
    this.#settings = settings;
    this.#worker = worker;
    this.#with = components;
    [this.#lanes, this.#secondRead] = this.#newLanes();
    const { saves } = worker;
    if (saves.restored !== undefined) this.#lanes.restore(saves.restored, worker.cursor);
    this.#search = this.#newSearch();
    void this.#followWorker();
  }

  progress(): Progress | undefined {
    const { progress } = this.#lanes;
    const waiting = this.#worker.retries.size;
    // Running lanes end by themselves.
    if (waiting <= this.#running || !this.#isFull) return progress;
    this.#with.onFull(waiting);
    return progress && { ...progress, isFull: true };
  }

  obstacle(): WaitReason | undefined {
    const { ready, all } = this.#lanes;
    if (this.#running === this.#settings.running) return undefined;
    if (ready.length > 0) return this.#awaitsSave ? 'unsaved-progress' : undefined;
    if (this.#isFull) return 'unfinished';
    if (this.#running > 0) return undefined;
    if (all.some(({ isBlocked }) => isBlocked)) return 'handover';
    return all.some(({ isPaced }) => isPaced) ? 'rate' : undefined;
  }

  get #isFull(): boolean {
    return this.#input?.next !== undefined && this.#lanes.isFullFor(this.#input.next);
  }

  endSearch(): boolean {
    if (this.#search?.isOver) this.#search = undefined;
    return this.#search === undefined;
  }

  async process(batch: StoredBatch): Promise<void> {
    this.#worker.position.passGapsBefore(batch.firstOffset);
    this.#input = { batch, views: wantedOf(batch), next: undefined };
    this.#advance();
    while (this.#input !== undefined && !this.#worker.isStopping) await this.#changes.next();
    this.#input = undefined;
  }

  async settled(): Promise<void> {
    while (this.#running > 0) await this.#changes.next();
  }

  keepJobs(handlers: number): groupsV1.KeptJob[] | undefined {
    if (handlers !== this.#running) return undefined;
    this.#freeze();
    return this.#runningLanes.map(({ offset, hash }) => ({ offset: BigInt(offset), lane: BigInt(hash) }));
  }

  originOf(offset: number): number | undefined {
    return this.#runningLanes.find((lane) => lane.offset === offset)?.originOffset;
  }

  isRunning(lane: number): boolean {
    return !this.#worker.isOver && this.#lanes.isRunning(lane);
  }

  laneFreed(lane: number): void {
    // At once, or a partner with many records of this key would take it again.
    if (this.#lanes.unblock(lane)) this.#advance();
  }

  retryChanged(lane: number, offset: number): void {
    this.#lanes.retryChanged(lane, offset);
  }

  renewed(): void {
    this.#secondRead.confirmed();
  }

  sought(): void {
    this.close();
    [this.#lanes, this.#secondRead] = this.#newLanes();
    this.#search &&= this.#newSearch();
  }

  close(): void {
    this.#freeze();
    for (const abandoned of this.#runningLanes) this.#freeForPartners(abandoned);
  }

  get #runningLanes(): readonly Lane[] {
    return this.#lanes.all.filter(({ state }) => state === 'running');
  }

  /** Whether the key of a lane is in process in a replay, in its source, or in a former share. */
  #isBusyElsewhere({ hash }: Lane): boolean {
    const { notes, partners } = this.#worker;
    if (notes.isBusy(hash)) return true;
    if (partners.workers.size === 1 || !isKeyLane(this.#settings.by, hash)) return false;
    return [...partners.workers].some(({ processor }) => processor.lanes!.isRunning(hash));
  }

  #freeForPartners({ hash }: Lane): void {
    const { workers } = this.#worker.partners;
    for (const { processor } of workers) if (processor !== this) processor.lanes!.laneFreed(hash);
  }

  #freeze(): void {
    this.#secondRead.close();
    this.#lanes.close();
  }

  #newSearch(): LaneSearch | undefined {
    const { recovery } = this.#worker;
    return recovery && new LaneSearch(this.#settings.running, this.#worker, recovery, this.#lanes);
  }

  #newLanes(): [Lanes, SecondRead] {
    const { clock, memories, total } = this.#with;
    const worker = this.#worker;
    const { retries, assigned } = worker;
    const { slots = allSlots } = assigned;
    const lanes = new Lanes(this.#settings, { clock, retries, memories, total, slots, onDue: this.#advance });
    const secondRead = new SecondRead({
      clock,
      lanes,
      open: (offset, how) => worker.openRead(offset, how),
      onRefilled: this.#advance,
      onSkipped: (count) => worker.position.countSkipped(count),
    });
    return [lanes, secondRead];
  }

  async #followWorker(): Promise<void> {
    // The worker is still being constructed.
    let change = Promise.resolve();
    while (!this.#worker.isOver) {
      await change;
      // A handler may pause or close its consumer at once.
      change = this.#worker.changed();
      this.#advance();
    }
  }

  /** Does all that is possible without waiting. */
  readonly #advance = (): void => {
    const worker = this.#worker;
    try {
      worker.processed(this.#lanes.cursor);
      while (!worker.isStopping && this.#step());
      worker.processed(this.#lanes.cursor);
    } catch (error) {
      this.#with.onDefect(error);
    }
    this.#lanes.makeRoom();
    if (worker.isStopping) this.#changes.notify();
    else this.#secondRead.check();
  };

  /** Starts a handler, or takes a record from the main read. @returns false if it must wait */
  #step(): boolean {
    const { ready } = this.#lanes;
    const free = this.#settings.running - this.#running;
    if (free === 0 || this.#search?.isBusy) return false;
    if (ready.length === 0) return this.#takeInput();
    if (this.#search?.isNarrow) return (!this.#lanes.hasReady(free) && this.#takeInput()) || this.#startInTurn();
    if (!ready[0]!.isFailing) return this.#start(ready[0]!);
    if (this.#wasLastStartFailing || 2 * this.#runningFailing > this.#running) {
      const healthy = ready.find(({ isFailing }) => !isFailing);
      if (healthy === undefined ? this.#takeInput() : this.#start(healthy)) return true;
    }
    // The lane whose turn it is may be too far from the cursor.
    return this.#start(longestReadyOf(ready)) || (!this.#search?.isBusy && this.#start(ready[0]!));
  }

  #startInTurn(): boolean {
    const { ready } = this.#lanes;
    return this.#start(this.#worker.saves.isStored ? longestReadyOf(ready) : ready[0]!);
  }

  #takeInput(): boolean {
    const input = this.#input;
    if (input === undefined) return false;
    input.next ??= input.views.next().value ?? undefined;
    if (input.next === undefined) {
      this.#input = undefined;
      this.#changes.notify();
      return false;
    }
    if (this.#search?.holdsBack(input.next.offset) || !this.#lanes.add(input.next, input.batch)) return false;
    input.next = undefined;
    return true;
  }

  #start(lane: Lane): boolean {
    if (this.#isBusyElsewhere(lane)) {
      this.#lanes.block(lane);
      return true;
    }
    const { log } = this.#worker.assigned;
    const rate = isKeyLane(this.#settings.by, lane.hash) ? this.#with.rate : undefined;
    const waitMs = rate?.waitMs(log, lane.hash) ?? 0;
    if (waitMs > 0) {
      this.#lanes.pace(lane, waitMs);
      return true;
    }
    // After a join of shares, a lane may be too far ahead of the main read.
    if (!this.#mayStart(lane)) return this.#awaitsSave && lane.offset >= this.#lanes.front && this.#takeInput();
    const { view, place } = lane.records.peek()!;
    // A search for a crash may delay the attempt, and the rate counts from its real start.
    const attempt = (): ReturnType<RecordAttempt> => {
      rate?.started(log, lane.hash);
      return this.#with.attempt(view, place);
    };
    this.#lanes.started(lane);
    this.#running += 1;
    if (lane.isFailing) this.#runningFailing += 1;
    this.#wasLastStartFailing = lane.isFailing;
    const outcome = this.#search?.run(lane, attempt) ?? attempt();
    if (typeof outcome === 'string') this.#ended(lane, outcome);
    else {
      const ended = (late: AttemptOutcome): void => {
        this.#ended(lane, late);
        this.#freeForPartners(lane);
        this.#advance();
      };
      const failed = (defect: unknown): void => {
        this.#with.onDefect(defect);
        ended('unfinished');
      };
      outcome.then(ended, failed).catch(this.#with.onDefect);
    }
    return true;
  }

  #mayStart({ offset }: Lane): boolean {
    const worker = this.#worker;
    if (!worker.letters.prepare(worker.cursor, offset + 1)) return false;
    this.#awaitsSave = !worker.saves.admits(offset - this.#lanes.cursor, this.#running);
    if (this.#awaitsSave) return false;
    if (this.#search?.savesFirst(this.#advance)) return false;
    if (worker.isOpen) return true;
    if (!this.#awaitsOpening) void this.#awaitOpening();
    return false;
  }

  async #awaitOpening(): Promise<void> {
    this.#awaitsOpening = true;
    await this.#worker.opened();
    this.#awaitsOpening = false;
    this.#advance();
  }

  #ended(lane: Lane, outcome: AttemptOutcome): void {
    const worker = this.#worker;
    this.#running -= 1;
    if (lane.isFailing) this.#runningFailing -= 1;
    if (worker.kept !== undefined) {
      if (outcome === 'handled') worker.kept.handled(lane.offset);
      else worker.kept.unfinished(lane.offset, worker.retries.get(lane.offset));
    } else if (outcome === 'unfinished') worker.letters.unfinished(lane.offset);
    else if (!worker.isOver) {
      worker.letters.finished(lane.offset);
      worker.notes.finished(lane.offset);
      worker.saves.finished();
    }
    this.#lanes.ended(lane, outcome);
    worker.processed(this.#lanes.cursor);
  }
}

function longestReadyOf(ready: readonly Lane[]): Lane {
  return ready.reduce((longest, lane) => (lane.sinceMs < longest.sinceMs ? lane : longest));
}
