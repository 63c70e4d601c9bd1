import { ApiError, growthIn, type Partitioning } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import { Backoff, type Clock, type Random, type Timer } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { closed, isWorthWaiting, namesPartitions, refused, tooLarge, tooLate, unencodable } from '../failures.js';
import type { Appended, AppendedBatch } from '../public/record.js';
import { Deadlines, fixedTimeouts, type Timeouts } from './deadlines.js';
import { InFlight, type ProducerIdentity, type Transport } from './in-flight.js';
import { Intake } from './intake.js';
import { PendingAppends, type SenderSettings } from './pending-appends.js';
import type { AppendLimits, BatchPosition, PendingAppend, PendingBatch, SenderObserver } from './pending-batch.js';
import { Refusals } from './refusals.js';
import { SizeLimit } from './size-limit.js';
import { type NewAppend, type Recall, Unsent } from './unsent.js';

export interface SenderComponents {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: Random;
  /** Shared by the senders of a client. Default: fixed ones. */
  readonly timeouts?: Timeouts;
  /**
   * Runs a function after the current turn, including its promises. Appends of one turn are sent
   * together.
   */
  readonly defer: (work: () => void) => void;
  readonly observer?: SenderObserver;
  /** The log is a partition, and a server has told its partitioning. */
  readonly onPartitioning?: (found: Partitioning) => void;
}

/** Chooses a sender by the keys of records. */
export interface SenderRouter {
  readonly partitioning: Partitioning;
  /** The log may have more partitions than the router knows. */
  grown(found: Partitioning): void;
  /** An idle sender must not be used any more. Its partition gets another at the next use. */
  forget(sender: object): void;
  /** A sender in `stream` mode has failed. */
  readonly onFailed?: ((error: CommitlogError) => void) | undefined;
}

/** All that another sender needs to continue an open producer without batches in flight. */
export interface ProducerProgress {
  readonly identity: ProducerIdentity;
  readonly nextSequence: number;
  /** When the log last saw the producer, by the wall clock. */
  readonly seenMs: number;
}

/**
 * A new leader triggers an immediate retry, at most this many times in a row: two servers may each
 * name the other.
 */
const promptRetriesMax = 3;
/**
 * Time for which a new leader does not interrupt the opening of a named producer. The former leader
 * may forward the request. If it arrived after a second request, a leader that has not seen that
 * one would fence this producer.
 */
const namedOpenMs = 1000;
/** Half of the time after which a log forgets an idle producer that the program has not named. */
const renewAfterMs = 30 * 60_000;

/**
 * - `closed`: no producer is open.
 * - `opening`: the producer is being opened.
 * - `ready`: batches are sent.
 * - `draining`: a batch was refused; the sender waits for the responses to the others in flight.
 * - `waiting`: the sender waits before the next attempt.
 * - `over`: nothing is sent any more.
 */
type Phase = 'closed' | 'opening' | 'ready' | 'draining' | 'waiting' | 'over';

/**
 * Appends the records of one producer, in order and exactly once. A state machine without I/O: it
 * decides what to send, what to send again and what to report.
 *
 * Batches have sequences in the order in which they are sent. The log accepts each sequence once,
 * and none before its predecessor. A batch without a response may be in the log, or on the way to
 * it. The sender sends its exact bytes again before any newer batch. If all callers of such a batch
 * have given up, or the log cannot tell its outcome, the sender opens the producer again before it
 * sends newer batches. The log refuses late batches of the older epoch. So no older record can
 * appear after a newer one, and none twice.
 *
 * {@link Intake} accepts an append. It waits in {@link Unsent}, and then in {@link InFlight} for
 * its outcome. {@link Refusals} and {@link Deadlines} decide which ones fail.
 */
