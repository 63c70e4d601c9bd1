import type { groupsV1, WaitReason } from '@commitlog/api/client';
import { sleep, type Timer } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import type { HandlerContext } from '../public/handler.js';
import { Changes } from '../waiting/changes.js';
import type { CrashRecovery } from './dead-letters/crash-recovery.js';
import { LettersAhead } from './dead-letters/letters-ahead.js';
import { type HandlerCall, HandlerCalls, type HandlerLimits } from './handlers/handler-calls.js';
import { HandlerContexts } from './handlers/handler-contexts.js';
import { gateOf, type HandlerGate } from './handlers/handler-gate.js';
import type { HandlerLimit } from './handlers/handler-limit.js';
import { KeptJobs } from './membership/kept-jobs.js';
import { abandonMs, type LogReport, type LogWork } from './membership/member.js';
import type { Processor } from './processor.js';
import { JobNotes } from './progress/job-notes.js';
import { LogStatus } from './progress/log-status.js';
import { type CallRoom, ProgressSaves, type ProgressSavesComponents } from './progress/progress-saves.js';
import { Retries } from './progress/retries.js';
import { BatchFeed } from './reading/batch-feed.js';
import { LogCursor } from './reading/log-cursor.js';
import { LogSeek, type UnfinishedSeek } from './reading/log-seek.js';
import { ReadAhead, type ReadAheadComponents } from './reading/read-ahead.js';
import type { ReplayReading } from './reading/replay-reading.js';
import type { GroupWorld } from './world.js';

/** All workers that a consumer has for one log: see `LogWorkers`. */
export interface Partners {
  readonly workers: ReadonlySet<LogWorker>;
  readonly limit: HandlerLimit;
}

export interface LogWorkerComponents extends ProgressSavesComponents {
  readonly limits: HandlerLimits & { readonly delayMs: number; readonly retryMs: { readonly max: number } };
  /** Shared by all logs of the consumer. */
  readonly handlerLimit: HandlerLimit | undefined;
  readonly partners: Partners;
  /** See `LogWorkers.awaitsSeek`. */
  readonly awaitsSeek: () => boolean;
  /** Whether a note may make a record a dead letter. */
  readonly mayGiveUp: (offset: number) => boolean;
  readonly world: Pick<GroupWorld, 'clock' | 'random' | 'read'>;
  readonly reading: Pick<ReadAheadComponents, 'turns' | 'budget' | 'onError'>;
  /** Present if the worker replays dead letters. It reads them in place of the log. */
  readonly replay?: ReplayReading | undefined;
  /** Until when handlers may start. */
  readonly member: { readonly leaseEndMs: number };
  readonly processorOf: (worker: LogWorker) => Processor;
  readonly recoveryOf: (worker: LogWorker, gate: HandlerGate) => CrashRecovery;
  readonly onSkipped: (count: number) => void;
  /** A handler runs very long, or was abandoned. */
  readonly onError: (error: CommitlogError) => void;
  /** All handlers have ended or were abandoned, and none will start. */
  readonly onEnded: () => void;
  /** Reports a defect. */
  readonly onDefect: (error: unknown) => void;
}

/**
 * Time that handlers may take without a pause, in ms. Handlers that do not wait for anything would
 * otherwise keep the process from extending its lease.
 */
export const sliceMs = 50;

/**
 * Owns a log while a member has it, and holds the parts that work on it. Its loop has the feed pass
 * one batch after the other to the processor. The processor asks the worker before it starts a
 * handler, because the lease, a pause, a seek or a limit may forbid that. The member tells the
 * worker what becomes of the log, and sends its reports to the coordinator.
 *
 * Each part declares the members that it uses as an interface of its own, such as `FedWorker`.
 *
 * Anything that may end a wait notifies `#changes`, and each wait then checks its own condition.
 */
