import { ApiError } from '@commitlog/api';
import { AppendChain, type ServedLog } from '@commitlog/replicated-log';
import { Queue } from '@commitlog/runtime';
import type { WaitObserver, WaitReason } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import type { LogRouter } from '../routing/log-router.js';
import type { Appender } from '../routing/routes.js';
import type { AppendMemory, ClientMemory, MemoryUse } from './memory.js';
import type { ClientPace, PacedBatch, PacedQueue, Pacer } from './pacer.js';
import type { AppendPolicy } from './policy.js';
import { type Obstacle, QueueWait, type WaitComponents } from './wait.js';

/** A batch, a single value or an HTTP request. It does the I/O, and the scheduler says when. */
export interface Append<Result = unknown> extends MemoryUse {
  readonly caller: Caller;
  /** A batch with a producer cannot overtake a failed one: the log checks its sequence. */
  readonly hasProducer: boolean;
  /** It fails if the append before it has failed. */
  readonly needsPrevious: boolean;
  /** As in its policy, or less. */
  readonly waitsFor: AppendPolicy['waitsFor'];
  /** The replica or the node that gets it; `undefined` if that needs a search. */
  known(): Appender | undefined;
  search(onWait: (reason: WaitReason) => void): Promise<Appender>;
  /** The stream that has taken the last append of this kind to a node. */
  streamTo(node: string): { readonly isOver: boolean } | undefined;
  obstacleBefore(appender: Appender): Obstacle | undefined;
  /**
   * Makes one attempt. It must hand the batch to the replica or the node before it returns.
   *
   * @param chain keeps it behind the unanswered appends, on a replica of this node
   * @param isChained whether there are such appends, for another node
   */
  send(appender: Appender, chain: AppendChain, isChained: boolean): Promise<Result>;
  /** Never rejects. @param appender absent if the search has failed */
  obstacleAfter(error: unknown, appender: Appender | undefined): Promise<Obstacle | undefined>;
}

export interface QueueOwner {
  readonly pace: ClientPace;
  readonly memory: ClientMemory;
  onIdle(queue: AppendQueue): void;
}

export interface QueueComponents extends WaitComponents {
  readonly router: Pick<LogRouter, 'expectsLeader' | 'isSilent'>;
  readonly pacer: Pacer;
  readonly memory: AppendMemory;
  readonly observeWait?: WaitObserver | undefined;
}

interface Outcome {
  hasFailed: boolean;
}

interface Entry {
  readonly append: Append;
  readonly outcome: Outcome;
  /** The outcome of the append that this one needs. */
  readonly previous: Outcome | undefined;
  resolve(result: unknown): void;
  reject(error: unknown): void;
  /** The caller no longer waits, so it gets no further attempt. */
  isGivenUp: boolean;
  /** The result of a search for the next attempt. */
  found?: Appender | undefined;
  /** The error of an attempt that may have taken effect. A later error does not change that. */
  doubt?: ApiError;
}

/** An attempt that is unanswered, or has failed. */
interface Sent {
  readonly entry: Entry;
  readonly appender: Appender | undefined;
  paced: PacedBatch | undefined;
  failure?: Obstacle | { readonly error: unknown };
  /** A later append was stored. That takes a leader that ignores the chain. */
  isOvertaken?: boolean;
}

/** The way of the appends in flight. */
interface Flight {
  readonly chain: AppendChain;
  readonly appender: Appender;
  readonly stream: ReturnType<Append['streamTo']>;
}

/**
 * The appends of one client to one log. They are stored in order, and many are in flight. An append
 * without an order has a queue to itself.
 *
 * Those in flight take the same way and form a chain, so the leader refuses all that follow a
 * refused one. After a refusal, the queue waits for the other answers. Then it sends the same
 * appends again, or fails them. It also waits for all answers before it takes another way.
 */