export class Sender {
  /** Set if the log is a partition, and gets records by their keys. */
  router: SenderRouter | undefined;
  /** Set if the name may have partitions. Called once a server has said so. */
  findPartitions: (() => Promise<Recall>) | undefined;
  readonly #settings: SenderSettings;
  readonly #with: SenderComponents;
  /** Appends without a sequence. */
  readonly #unsent: Unsent;
  /** Batches with a sequence. */
  readonly #inFlight: InFlight;
  readonly #appends: PendingAppends;
  readonly #intake: Intake;
  readonly #sizeLimit: SizeLimit;
  readonly #refusals: Refusals;
  readonly #deadlines: Deadlines;
  readonly #timeouts: Timeouts;
  #phase: Phase = 'closed';
  #identity: ProducerIdentity | undefined;
  /** Start of the last request to open the producer, by the monotonic clock. */
  #openingSinceMs = 0;
  /** When the log last saw the producer, by the wall clock, which also counts a suspension. */
  #seenMs = 0;
  #wasOpen = false;
  #isPumpDue = false;
  /**
   * Whether the producer must be given up once all responses have arrived, and the error that
   * caused it.
   */
  #isAbandoning = false;
  #trouble: ApiError | undefined;
  readonly #backoff: Backoff;
  #retryTimer: Timer | undefined;
  /** Whether the stream has sent any response. An earlier error concerns the stream itself. */
  #hasAnswered = false;
  #watchers: (() => void)[] = [];
  #onRecalled: Recall | undefined;
  readonly #duePump = (): void => {
    this.#isPumpDue = false;
    this.#pump();
  };

  constructor(settings: SenderSettings, components: SenderComponents) {
    this.#settings = settings;
    this.#with = components;
    this.#backoff = new Backoff(components.random);
    this.#timeouts = components.timeouts ?? fixedTimeouts;
    this.#unsent = new Unsent(settings.pendingBytesMax, (append, error) => this.#refuseInvalid(append, error));
    this.#inFlight = new InFlight(this.#unsent, components);
    this.#appends = new PendingAppends(settings.mode, this.#unsent, () => this.#afterExpiring());
    const { clock, transport, observer } = components;
    this.#intake = new Intake({
      ...{ appends: this.#appends, unsent: this.#unsent, clock, observer },
      onAdded: (repeated) => {
        this.#schedulePump();
        // An invalid record is already refused.
        if (this.#appends.waiting > 0) this.#deadlines.watch(repeated);
      },
      onRefused: (error) => this.#refuseCall(error),
    });
    this.#sizeLimit = new SizeLimit({ transport, clock, onRefreshed: () => this.#pump() });
    this.#refusals = new Refusals(settings, { appends: this.#appends, unsent: this.#unsent, observer });
    this.#deadlines = new Deadlines(settings, {
      clock,
      transport,
      inFlight: this.#inFlight,
      unsent: this.#unsent,
      appends: this.#appends,
      timeouts: this.#timeouts,
      trouble: () => this.#trouble,
      checked: (error) => {
        if (error !== undefined && settings.mode === 'stream') this.#fail(error);
        this.#afterExpiring();
      },
    });
  }

  /** Size of all open appends in bytes, without those that wait for space. */
  get pendingBytes(): number {
    return this.#unsent.bytes;
  }

  /** Number of appends whose outcome is open. */
  get pending(): number {
    return this.#appends.waiting;
  }

  /** Whether a producer should append more. */
  get hasRoom(): boolean {
    return this.#appends.hasRoom;
  }

  /** Whether it has records that wait for the end of this turn, which others can still join. */
  get isGathering(): boolean {
    return this.#isPumpDue;
  }

  /** The open producer; `undefined` before it is open. */
  get identity(): ProducerIdentity | undefined {
    return this.#identity;
  }

  /** Whether a caller waits for an append, or for the producer to be opened. */
  get hasCallers(): boolean {
    return this.pending > 0 || this.#deadlines.hasOpeners;
  }

  /** Whether a new sender with the same name and {@link progress} would behave like this one. */
  get isReplaceable(): boolean {
    const isSettled = !this.hasCallers && this.#inFlight.isEmpty;
    return this.#settings.mode === 'independent' && isSettled && (this.#phase === 'ready' || this.#phase === 'closed');
  }

  /** `undefined` while no producer is open. */
  get progress(): ProducerProgress | undefined {
    return (
      this.#identity && { identity: this.#identity, nextSequence: this.#inFlight.nextSequence, seenMs: this.#seenMs }
    );
  }

  /** The error that new appends get, once the sender accepts no more. */
  get end(): CommitlogError | undefined {
    return this.#appends.end;
  }

  /** Why the first append has failed. Appends that were refused after `close` do not count. */
  get failure(): CommitlogError | undefined {
    return this.#appends.failure;
  }

  /**
   * Appends a record after all earlier ones. It is copied before this returns.
   *
   * @param partition is added to the result, which saves a second promise for each record
   */
  append(record: RecordInput, expectedOffset?: number, limits?: AppendLimits, partition?: number): Promise<Appended> {
    if (expectedOffset === undefined && limits === undefined)
      return this.enqueue('append', record, partition).nextPromise();
    return this.#intake.add('append', [record], partition, expectedOffset, limits).nextPromise();
  }

  /** As {@link append}, but many records share the promise, and one call of `onFailed`. */
  write(record: RecordInput, onFailed: (error: CommitlogError) => void): Promise<Appended> {
    const { acknowledged, count } = this.enqueue('write', record);
    if (count === 1) acknowledged.catch(onFailed);
    return acknowledged;
  }

  /** See {@link Intake.join}. */
  enqueue(method: 'append' | 'write', record: RecordInput, partition?: number): PendingAppend {
    return this.#intake.join(method, record, partition);
  }

  /** See {@link Intake.seal}. */
  seal(): void {
    this.#intake.seal();
  }

  /** Appends one or more records in the same batch, like {@link append}. */
  appendBatch(
    records: readonly RecordInput[],
    expectedOffset?: number,
    limits?: AppendLimits,
    partition?: number,
  ): Promise<AppendedBatch> {
    const entry = this.#intake.add('appendBatch', records, partition, expectedOffset, limits);
    return entry.nextPromise() as Promise<AppendedBatch>;
  }

  /**
   * Opens the producer without an append. Resolves once it is open, and rejects as an append would.
   */
  open(): Promise<void> {
    if (this.end !== undefined) return Promise.reject(this.end);
    if (this.#identity !== undefined) return Promise.resolve();
    const opened = this.#deadlines.untilOpen();
    this.#pump();
    return opened;
  }

  /** Replaces a sender that was {@link isReplaceable}. Call it before the first append. */
  continueFrom({ identity, nextSequence, seenMs }: ProducerProgress): void {
    this.#seenMs = seenMs;
    this.#wasOpen = true;
    this.#identity = identity;
    this.#inFlight.restartSequences(nextSequence);
    this.#phase = 'ready';
  }

  /** Opens an unnamed producer again before the next batch, because the log may not know it. */
  doubtProducer(): void {
    this.#seenMs = Number.NEGATIVE_INFINITY;
  }

  /** Calls `watcher` once, when an append settles or the sender ends. */
  onProgress(watcher: () => void): void {
    this.#watchers.push(watcher);
  }

  /** Resolves when no append is open. */
  async idle(): Promise<void> {
    while (this.pending > 0) await new Promise<void>((resolve) => this.onProgress(resolve));
  }

  /** Resolves when the appends that are open now have settled, even if further ones keep coming. */
  async caughtUp(): Promise<void> {
    const wanted = this.#appends.acknowledged + this.pending;
    while (this.pending > 0 && this.#appends.acknowledged < wanted)
      await new Promise<void>((resolve) => this.onProgress(resolve));
  }

  /** Sends no new batch until those in flight are settled, and then gives up all other appends. */
  recall(onRecalled: Recall): void {
    this.#onRecalled = onRecalled;
    this.#afterSettling();
  }

  /** Accepts no more appends. Earlier appends continue. */
  close(what: string): void {
    this.#appends.close(closed(what, { outcome: 'not-applied' }));
    if (this.#appends.waiting === 0) this.#deadlines.rest(false);
    this.#tellWatchers();
  }

  /** Makes no further request, even if the sink pulls. Call {@link abandon} in the same turn. */
  stopSending(): void {
    this.#phase = 'over';
  }

  /** Ends the sender at once. Appends that were sent are `unknown`, all others `not-applied`. */
  abandon(error: CommitlogError): void {
    this.#appends.close(error);
    this.#deadlines.settleOpeners(this.end);
    const { code, message, cause } = error;
    this.#refusals.rejectUnsent(new CommitlogError(code, message, { outcome: 'not-applied', cause }));
    const sent = this.#inFlight.takeAll();
    this.#phase = 'over';
    this.#retryTimer?.cancel();
    this.#reset();
    for (const batch of sent) {
      this.#refusals.rejectBatch(batch, new CommitlogError(code, message, { outcome: 'unknown', cause }));
    }
    this.#afterSettling();
  }

  /** An append was refused at once. In `stream` mode, no later record may be appended. */
  failed(error: CommitlogError): void {
    this.#appends.remember(error);
    this.#fail(error);
    this.#afterSettling();
  }

  /** The sink has room, or the sender needs another one. */
  pull(): void {
    this.#pump();
  }

  /** The producer is open. */
  opened(identity: ProducerIdentity): void {
    if (this.#phase !== 'opening') return;
    this.#retryTimer?.cancel();
    // The nodes may have created the log's replicas for it. A later opening shows no progress.
    const oldest = this.#wasOpen ? undefined : this.#unsent.first()?.entries[0];
    if (oldest !== undefined) this.#timeouts.acknowledged(oldest.sinceMs);
    this.#wasOpen = true;
    this.#identity = identity;
    this.#seenMs = this.#with.clock.wallMs();
    this.#inFlight.restartSequences();
    this.#phase = 'ready';
    this.#deadlines.settleOpeners();
    if (identity.partitioning !== undefined) this.#learn(identity.partitioning);
    if (this.#appends.waiting === 0) this.#backoff.reset();
    this.#pump();
  }

  /** The producer could not be opened. */
  openFailed(error: ApiError): void {
    if (this.#phase !== 'opening') return;
    this.#retryTimer?.cancel();
    if (this.findPartitions !== undefined && namesPartitions(error)) {
      void this.#recallFor(this.findPartitions());
      return;
    }
    this.#trouble = error;
    if (isWorthWaiting(error)) this.#retryLater();
    else this.#refuseUnopened(refused(error, 'not-applied'));
    this.#afterSettling();
  }

  /** The oldest batch on the stream was appended or refused. */
  answered(answer: BatchPosition | ApiError): void {
    const batch = this.#inFlight.answered();
    if (batch === undefined) return;
    this.#hasAnswered = true;
    if (answer instanceof ApiError) this.#refusedBy(answer, batch);
    else this.#applied(batch, answer);
    if (this.#phase === 'draining' && this.#inFlight.unanswered === 0) this.#drained();
    if (this.#phase === 'ready') this.#inFlight.sendAgain();
    this.#afterSettling();
    this.#schedulePump();
  }

  /** The stream ended. Batches without a response may be in the log. */
  broke(error: ApiError): void {
    // The server refused the stream before it accepted a batch, so nothing was appended. But for
    // lack of memory, it may refuse a large batch after it has accepted others.
    const mayHaveOthers = error.code === 'OVERLOADED' && this.#inFlight.unanswered > 1;
    const isUntaken = error.retry === 'yes' && !this.#hasAnswered && !mayHaveOthers;
    this.#hasAnswered = false;
    const unanswered = this.#inFlight.streamEnded();
    if (unanswered.length === 0) return;
    if (!isUntaken) for (const batch of unanswered) batch.mayBeStored = true;
    this.#trouble = error;
    if (!isWorthWaiting(error)) this.#isAbandoning = true;
    this.#drained();
    this.#afterSettling();
  }

  /** There may be a new leader. */
  leaderChanged(): void {
    if (this.#phase === 'opening') {
      const remainingMs = this.#openingSinceMs + namedOpenMs - this.#with.clock.monotonicMs();
      if (this.#settings.isNamed && remainingMs > 0) {
        this.#retryTimer?.cancel();
        this.#retryTimer = this.#with.clock.after(remainingMs, () => this.leaderChanged());
        return;
      }
      this.#reset();
      this.openFailed(moved());
    } else if (this.#phase === 'ready' || this.#phase === 'draining') {
      this.#reset();
      this.broke(moved());
    }
    if (this.#backoff.tries <= promptRetriesMax) this.leaderReady();
  }

  /** A leader was elected or can be reached again, so there is no need to wait any longer. */
  leaderReady(): void {
    if (this.#phase !== 'waiting') {
      // A refusal from before this news may still arrive.
      this.#backoff.reset();
      return;
    }
    const wasRefused = this.#inFlight.isEmpty;
    this.#retry();
    // Appends that began during the election do not wait for another round trip. But if a batch
    // may be in the log, small batches still wait, so that they can fail as `not-applied`.
    if (wasRefused) this.#pump(true);
  }

  #refuseUnopened(refusal: CommitlogError): void {
    this.#phase = 'closed';
    if (this.#settings.mode === 'stream') this.#fail(refusal);
    else this.#refusals.rejectUnopened(refusal, this.#openingSinceMs);
  }

  /** Until the partitions are found, appends wait as they do for a producer. Never throws. */
  async #recallFor(partitions: Promise<Recall>): Promise<void> {
    try {
      const onRecalled = await partitions;
      if (this.#phase !== 'opening') return;
      this.#reset();
      this.#phase = 'closed';
      this.recall(onRecalled);
      this.#deadlines.settleOpeners();
    } catch (error) {
      if (this.#phase !== 'opening') return;
      this.#reset();
      const { code, message, partition, cause } = error as CommitlogError;
      if (cause instanceof ApiError && isWorthWaiting(cause)) this.openFailed(cause);
      else this.#refuseUnopened(new CommitlogError(code, message, { outcome: 'not-applied', partition, cause }));
    }
    this.#afterSettling();
  }

  /** Discards the current stream. The next request opens a new one. */
  #reset(): void {
    this.#hasAnswered = false;
    this.#with.transport.reset();
  }

  #refuseCall(refusal: CommitlogError): void {
    // A later append would leave a gap in the stream.
    if (this.#settings.mode === 'stream' && this.end === undefined) this.failed(refusal);
    else this.#appends.remember(refusal);
  }

  #refuseInvalid({ entry, records }: NewAppend, cause: unknown): void {
    const error = unencodable(cause, records);
    this.#appends.reject(entry, error);
    if (this.#settings.mode === 'stream') this.#fail(error);
  }

  #schedulePump(): void {
    if (this.#isPumpDue || this.#unsent.first() === undefined) return;
    this.#isPumpDue = true;
    this.#with.defer(this.#duePump);
  }

  /**
   * Sends the batches that may be sent now.
   *
   * @param isUrgent whether a small batch is sent while others are in flight
   */
  #pump(isUrgent = false): void {
    this.seal();
    this.#dropIdleIdentity();
    if (this.#phase === 'closed' && (this.#unsent.first() !== undefined || this.#deadlines.hasOpeners)) {
      if (this.#with.transport.admits?.('open') === false) return;
      this.#phase = 'opening';
      this.#openingSinceMs = this.#with.clock.monotonicMs();
      this.#with.transport.open();
    }
    while (this.#phase === 'ready' && this.#onRecalled === undefined) {
      const batch = this.#unsent.first();
      if (batch === undefined || !this.#inFlight.maySend(batch, this.#identity!, isUrgent)) return;
      const size = this.#sizeLimit.check(batch);
      if (size === 'asking') return;
      if (this.#inFlight.isEmpty && this.#with.transport.admits?.('send') === false) return;
      this.#unsent.shift();
      if (size === 'fits') this.#inFlight.send(batch, this.#identity!);
      else this.#refuseTooLarge(batch);
    }
  }

  /**
   * Gives up a producer that the log may have forgotten. If the response to its next batch were
   * lost, the log could not tell the outcome, and the append would fail.
   */
  #dropIdleIdentity(): void {
    if (this.#phase !== 'ready' || this.#settings.isNamed || !this.#inFlight.isEmpty) return;
    if (this.#with.clock.wallMs() - this.#seenMs < renewAfterMs) return;
    this.#identity = undefined;
    this.#phase = 'closed';
    this.#reset();
  }

  /** Refuses the batch here, so that it is not sent in vain. */
  #refuseTooLarge(batch: PendingBatch): void {
    const error = tooLarge({ bytes: batch.byteLength, count: batch.count }, this.#with.transport.batchBytesMax);
    this.#refusals.rejectBatch(batch, error);
    if (this.#settings.mode === 'stream') this.#fail(error);
    this.#afterSettling();
  }

  #applied(batch: PendingBatch, position: BatchPosition): void {
    this.#inFlight.remove(batch);
    this.#seenMs = this.#with.clock.wallMs();
    if (this.#phase === 'ready') this.#backoff.reset();
    this.#unsent.release(batch);
    this.#timeouts.acknowledged(batch.entries[0]!.sinceMs);
    this.#appends.resolve(batch.entries, position);
    this.#with.observer?.settled?.(batch, undefined);
    batch.recycle();
  }

  /** @param batch removed from the stream, but still in flight */
  #refusedBy(error: ApiError, batch: PendingBatch): void {
    if (error.code === 'OFFSET_MISMATCH') {
      const { log } = this.#settings;
      const metadata = { ...(log && { log }), ...error.metadata };
      this.#mismatched(new ApiError(error.code, error.message, { metadata, cause: error.cause }), batch);
      return;
    }
    const isFirst = this.#phase !== 'draining';
    if (isFirst) this.#trouble = error;
    this.#phase = 'draining';
    if (this.#refusals.classify(batch, error, isFirst) === 'give-up-producer') this.#isAbandoning = true;
  }

  /**
   * The log did not end at the expected offset. The batch was sent alone, so its sequence is free.
   * But if the log has not reached the expected offset yet, an unanswered copy of the batch might
   * still be appended later.
   */
  #mismatched(error: ApiError, batch: PendingBatch): void {
    const refusal = refused(error, 'not-applied');
    if (batch.mayBeStored && (refusal.actual ?? 0) < (refusal.expected ?? 0)) {
      batch.refusal = error;
      this.#trouble = error;
      this.#isAbandoning = true;
      this.#phase = 'draining';
      return;
    }
    this.#inFlight.takeRefused();
    this.#refusals.rejectBatch(batch, refusal);
  }

  /** All responses have arrived, and at least one batch failed. */
  #drained(): void {
    if (this.#isAbandoning) {
      this.#abandonIdentity(this.#trouble!);
      return;
    }
    if (this.#inFlight.isEmpty) {
      this.#phase = 'ready';
      return;
    }
    if (growthIn(this.#trouble) !== undefined) {
      this.#keyMoved(this.#trouble!);
      return;
    }
    if (!this.#inFlight.batches.some(({ mayBeStored }) => mayBeStored)) {
      // Every copy of these batches was refused, so their sequences are free.
      this.#requeue(this.#inFlight.takeRefused());
    }
    this.#retryLater();
  }

  /** The log refuses every copy of the first batch in flight, and so has none of the later ones. */
  #keyMoved(refusal: ApiError): void {
    const batches = this.#inFlight.takeRefused();
    // A late copy of a later batch could fit the sequences, if they were used again.
    if (batches.some(({ mayBeStored }) => mayBeStored)) this.#identity = undefined;
    const failure = this.#refusals.rejectMoved(batches[0]!, refusal);
    for (const batch of batches) this.#with.observer?.settled?.(batch, refused(refusal, 'not-applied'));
    this.#requeue(batches);
    if (failure !== undefined && this.#settings.mode === 'stream') this.#fail(failure);
    this.#retryLater();
    // At once, before another process takes the name. The next append reports a failure.
    this.open().catch(() => {});
    this.#learn(growthIn(refusal)!);
  }

  #learn(partitioning: Partitioning): void {
    this.router?.grown(partitioning);
    this.#with.onPartitioning?.(partitioning);
  }

  /**
   * Gives up the producer. Batches that may be in the log are reported as `unknown`. The others are
   * sent under a new epoch, which prevents late copies.
   */
  #abandonIdentity(error: ApiError): void {
    if (error.code === 'SEQUENCE_GAP') this.#inFlight.predecessorLost();
    const { again, failure } = this.#refusals.rejectInFlight(this.#inFlight.takeAll(), error);
    this.#isAbandoning = false;
    this.#identity = undefined;
    this.#reset();
    this.#requeue(again);
    const isOver = failure !== undefined || this.#settings.isNamed;
    if (this.#settings.mode === 'stream' && isOver) this.#fail(failure ?? refused(error, 'not-applied'));
    else this.#retryLater();
  }

  /** Puts batches back before those that were never sent. */
  #requeue(batches: readonly PendingBatch[]): void {
    this.#unsent.putBack(batches);
    // After a failure in `stream` mode, nothing is sent for the first time.
    if (this.#appends.isFailed) this.#refusals.rejectUnsent(this.end!);
  }

  #retryLater(): void {
    if (this.#phase === 'over') return;
    this.#phase = 'waiting';
    const delayMs = this.#backoff.nextMs();
    this.#with.observer?.retrying?.(this.#trouble!, delayMs);
    this.#retryTimer?.cancel();
    this.#retryTimer = this.#with.clock.after(delayMs, () => this.#retry());
  }

  #retry(): void {
    if (this.#phase !== 'waiting') return;
    this.#retryTimer?.cancel();
    this.#reset();
    this.#phase = this.#identity === undefined ? 'closed' : 'ready';
    this.#inFlight.sendAgain();
    this.#pump();
  }

  /**
   * Ends a sender in `stream` mode. Unsent appends are refused; the sender still waits for the
   * outcome of sent ones.
   */
  #fail(error: CommitlogError): void {
    if (this.#appends.isFailed) return;
    this.#appends.fail(error);
    this.#deadlines.settleOpeners(error);
    this.#refusals.rejectUnsent(this.end!);
    if (this.#inFlight.isEmpty) this.#phase = 'over';
    this.router?.onFailed?.(error);
  }

  /**
   * Some callers have given up. If no caller waits for a sent batch any more, give up the producer,
   * so that these batches cannot be appended later.
   */
  #afterExpiring(): void {
    this.#unsent.removeEmpty();
    if (!this.#inFlight.isEmpty && !this.#inFlight.batches.some(({ hasWaiting }) => hasWaiting)) {
      for (const batch of this.#inFlight.takeAll()) {
        this.#with.observer?.settled?.(batch, tooLate(this.#settings.deadlineMs, 'unknown', this.#trouble));
        this.#unsent.release(batch);
      }
      this.#identity = undefined;
      this.#isAbandoning = false;
      this.#retryTimer?.cancel();
      this.#reset();
      this.#phase = this.#appends.isFailed ? 'over' : 'closed';
      this.#schedulePump();
    }
    this.#afterSettling();
  }

  /** Uses the space that settled appends have left, and stops timers that are no longer needed. */
  #afterSettling(): void {
    const onRecalled = this.#inFlight.isEmpty ? this.#onRecalled : undefined;
    if (onRecalled !== undefined) {
      this.#onRecalled = undefined;
      onRecalled((appendAgain) => this.#appends.passOn(appendAgain, this.#with.observer));
    }
    this.#unsent.fill();
    this.#schedulePump();
    if (this.#appends.waiting === 0) {
      this.#deadlines.rest(this.end === undefined);
      // Delays that earlier appends caused must not use up the deadline of the next one.
      if (!this.#deadlines.hasOpeners) this.#backoff.reset();
    }
    if (this.#appends.isFailed && this.#inFlight.isEmpty) this.#phase = 'over';
    this.#tellWatchers();
  }

  #tellWatchers(): void {
    if (this.#watchers.length === 0) return;
    for (const watcher of this.#watchers.splice(0)) watcher();
  }
}

function moved(): ApiError {
  return new ApiError('UNAVAILABLE', 'another server is the leader now');
}