export class LogWorker implements LogWork {
  readonly assigned: groupsV1.AssignedLog;
  readonly contexts: HandlerContexts;
  readonly feed: BatchFeed;
  readonly letters: LettersAhead;
  readonly position: LogCursor;
  readonly processor: Processor;
  readonly retries: Retries;
  readonly saves: ProgressSaves;
  readonly status: LogStatus;
  readonly notes: JobNotes;
  readonly partners: Partners;
  /** Set when the log was released while handlers still ran. */
  kept: KeptJobs | undefined;
  /** Only if owners of the log were lost. */
  readonly recovery: CrashRecovery | undefined;
  readonly #with: LogWorkerComponents;
  readonly #changes = new Changes();
  readonly #running: Promise<void>;
  readonly #gate: HandlerGate;
  readonly #calls: HandlerCalls;
  readonly #seek: LogSeek;
  readonly #abandoned = new Changes();
  #abandonment: { readonly atMs: number; readonly timer: Timer } | undefined;
  /** When a reset has begun this worker. */
  #resetMs: number | undefined;
  #isDeleted = false;
  #isOver = false;
  /** When the lease was last checked. That is the start of a handler, and saves a clock reading. */
  #checkedMs = 0;
  #sliceEndMs = 0;
  #isPaused: boolean;
  #isEnding = false;
  #isLost = false;

  constructor(assigned: groupsV1.AssignedLog, isPaused: boolean, components: LogWorkerComponents) {
    this.assigned = assigned;
    this.letters = new LettersAhead(assigned);
    this.#with = components;
    this.#isPaused = isPaused;
    this.contexts = new HandlerContexts(assigned);
    const { world, reading, replay, limits, handlerLimit, processorOf } = components;
    this.position = new LogCursor(assigned, {
      owesWarning: (offset) => this.processor.results?.owesWarning(offset) === true,
      onPassedGap: () => this.feed.passedGap(),
      onSkipped: (count) => {
        // The next owner reports them.
        if (!this.#isLost) components.onSkipped(count);
      },
    });
    this.#seek = new LogSeek({ position: this.position, letters: this.letters });
    this.retries = new Retries(world.clock, limits.retryMs.max);
    this.saves = new ProgressSaves(assigned.progress, this.retries, components);
    this.notes = new JobNotes(this, components.mayGiveUp);
    this.partners = components.partners;
    this.status = new LogStatus(world.clock, this.retries);
    for (const { offset, retry } of this.saves.formerLanes) if (retry) this.retries.restore(offset, retry);
    const gate = gateOf(world.clock);
    this.#gate = gate;
    this.recovery = assigned.losses ? components.recoveryOf(this, gate) : undefined;
    this.#calls = new HandlerCalls(assigned.log, components.limits, {
      clock: world.clock,
      onError: components.onError,
      onEnded: (call) => {
        this.contexts.ended(call);
        // A handler that has timed out may still run, and end the process.
        if (call.timeoutError === undefined) this.recovery?.withdraw();
        if (this.recovery !== undefined && this.busySinceMs === undefined) this.touch();
        gate.handlerEnded();
        handlerLimit?.ended(this);
        this.partners.limit.ended(this);
      },
    });
    gate.add(this);
    const processor = processorOf(this);
    this.processor = processor;
    this.notes.update(assigned);
    if (assigned.epoch === assigned.resetEpoch && replay === undefined) this.#resetMs = world.clock.monotonicMs();
    this.feed = new BatchFeed({ delayMs: replay === undefined ? limits.delayMs : 0, hasLanes: this.#hasLanes }, this, {
      clock: world.clock,
      budget: reading.budget,
      processor,
      replay,
      // A batch arrives by an event of the process, so other events have had their turn.
      onWoken: () => this.#beginSlice(),
    });
    const abandoned = this.#abandoned.next().then(() => this.#leaveBehind(processor));
    this.#running = Promise.race([this.#run(processor), abandoned])
      .catch(components.onDefect)
      .then(() => this.#ended());
  }

  // The loop, and the seeks that interrupt it.

  async #run(processor: Processor): Promise<void> {
    for (;;) {
      if (this.isStopping) {
        await processor.settled();
        this.#applySeek();
        if (this.#isEnding) return;
      }
      this.#reachSought();
      await this.feed.next();
    }
  }

  /** Continues at `offset`, once no handler is running. */
  seek(offset: number): void {
    this.#seek.request(offset);
    this.#changes.notify();
  }

  /** The part of the last seek that a next owner would not do. */
  get unfinishedSeek(): UnfinishedSeek | undefined {
    return this.#seek.unfinished;
  }

  #applySeek(): void {
    // An abandoned handler may end much later.
    if (this.#isOver) return;
    const offset = this.#seek.begin();
    this.#reachSought();
    if (offset === undefined) return;
    this.position.forgetGaps();
    this.processor.sought?.();
    this.retries.clear();
    this.notes.clear();
    this.saves.discard();
    this.feed.ahead.seek(offset);
  }