export class AppendQueue implements PacedQueue {
  readonly log: string;
  waitingBytes = 0;
  readonly #owner: QueueOwner;
  readonly #with: QueueComponents;
  #waiting = new Queue<Entry>();
  /** In the order in which they were sent. */
  readonly #sent: Set<Sent> = new Set();
  #failedCount = 0;
  #flight: Flight | undefined;
  #last: Outcome | undefined;
  #isSearching = false;
  /** Nothing is sent until all answers have arrived, and the failures among them are handled. */
  #needsAnswers = false;
  /** After a failure one append is sent alone, because the others would probably fail, too. */
  #isProbing = false;
  #wait: QueueWait | undefined;
  /** The replica for which the pacer has delayed the first append. */
  #delayedAt: ServedLog | undefined;
  #reason: WaitReason = 'turn';
  #reportedMs = 0;

  constructor(log: string, owner: QueueOwner, components: QueueComponents) {
    this.log = log;
    this.#owner = owner;
    this.#with = components;
  }

  get pace(): ClientPace {
    return this.#owner.pace;
  }

  get hasLastFailed(): boolean {
    return this.#last?.hasFailed === true;
  }

  /** @param append has taken its memory, which the queue frees */
  add<Result>(append: Append<Result>): Promise<Result> {
    const previous = append.needsPrevious ? this.#last : undefined;
    const outcome = { hasFailed: false };
    this.#last = outcome;
    this.#report(this.#waiting.length === 0 ? 'turn' : this.#reason);
    return new Promise<Result>((resolve, reject) => {
      this.#waiting.push({ append, outcome, previous, resolve, reject, isGivenUp: false });
      this.waitingBytes += append.bytes;
      // This may be the missing batch.
      if (this.#wait?.reason === 'sequence') this.#wait.wake();
      this.#advance();
    });
  }

  /** Notes an append that has failed before it was added. */
  skip(): void {
    this.#last = { hasFailed: true };
  }

  /** Fails the appends that wait. Those in flight get no further attempt. */
  giveUp(error: unknown): void {
    for (const { entry } of this.#sent) entry.isGivenUp = true;
    while (this.#waiting.length > 0) this.#fail(this.#shift(), error);
    this.#advance();
  }

  drain(): void {
    for (let next = this.#next; next !== undefined && !this.#isSearching; next = this.#next) {
      const { signal } = next.append.caller;
      // After the end of its call, a client may read the log, and send the missing records again.
      if (signal.aborted) this.#fail(this.#shift(), signal.reason);
      else if (next.previous?.hasFailed) this.#fail(this.#shift(), earlierFailed());
      else if (!this.#offer(next)) return;
    }
    this.#endDelay();
    this.#advance();
  }

  /** The append that may be sent now. */
  get #next(): Entry | undefined {
    return this.#waitsForAnswers || this.#wait?.isAsleep ? undefined : this.#waiting.peek();
  }

  get #waitsForAnswers(): boolean {
    return this.#needsAnswers || (this.#isProbing && this.#sent.size > 0);
  }

  /** Every event ends here. */
  #advance(): void {
    if (this.#waiting.length === 0 && this.#sent.size === 0) {
      this.#endWait();
      this.#owner.onIdle(this);
    } else if (this.#waitsForAnswers) this.#report('order');
    else if (this.#next !== undefined && !this.#isSearching) this.#with.pacer.schedule(this);
  }

  /** Takes the next step with the first append. @returns false if the pacer delays it */
  #offer(entry: Entry): boolean {
    // While the pacer delayed the append, the result of its search may have become wrong.
    if (this.#delayedAt?.isMoving || this.#delayedAt?.member.isLeader === false) entry.found = undefined;
    let found: Appender | undefined;
    try {
      found = entry.append.known() ?? entry.found;
    } catch (error) {
      this.#failed(this.#take(undefined), { error });
      return true;
    }
    const flight = this.#sent.size === 0 ? undefined : this.#flight;
    const appender = found && flight ? this.#behind(flight, found) : found;
    if (appender?.replica !== undefined && this.#isDelayed(appender.replica, entry.append)) return false;
    entry.found = undefined;
    if (found === undefined) void this.#search(entry);
    else if (appender === undefined) this.#needsAnswers = true;
    else this.#send(appender, flight);
    return true;
  }

  /** Where an append can follow those in flight. On another way, it could overtake them. */
  #behind({ appender: { replica, node }, stream }: Flight, found: Appender): Appender | undefined {
    if (replica !== undefined) return found.replica === replica ? found : undefined;
    if (found.replica !== undefined || stream?.isOver || this.#with.router.isSilent(node)) return undefined;
    if (found.node === node) return found;
    // A node without a replica knows no leader, and finds each node of the log in turn.
    return found.follower === undefined ? { ...found, node } : undefined;
  }

  #isDelayed(replica: ServedLog, { bytes }: Append): boolean {
    if (this.#delayedAt !== replica) this.#endDelay();
    const reason = this.#with.pacer.delay(this, replica, bytes);
    if (reason === undefined) return false;
    this.#delayedAt = replica;
    this.#report(reason);
    return true;
  }

  #endDelay(): void {
    if (this.#delayedAt !== undefined) this.#with.pacer.cancel(this);
    this.#delayedAt = undefined;
  }

  async #search(entry: Entry): Promise<void> {
    this.#isSearching = true;
    this.#report('lookup');
    // Otherwise an earlier append has failed meanwhile, or this one was given up.
    const isNext = (): boolean => this.#next === entry && !entry.previous?.hasFailed;
    try {
      const found = await entry.append.search((reason) => this.#report(reason));
      if (isNext()) entry.found = found;
    } catch (error) {
      if (isNext()) this.#failed(this.#take(undefined), { error });
    }
    this.#isSearching = false;
    this.#advance();
  }

  #send(appender: Appender, flight: Flight | undefined): void {
    const sent = this.#take(appender);
    const { append } = sent.entry;
    const { replica, node } = appender;
    const chain = flight?.chain ?? new AppendChain();
    const obstacle = append.obstacleBefore(appender);
    if (obstacle !== undefined) {
      this.#failed(sent, obstacle);
      return;
    }
    try {
      append.send(appender, chain, flight !== undefined).then(
        (result) => this.#stored(sent, result),
        (error: unknown) => this.#failed(sent, { error }),
      );
    } catch (error) {
      this.#failed(sent, { error });
      return;
    }
    // Another node paces the appends that it gets.
    if (replica?.member.isLeader) sent.paced = this.#with.pacer.sent(this, replica, append.bytes);
    this.#flight = flight ?? { chain, appender, stream: node === undefined ? undefined : append.streamTo(node) };
  }

  #shift(): Entry {
    this.#report(this.#reason);
    this.#endDelay();
    const entry = this.#waiting.shift()!;
    this.waitingBytes -= entry.append.bytes;
    return entry;
  }

  #take(appender: Appender | undefined): Sent {
    const sent = { entry: this.#shift(), appender, paced: undefined };
    this.#sent.add(sent);
    return sent;
  }

  #stored(sent: Sent, result: unknown): void {
    for (const earlier of this.#sent) {
      if (earlier === sent) break;
      earlier.isOvertaken = true;
    }
    this.#sent.delete(sent);
    this.#isProbing = false;
    this.#endWait();
    this.#with.memory.free(this.#owner.memory, sent.entry.append);
    sent.entry.resolve(result);
    this.#answered(sent);
  }

  #failed(sent: Sent, failure: NonNullable<Sent['failure']>): void {
    sent.failure = failure;
    this.#failedCount += 1;
    this.#needsAnswers = true;
    this.#answered(sent);
  }

