import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import type { groupsV1 } from '@commitlog/api/client';
import { lettersNameOf, progressFormatOf } from '@commitlog/api/client';
import type { RecordView } from '@commitlog/record';
import { TaskLimit } from '@commitlog/runtime';
import { shellWord } from '@commitlog/runtime/internal';
import { type ConsumerObserver, unobserved } from '../connection/consumer-observer.js';
import { CommitlogError } from '../errors.js';
import { closed, invalid } from '../failures.js';
import type { BatchOptions, ConsumedLog, ConsumedRecord, Consumer, TransformTarget } from '../public/consumer.js';
import type { HandlerContext, TransformOutput } from '../public/handler.js';
import type { BatchPlace, LogRecord, RecordBatch } from '../public/record.js';
import type { TransactOutput } from '../public/transactions.js';
import { decode } from '../read/log-reading.js';
import { Changes } from '../waiting/changes.js';
import { isThenable } from '../waiting/thenable.js';
import { BatchProcessor, type BatchProcessorInit } from './batch-processor.js';
import { ConsumerEvents } from './consumer-events.js';
import { Attempts } from './dead-letters/attempts.js';
import { CrashRecovery } from './dead-letters/crash-recovery.js';
import { HandlerLimit } from './handlers/handler-limit.js';
import { guardingHeld } from './held-attempt.js';
import { RecordIteration } from './iteration.js';
import { KeyRate } from './lanes/key-rate.js';
import { SharedMemory } from './lanes/lane-memory.js';
import { LaneProcessor } from './lanes/lane-processor.js';
import { LogWorker, type Partners } from './log-worker.js';
import { LogWorkers } from './log-workers.js';
import { Member } from './membership/member.js';
import type { GroupSyncs } from './membership/syncs.js';
import { Pauses } from './pauses.js';
import type { Processor } from './processor.js';
import { type UnsavedReason, unsavedWarning } from './progress/progress-saves.js';
import { ReadBudget } from './reading/read-ahead.js';
import type { ReadTurns } from './reading/read-turns.js';
import { ReplayReading } from './reading/replay-reading.js';
import { recordAttemptOf } from './record-attempt.js';
import { RecordProcessor } from './record-processor.js';
import { OutputFinder } from './results/output-finder.js';
import { StepWriter } from './results/step-writer.js';
import type { StepsComponents } from './results/steps.js';
import { encodedResults, TransactProcessor } from './results/transact-processor.js';
import { TransformProcessor } from './results/transform-processor.js';
import {
  batchSettingsOf,
  type CheckedSettings,
  canRead,
  partitionedOf,
  requireHandler,
  requireTarget,
  requireUnread,
} from './settings.js';
import { reportUnawaited } from './unawaited.js';
import type { GroupWorld } from './world.js';

/** What the consumers of one client share. */
export interface GroupComponents {
  readonly world: GroupWorld;
  readonly syncs: GroupSyncs;
  readonly turns: ReadTurns;
  readonly observerOf?: ((group: string) => ConsumerObserver) | undefined;
  /** For the simulation, because `on.assigned` leaves out the changes of a share. */
  readonly onBegun?: (member: string, assigned: groupsV1.AssignedLog, soughtOffset: number | undefined) => void;
}

/** Number of answers with an obstacle before the warning. A log or member may be on its way. */
const obstacleSyncsMax = 2;
/** Number of calls of `transform` at the same time. More would delay the renewal of the lease. */
const outputCallsMax = { open: 32, append: 256 };

/** A member of a group, and the work on its logs. */
export class GroupConsumer<T> implements Consumer<T> {
  readonly memberId: string;
  readonly #settings: CheckedSettings<T>;
  readonly #with: GroupComponents;
  readonly #onClosed: () => void;
  readonly #budget: ReadBudget;
  readonly #handlerLimit: HandlerLimit | undefined;
  readonly #unsavedReasons = new Set<UnsavedReason>();
  readonly #workers: LogWorkers;
  readonly #observer: ConsumerObserver;
  readonly #events: ConsumerEvents;
  readonly #pauses = new Pauses((log) => partitionedOf(log, this.#settings));
  readonly #changes = new Changes();
  /** The obstacle in the last answers, and their number. */
  #obstacle: string | undefined;
  #obstacleSyncs = 0;
  #member: Member | undefined;
  #iteration: RecordIteration<T> | undefined;
  /** Why the consumer had to stop. */
  #failure: CommitlogError | undefined;
  #closing: Promise<void> | undefined;
  #isClosed = false;
  #wasResumedLate = false;