  #reachSought(): void {
    if (!this.#isLost) this.#seek.reach(this.endOffset);
  }

  /** Begins a read of the log, or of the dead letters that this worker replays. */
  openRead(offset: number, how: Pick<ReadAheadComponents, 'budget' | 'onArrived' | 'onSkipped'>): ReadAhead {
    const { world, reading } = this.#with;
    const replay = this.#with.replay?.fork();
    const read: GroupWorld['read'] = (log, from) => replay?.read(from.offset, from.signal) ?? world.read(log, from);
    const { clock, random } = world;
    return new ReadAhead(this.assigned, offset, { ...reading, ...how, world: { clock, random, read } });
  }

  // When a handler may start.

  /** Whether a handler may start at this moment. If not, {@link opened} waits. */
  get isOpen(): boolean {
    if (!this.isReady || this.#checkedMs >= this.#sliceEndMs || !this.partners.limit.admits(this)) return false;
    return this.#with.handlerLimit?.admits(this) ?? true;
  }

  /** As `isOpen`, for callers that let other events of the process run by themselves. */
  get isReady(): boolean {
    if (this.#isPaused || this.isStopping || this.saves.isDiscarding || !this.#gate.admits(this)) return false;
    if (this.assigned.slots !== undefined && this.#with.awaitsSeek()) return false;
    this.#checkedMs = this.#with.world.clock.monotonicMs();
    return this.#checkedMs < this.#with.member.leaseEndMs;
  }

  /** Resolves with true once a handler may start, and with false if none may start any more. */
  async opened(): Promise<boolean> {
    const { clock } = this.#with.world;
    while (!this.isStopping) {
      if (this.isOpen) return true;
      if (clock.monotonicMs() >= this.#sliceEndMs) await this.#rest();
      else await this.#changes.next();
    }
    return false;
  }

  /**
   * As {@link opened}, but a dead letter needs no free handler. It is also written while the log is
   * given up, because the next owner would repeat the last attempt.
   */
  async mayWriteLetter(): Promise<boolean> {
    while (!this.isReady && !this.isStopping) await this.#changes.next();
    if (!this.isStopping) return true;
    const { world, member } = this.#with;
    return !this.#isLost && !this.#seek.isRequested && world.clock.monotonicMs() < member.leaseEndMs;
  }

  /** Whether the log can still be changed for this worker. Waits while the lease is not sure. */
  async owned(): Promise<boolean> {
    const { world, member } = this.#with;
    while (!this.#isLost) {
      if (world.clock.monotonicMs() < member.leaseEndMs) return true;
      await this.#changes.next();
    }
    return false;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  set isPaused(isPaused: boolean) {
    this.#isPaused = isPaused;
    this.#changes.notify();
  }

  /** Whether the log is being given up: the consumer closes, or the log moves. */
  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** Whether the batch in process must be given up. */
  get isStopping(): boolean {
    return this.#isEnding || this.#seek.isRequested;
  }

  get #obstacle(): WaitReason | undefined {
    if (this.#isPaused) return 'paused';
    if (!this.letters.isKnown) return 'letter-search';
    if (this.saves.isDiscarding) return 'unsaved-progress';
    if (!this.#gate.admits(this)) return 'crash-search';
    if (this.#with.handlerLimit?.holdsUp(this)) return 'max-handlers';
    if (this.feed.isDelaying) return 'delay';
    return this.processor.obstacle?.();
  }

  /** Lets timers and other events of the process run. */
  async #rest(): Promise<void> {
    await sleep(0, this.#with.world.clock);
    this.#beginSlice();
  }

  #beginSlice(): void {
    this.#sliceEndMs = this.#with.world.clock.monotonicMs() + sliceMs;
  }

  // Calls of handlers.

  /**
   * Calls a handler, right after {@link isOpen}.
   *
   * @param offset of its first record
   */
  call<I, R>(
    offset: number,
    handler: (input: I, context: HandlerContext) => R | PromiseLike<R>,
    input: I,
  ): R | Promise<R> {
    const retry = this.retries.get(offset);
    // The attempts of a held record are its deaths.
    const total = 1 + (retry?.attempts ?? 0) + (retry?.isHeld ? 0 : (this.recovery?.deathsAt(offset) ?? 0));
    this.#with.handlerLimit?.started(this);
    this.partners.limit.started(this);
    return this.#calls.run(this.originOf(offset), this.#checkedMs, (call) =>
      handler(input, this.contexts.of(call, total)),
    );
  }

  /** A loop gets a record, right after {@link isReady}. It counts as a running handler. */
  beginCall(offset: number): HandlerCall {
    return this.#calls.begin(offset, this.#checkedMs);
  }

  endCall(call: HandlerCall): void {
    this.#calls.end(call);
  }

  /** The offset that the program sees. A replay counts the offsets of the dead-letter log. */
  originOf(offset: number): number {
    const { replay } = this.#with;
    return replay === undefined ? offset : (this.processor.lanes?.originOf(offset) ?? replay.originOf(offset));
  }

  /** All records before `offset` are processed. */
  processed(offset: number): void {
    if (this.kept === undefined && (!this.#isOver || !this.#isLost)) this.position.advanceTo(offset);
  }

  /** When the oldest running handler has started; `undefined` if none runs. */
  get busySinceMs(): number | undefined {
    return this.#calls.oldest?.startMs;
  }

  get slowHandler(): groupsV1.SlowHandler | undefined {
    return this.#calls.slow;
  }

  // Waits for the processor and the other parts.

  /** Resolves when something has changed: {@link isOpen}, {@link isStopping}, or by `touch`. */
  changed(): Promise<void> {
    return this.#changes.next();
  }

  touch(): void {
    this.#changes.notify();
  }

  /** Waits before another attempt. Returns early when no handler may start any more. */
  async pause(delayMs: number, isDone: () => boolean = () => false): Promise<void> {
    let isOver = false;
    const timer = this.#with.world.clock.after(delayMs, () => {
      isOver = true;
      this.#changes.notify();
    });
    while (!isOver && !this.isStopping && !isDone()) await this.#changes.next();
    timer.cancel();
  }

  /** Pauses until no handler is running. Only during a search, whose handlers touch the worker. */
  untilIdle(msMax: number): Promise<void> {
    return this.pause(msMax, () => this.busySinceMs === undefined);
  }

  /** Pauses until no time is left. Timers may fire early, and cannot wait for a month. */
  async waitWhile(leftMs: () => number): Promise<void> {
    while (leftMs() > 0 && !this.isStopping) await this.pause(leftMs(), () => leftMs() === 0);
  }

  /** Waits until a record is due again. After crashes, it also waits until the record is alone. */
  async beforeRetry(offset: number): Promise<void> {
    await this.waitWhile(() => this.retries.waitMs(offset));
    await this.recovery?.isolate();
  }

  // What the member says about the log (`LogWork`), and the end of the worker.

  lapsed(): void {
    if (!this.contexts.signal.aborted) this.contexts.abort(new Error('the lease of the consumer has ended'));
    this.#changes.notify();
  }

  renewed(): void {
    if (!this.#isLost) this.contexts.renew();
    this.feed.ahead.confirmed();
    this.processor.lanes?.renewed();
    if (this.#resetMs !== undefined) this.#passHangingPartners(this.#resetMs);
    this.#changes.notify();
  }

  /** A reset also gets a log past a handler of its replay that never ends. */
  #passHangingPartners(resetMs: number): void {
    if (this.#with.world.clock.monotonicMs() < resetMs + abandonMs) return;
    this.#resetMs = undefined;
    const { workers, limit } = this.partners;
    if (!this.#hasLanes) for (const other of workers) if ((other.busySinceMs ?? resetMs) < resetMs) limit.remove(other);
  }

  lost(): void {
    this.#isLost = true;
    this.contexts.abort(new Error('the group has given the log to another consumer, or was reset'));
    this.recovery?.release();
    this.#changes.notify();
  }

  deleted(): void {
    this.#isDeleted = true;
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.feed.ahead.close();
    this.#changes.notify();
    await this.#running;
  }

  keepJobs(countMax: number): KeptJobs | undefined {
    const { count } = this.#calls;
    const isBound = this.#isLost || this.#isDeleted || this.#seek.isRequested || this.recovery?.isAlone;
    if (isBound || count === 0 || count > countMax) return undefined;
    const jobs = this.processor.lanes?.keepJobs(count);
    this.kept = jobs && new KeptJobs(this.assigned, jobs, this.#with.syncSoon);
    return this.kept;
  }

  abandon(afterMs: number): void {
    const { clock } = this.#with.world;
    const atMs = clock.monotonicMs() + afterMs;
    if (this.#isOver || (this.#abandonment !== undefined && this.#abandonment.atMs <= atMs)) return;
    this.contexts.abort(new Error('the consumer was closed'));
    this.lost();
    this.#abandonment?.timer.cancel();
    this.#abandonment = { atMs, timer: clock.after(afterMs, () => this.#abandoned.notify()) };
  }

  #leaveBehind(processor: Processor): void {
    // Closes the output of `transform`.
    void processor.settled();
    const offset = this.#calls.oldest?.offset;
    if (offset === undefined) return;
    const message = `the consumer no longer waits for the handler for offset ${offset} of ${this.assigned.log}, which is still running. Let handlers end when their signal is aborted`;
    this.#with.onError(new CommitlogError('DEADLINE_EXCEEDED', message, { retryable: true, offset }));
  }

  #ended(): void {
    this.#isOver = true;
    this.#abandonment?.timer.cancel();
    this.#calls.close();
    this.#gate.remove(this);
    this.#with.handlerLimit?.remove(this);
    this.processor.close?.();
    this.partners.limit.remove(this);
    this.kept?.abandon();
    if (this.#isDeleted && this.#unfinishedCount > 0) this.#with.onSkipped(this.#unfinishedCount);
    this.#with.onEnded();
  }

  /** Whether the cursor is final. */
  get isOver(): boolean {
    return this.#isOver;
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  // The position, and the reports to the coordinator.

  report(room: CallRoom): LogReport {
    const { lanes, results } = this.processor;
    const begunOffset = Math.max(results?.begunOffset ?? 0, this.cursor);
    const { cursor } = this.heldBack ?? this;
    const recovery = this.recovery?.report(this.processor);
    const progress = lanes === undefined ? this.retries.progressFrom(this.cursor) : lanes.progress();
    const notes = this.notes.report();
    const isAwaited = this.#isOver || this.kept !== undefined || recovery?.isOver === false;
    const [isNeeded, mayWait] = [isAwaited || this.retries.size > 0, !isAwaited && notes === undefined];
    return {
      slowHandler: this.slowHandler ?? this.processor.heldUpBy?.(),
      recovery,
      hasBegun: true,
      progress: this.saves.report({ progress, cursor, isNeeded, mayWait }, room),
      ...this.letters.report(cursor),
      ...notes,
      ...this.status.report({ obstacle: this.#obstacle, isRunning: this.busySinceMs !== undefined, progress }),
      ...(this.#isOver && begunOffset > cursor && { unfinishedOffset: BigInt(begunOffset) }),
    };
  }

  saved(now: groupsV1.AssignedLog | undefined): void {
    if (now?.epoch === this.assigned.epoch) this.saves.saved(now.progress);
    if (now?.epoch === this.assigned.epoch && !this.#isEnding) this.notes.update(now);
    this.recovery?.saved();
    this.letters.saved();
    this.#changes.notify();
  }

  get cursor(): number {
    return this.position.offset;
  }

  get heldBack(): LogWork['heldBack'] {
    return this.position.heldBack;
  }

  get skipped(): number {
    return this.position.skipped;
  }

  get hasUnsavedProgress(): boolean {
    return this.saves.isBehind;
  }

  get crowdedReports(): number {
    return this.saves.crowdedReports;
  }

  /** The end of the log, by the last response. */
  get endOffset(): number | undefined {
    return this.feed.ahead.endOffset;
  }

  /** Number of records after the cursor, by the last response; `undefined` before the first. */
  get lag(): number | undefined {
    const { endOffset } = this.feed.ahead;
    return endOffset === undefined ? undefined : Math.max(0, endOffset - this.cursor);
  }

  /** Number of records that are left to process, by the last response. */
  get #unfinishedCount(): number {
    const { front = this.cursor, lanes = [] } = this.processor.lanes?.progress() ?? {};
    const unread = this.position.ownOf(Math.max(0, (this.endOffset ?? 0) - front));
    return lanes.reduce((sum, { count = 1 }) => sum + count, unread);
  }

  get #hasLanes(): boolean {
    return this.processor.lanes !== undefined;
  }
}