  #answered({ paced, failure }: Sent): void {
    if (paced !== undefined) this.#with.pacer.answered(this, paced, failure === undefined);
    if (this.#sent.size === 0) this.#needsAnswers = false;
    if (this.#sent.size > 0 && this.#sent.size === this.#failedCount) void this.#handleFailures();
    else this.#advance();
  }

  /** Runs when all answers have arrived. The first failure is the cause of the others. */
  async #handleFailures(): Promise<void> {
    const [first, ...later] = [...this.#sent] as [Sent, ...Sent[]];
    const { entry, appender } = first;
    const failure = first.failure!;
    const obstacle = 'reason' in failure ? failure : await entry.append.obstacleAfter(failure.error, appender);
    first.failure = obstacle ?? failure;
    const isInOrder = !first.isOvertaken && later.every(isRefused);
    const isHeld = obstacle !== undefined && isInOrder && (await this.#mayWait(entry.append, obstacle));
    this.#report(obstacle?.reason ?? 'order');
    this.#requeue(first, isHeld);
    if (isHeld && !entry.isGivenUp) {
      if (obstacle.error.retry !== 'yes') entry.doubt = obstacle.error;
      this.#wait!.sleep(obstacle);
    } else this.#endWait();
    this.#advance();
  }

  async #mayWait({ caller, policy, waitsFor }: Append, obstacle: Obstacle): Promise<boolean> {
    if (!this.#with.memory.allowsWaiting(policy)) return false;
    this.#wait ??= new QueueWait(this.log, caller, () => this.#advance(), this.#with);
    return (await this.#wait.isWorthwhile(obstacle, waitsFor)) && !caller.signal.aborted;
  }

  /** Puts the failed attempts back at the front of the queue, or fails their appends. */
  #requeue(first: Sent, isHeld: boolean): void {
    const endsAll = (sent: Sent): boolean => (sent === first ? concernsAll(sent.failure!.error) : !isRefused(sent));
    const cause = isHeld ? undefined : [...this.#sent].find(endsAll);
    const again = new Queue<Entry>();
    for (const sent of this.#sent) {
      const isFinal = sent === first ? !isHeld : cause !== undefined || sent.isOvertaken;
      if (isFinal || sent.entry.isGivenUp) this.#fail(sent.entry, sent.failure!.error);
      else again.push(sent.entry);
    }
    // The caller will send the failed append again, and these must not overtake it.
    for (const entry of this.#waiting) {
      entry.found = undefined;
      if (cause === undefined || entry.append.hasProducer) again.push(entry);
      else this.#fail(entry, isRefused(cause) ? cause.failure!.error : earlierFailed());
    }
    this.#endDelay();
    this.#waiting = again;
    this.waitingBytes = [...again].reduce((sum, { append }) => sum + append.bytes, 0);
    this.#sent.clear();
    this.#failedCount = 0;
    this.#needsAnswers = false;
    this.#isProbing = true;
  }

  #fail(entry: Entry, error: unknown): void {
    entry.outcome.hasFailed = true;
    this.#with.memory.free(this.#owner.memory, entry.append);
    entry.reject(error instanceof ApiError ? (entry.doubt ?? error) : error);
  }

  #endWait(): void {
    this.#wait?.end();
    this.#wait = undefined;
  }

  /** Reports the waiting time so far. Call this before the reason or the waiting appends change. */
  #report(nextReason: WaitReason): void {
    const { clock, observeWait } = this.#with;
    const nowMs = clock.monotonicMs();
    const waitedMs = this.#waiting.length * (nowMs - this.#reportedMs);
    if (waitedMs > 0) observeWait?.(this.#reason, waitedMs);
    this.#reportedMs = nowMs;
    this.#reason = nextReason;
  }
}

/** Whether the batch is certainly not in the log. */
function isRefused({ failure }: Sent): boolean {
  return failure?.error instanceof ApiError && failure.error.retry !== 'idempotent';
}

/** Whether an error is about the log or the way to it, and not about one batch. */
function concernsAll(error: unknown): boolean {
  return !(error instanceof ApiError) || error.retry !== 'no' || error.code === 'LOG_NOT_FOUND';
}

function earlierFailed(): ApiError {
  const message = 'an earlier append to this log has failed, so this one was not appended: send both again';
  return new ApiError('NO_LEADER', message, { retryAfterMs: 100 });
}