  /** @param onClosed called once the consumer has ended */
  constructor(settings: CheckedSettings<T>, components: GroupComponents, onClosed: () => void = () => {}) {
    this.#settings = settings;
    this.#with = components;
    this.#onClosed = onClosed;
    this.#observer = components.observerOf?.(settings.group) ?? unobserved;
    this.#events = new ConsumerEvents(settings.on, {
      clock: components.world.clock,
      observer: this.#observer,
      onCallbackFailed: (error) => (this.#isClosed ? this.#observer.warn(error) : this.#fail(error)),
    });
    const { prefetchBytes, lanes, maxHandlers } = settings;
    // Lanes get the other half.
    this.#budget = new ReadBudget(lanes === undefined ? prefetchBytes : prefetchBytes / 2);
    this.#handlerLimit = maxHandlers === undefined ? undefined : new HandlerLimit(maxHandlers, components.world.clock);
    this.#workers = new LogWorkers(
      { runningMax: lanes?.running ?? 1, isSharing: lanes?.isShared === true },
      { clock: components.world.clock, events: this.#events },
    );
    this.memberId = Buffer.from(components.world.random.bytes(16)).toString('hex');
  }

  get logs(): readonly ConsumedLog[] {
    return this.#workers.shown.map(({ assigned: { log }, cursor, lag, isPaused }) => ({ log, cursor, lag, isPaused }));
  }

  run(handler: (record: LogRecord<T>, context: HandlerContext) => unknown, options?: unknown): Promise<void> {
    const { codec, group, lanes, prefetchBytes } = this.#settings;
    const { clock } = this.#with.world;
    const init = {
      handler: this.#observer.handler(handler),
      decode: (view: RecordView, place: BatchPlace) => decode(view, place, codec),
    };
    const memories = { flowing: new SharedMemory(prefetchBytes / 4), lagging: new SharedMemory(prefetchBytes / 4) };
    const total = { count: 0 };
    const rate = lanes?.startIntervalMs === undefined ? undefined : new KeyRate(lanes.startIntervalMs, clock);
    const processorOf: ProcessorOf = (worker, attempts) => {
      const attempt = recordAttemptOf(init, worker, attempts);
      if (lanes === undefined) return new RecordProcessor(worker, attempt);
      return new LaneProcessor(lanes, worker, {
        clock,
        memories,
        attempt: guardingHeld(attempt, worker, attempts),
        total,
        rate,
        onFull: (waiting) => this.#events.full(worker.assigned.log, waiting, group),
        onDefect: this.#onDefect,
      });
    };
    return this.#start('run', () => requireHandler(handler, 'run', options), processorOf);
  }

  runBatches(
    handler: (batch: RecordBatch<T>, context: HandlerContext) => unknown,
    options: BatchOptions = {},
  ): Promise<void> {
    const { codec } = this.#settings;
    const { clock } = this.#with.world;
    let init: BatchProcessorInit<T>;
    const check = (): void => {
      requireHandler(handler, 'runBatches', options);
      init = { codec, handler: this.#observer.handler(handler), settings: batchSettingsOf(options, this.#settings) };
    };
    return this.#start(
      'runBatches',
      check,
      (worker, attempts) => new BatchProcessor(init, worker, { attempts, clock }),
    );
  }

  transform<U>(
    target: TransformTarget<U>,
    handler: (record: LogRecord<T>, context: HandlerContext) => TransformOutput<U> | Promise<TransformOutput<U>>,
  ): Promise<void> {
    const { codec, group } = this.#settings;
    const { world } = this.#with;
    const check = (): void => {
      requireTarget(target, this.#settings);
      requireHandler(handler, 'transform', target);
    };
    const finder = new OutputFinder(async () => {
      const output = await world.findOutput(target.to, target.toId);
      for (const { log } of output.logs) requireUnread('to', log, this.#settings);
      return output;
    });
    const components = {
      world,
      finder,
      fail: this.#fail,
      calls: { open: new TaskLimit(outputCallsMax.open), append: new TaskLimit(outputCallsMax.append) },
      onError: (error: CommitlogError) => this.#events.callFailed(error),
      warn: (error: CommitlogError) => this.#events.warn(error),
    };
    const processorOf: ProcessorOf = (worker, attempts) => {
      const init = { codec, handler: this.#observer.transformer(handler), outputCodec: target.codec };
      const output = new StepWriter({ group, to: target.to }, worker, components);
      return new TransformProcessor(init, worker, { ...this.#forSteps(worker, attempts), output });
    };
    // The target is not checked yet.
    return this.#start('transform', check, processorOf, target?.to);
  }

  transact(
    handler: (record: LogRecord<T>, context: HandlerContext) => TransactOutput<T> | Promise<TransactOutput<T>>,
    options?: unknown,
  ): Promise<void> {
    const { codec, group } = this.#settings;
    const { world } = this.#with;
    // The results are encoded within the handler's span, so that they can carry its context.
    const encoding = this.#observer.handler(async (record: LogRecord<T>, context) => {
      const output = handler(record, context);
      // During an `await`, the handler may run for another log, and reuse its buffers.
      return encodedResults(isThenable(output) ? await output : output, codec, world);
    });
    const init = { group, memberId: this.memberId, codec, handler: encoding };
    const onError = (error: CommitlogError): void => this.#events.callFailed(error);
    const processorOf: ProcessorOf = (worker, attempts) => {
      return new TransactProcessor(init, worker, { ...this.#forSteps(worker, attempts), world, onError });
    };
    return this.#start('transact', () => requireHandler(handler, 'transact', options), processorOf);
  }

  [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord<T>, undefined> {
    const { codec } = this.#settings;
    const iteration = new RecordIteration(codec, {
      clock: this.#with.world.clock,
      close: () => this.close(),
      onLateAck: (error) => this.#events.warn(error),
    });
    this.#start(
      'for await',
      () => {},
      (worker, attempts) => iteration.processorOf(worker, attempts),
    ).then(
      () => iteration.ended(undefined),
      (error) => iteration.ended(error),
    );
    // A second loop fails, and must not replace the first.
    this.#iteration ??= iteration;
    return iteration;
  }

  pause(log?: string): void {
    this.#setPaused(log, true);
  }

  resume(log?: string): void {
    this.#setPaused(log, false);
    if (!this.#isClosed || this.#wasResumedLate) return;
    // An exception would crash a program whose timer fires during a clean shutdown.
    this.#wasResumedLate = true;
    this.#observer.warn(new CommitlogError('CLOSED', 'resume() had no effect, because the consumer has ended'));
  }

  seek(log: string, offset: number): void {
    if (!Number.isSafeInteger(offset) || offset < 0) {
      throw invalid(`offset: expected a whole number from 0 to 2^53 − 1, got ${inspect(offset)}`);
    }
    const worker = this.#workers.shown.find(({ assigned }) => assigned.log === log);
    const partition = this.logs.find((each) => partitionedOf(each.log, this.#settings) === log);
    if (worker === undefined && partition !== undefined) {
      throw invalid(`each partition of ${inspect(log)} has its own offsets: name one, such as '${partition.log}'`);
    }
    if (worker === undefined) throw invalid(`this consumer does not have the log ${inspect(log)}: see \`logs\``);
    this.#member!.stopSharing();
    this.#workers.seek(worker, { offset, hasBegun: false });
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Ends without waiting for handlers: their signals are aborted, and their records come again. */
  abandon(): void {
    this.#failure ??= closed('the client');
    for (const worker of this.#workers.all) worker.abandon(0);
  }

  async #close(): Promise<void> {
    const saveError = await this.#member?.leave(this.#settings.closeTimeoutMs);
    if (saveError !== undefined) this.#events.warn(saveError);
    this.#workers.dropSeeks(Number.POSITIVE_INFINITY);
    this.#events.closed();
    this.#isClosed = true;
    this.#changes.notify();
    this.#onClosed();
  }

  #forSteps(worker: LogWorker, attempts: Attempts): StepsComponents {
    const giveBack = (): void => this.#member!.giveBack(worker);
    return { attempts, clock: this.#with.world.clock, fail: this.#fail, giveBack };
  }

  /**
   * Joins the group. Resolves when the consumer was closed, and rejects if it had to stop.
   *
   * @param how the name of the method, for messages
   * @param check throws if its arguments are invalid
   */
  #start(how: string, check: () => void, processorOf: ProcessorOf, outputLog?: string): Promise<void> {
    const ended = this.#observer.detached(() => this.#runUntilClosed(how, check, processorOf, outputLog));
    return reportUnawaited(ended, (error) => this.#events.tell('error', error as CommitlogError));
  }

  async #runUntilClosed(how: string, check: () => void, processorOf: ProcessorOf, outputLog?: string): Promise<void> {
    check();
    const { group, logs, from, readsDeadLetters: matchesDeadLetters, lanes } = this.#settings;
    if (this.#closing !== undefined) throw closed('the consumer');
    if (this.#member !== undefined) throw invalid('a consumer can be started once: create another one');
    if (how !== 'run' && lanes !== undefined) {
      throw invalid(`concurrency: expected 1, because ${how} processes the records of a log in order`);
    }
    if (how === 'for await' && this.#settings.handlerTimeoutMs !== undefined) {
      throw invalid('handlerTimeout: expected none, because the body of a loop cannot be repeated. Use run()');
    }
    const use = { attempts: this.#attempts(), processorOf, inherits: how === 'run' };
    const { world, syncs } = this.#with;
    this.#member = new Member(
      {
        id: this.memberId,
        group,
        logs,
        from,
        matchesDeadLetters,
        outputLog,
        takesReplays: world.readDeadLetters !== undefined,
        progressFormat: progressFormatOf(lanes?.by ?? 'log'),
        sharesKeys: lanes?.isShared,
        delayMs: this.#settings.delayMs,
      },
      {
        world,
        syncs,
        begin: (assigned) => this.#observer.detached(() => this.#begin(assigned, use)),
        onSynced: (state) => this.#synced(state),
        onError: (error, isFinal) => (isFinal ? this.#fail(error) : this.#events.syncFailed(error)),
        onLost: (error) => this.#events.error(error),
      },
    );
    while (!this.#isClosed) await this.#changes.next();
    if (this.#failure !== undefined) throw this.#failure;
  }

  #synced(state: groupsV1.MemberState): void {
    this.#observer.synced();
    this.#events.synced();
    this.#workers.dropSeeks(this.#with.world.clock.monotonicMs());
    this.#iteration?.touch();
    this.#events.tell('progress', this.logs);
    const obstacle = obstacleIn(state, this.#settings);
    this.#obstacleSyncs = obstacle?.message === this.#obstacle ? this.#obstacleSyncs + 1 : 1;
    this.#obstacle = obstacle?.message;
    if (obstacle === undefined || this.#obstacleSyncs !== obstacleSyncsMax || this.#closing !== undefined) return;
    this.#events.warn(obstacle);
  }

  #attempts(): Attempts {
    const { group, lanes, maxAttempts, retryMs, deadLetterLog } = this.#settings;
    const { memberId } = this;
    return new Attempts(
      { group, memberId, by: lanes?.by ?? 'log', maxAttempts, retryMs, deadLetterLog },
      { world: this.#with.world, events: this.#events, fail: this.#fail },
    );
  }

  #begin(assigned: groupsV1.AssignedLog, use: Use): LogWorker {
    const worker = this.#workers.begin(assigned, (partners) => this.#workerFor(assigned, partners, use));
    this.#with.onBegun?.(this.memberId, assigned, worker.unfinishedSeek?.offset);
    if (assigned.replay === undefined) this.#events.delayed(assigned, 'delay', this.#settings.delayMs);
    if (assigned.skipped > 0n) this.#skipped(assigned, Number(assigned.skipped));
    return worker;
  }

  #skipped({ log, replay }: groupsV1.AssignedLog, count: number): void {
    this.#events.skipped(replay === undefined ? log : (replay.lettersLog ?? lettersNameOf(log)), count);
  }

  #workerFor(assigned: groupsV1.AssignedLog, partners: Partners, { attempts, processorOf, inherits }: Use): LogWorker {
    const { log, logId, epoch } = assigned;
    const { world, turns, syncs } = this.#with;
    const owner = { group: this.#settings.group, memberId: this.memberId, logId, epoch };
    const replay = assigned.replay && new ReplayReading(owner, world);
    const worker: LogWorker = new LogWorker(assigned, this.#pauses.has(log), {
      world,
      partners,
      inherits,
      by: this.#settings.lanes?.by ?? 'log',
      member: this.#member!,
      processorOf: (of) => processorOf(of, attempts),
      awaitsSeek: () => this.#workers.awaitsSeek(assigned),
      mayGiveUp: (offset) => attempts.maySkip(log, offset),
      reading: { turns, budget: this.#budget, onError: (error) => this.#events.readFailed(error) },
      limits: this.#settings,
      handlerLimit: this.#handlerLimit,
      syncSoon: () => syncs.soon(),
      onUnsaved: (reason) => {
        if (replay !== undefined || this.#unsavedReasons.has(reason)) return;
        this.#unsavedReasons.add(reason);
        this.#events.warn(unsavedWarning(log, reason));
      },
      recoveryOf: (of, gate) => new CrashRecovery(of, { world, gate, attempts, syncSoon: () => syncs.soon() }),
      onError: (error) => this.#events.error(error),
      replay,
      onSkipped: (count) => this.#skipped(assigned, count),
      onEnded: () => this.#workers.ended(worker),
      onDefect: this.#onDefect,
    });
    worker.letters.onUnknown = () => void attempts.findLetters(worker);
    if (!worker.letters.isKnown) void attempts.findLetters(worker);
    return worker;
  }

  #setPaused(log: string | undefined, isPaused: boolean): void {
    if (log !== undefined && !canRead(log, this.#settings)) {
      throw invalid(
        `log: expected the name of one log that matches ${this.#settings.logs.join(', ')}, got ${inspect(log)}`,
      );
    }
    this.#pauses.set(log, isPaused);
    for (const worker of this.#workers.all) worker.isPaused = this.#pauses.has(worker.assigned.log);
    this.#iteration?.touch();
  }

  readonly #fail = (error: CommitlogError): void => {
    this.#failure ??= error;
    void this.close();
  };

  readonly #onDefect = (cause: unknown): void => {
    this.#fail(new CommitlogError('INTERNAL', `the consumer has failed: ${cause}`, { cause }));
  };
}

type ProcessorOf = (worker: LogWorker, attempts: Attempts) => Processor;

/** How a started consumer processes its records. */
interface Use {
  readonly attempts: Attempts;
  readonly processorOf: ProcessorOf;
  /** See `ProgressSavesComponents.inherits`. */
  readonly inherits: boolean;
}

/** Why a member does not get all logs that it asks for. */
function obstacleIn(
  state: groupsV1.MemberState,
  { group, logs }: { readonly group: string; readonly logs: readonly string[] },
): CommitlogError | undefined {
  const { unreadAncestor } = state;
  if (unreadAncestor !== undefined) {
    const message = `a new partition waits for earlier records of its keys in "${unreadAncestor}", which no member of the group reads. Read that partition too, or skip its records: commitlog group reset ${shellWord(group)} --log ${unreadAncestor} --to end`;
    return new CommitlogError('INVALID_ARGUMENT', message, { retryable: true });
  }
  const absence = absenceIn(state, logs);
  return absence === undefined ? undefined : new CommitlogError('LOG_NOT_FOUND', absence, { retryable: true });
}

/** The warning for logs that a member asks for, and that do not exist. */
function absenceIn(
  { matchesNoLog, missingPartition }: groupsV1.MemberState,
  logs: readonly string[],
): string | undefined {
  if (missingPartition !== undefined) {
    return `the partition "${missingPartition}" is missing, so the group reads only the others: undelete it, or create it again`;
  }
  if (matchesNoLog !== true) return undefined;
  const patterns = logs.map((log) => `"${log}"`).join(', ');
  const name = logs.find((log) => !log.endsWith('*'));
  const hint = name === undefined ? '' : `. For ordinary logs such as "${name}/0", read "${name}/*", or use logs.adopt`;
  return `no log that this client may consume matches ${patterns}, so the consumer waits for one: check the names, the permission "consume", and whether a log was deleted${hint}`;
}
