import { ApiError } from '@commitlog/api';
import { AppendChain } from '@commitlog/replicated-log';
import type { Appended } from '../calls/append-types.js';
import type { Hold, Waits } from '../routing/hold.js';
import type { Appender, WantedLog } from '../routing/routes.js';
import type { AppendWindow } from './append-window.js';

/** An append, as its queue sees it. */
export interface QueuedAppend {
  readonly wanted: WantedLog;
  readonly bytes: number;
  /** A batch with a producer cannot overtake a failed one: the log checks its sequence. */
  readonly hasProducer: boolean;
  /** It fails if the append before it has failed. */
  readonly needsPrevious: boolean;
  readonly waits: () => Waits;
  /** Makes one attempt. It must hand the batch to the replica or the node before it returns. */
  readonly send: (appender: Appender, attempt: Attempt) => Promise<Appended>;
}

/** What keeps an attempt behind the unanswered ones. */
export interface Attempt {
  /** For a replica on this node. */
  readonly chain: AppendChain;
  /** For another node. */
  readonly needsPrevious: boolean;
}

/** Finds the replica or the node that appends to the queue's log. */
export interface Ways {
  /** `undefined` if that needs a search. */
  known(wanted: WantedLog): Appender | undefined;
  search(wanted: WantedLog): Promise<Appender>;
  /**
   * Call this after an append was sent to `taken`.
   *
   * @returns a function that says where a later append can follow it; `undefined` if it must wait
   */
  behind(taken: Appender): (found: Appender) => Appender | undefined;
}

export interface AppendQueueComponents {
  readonly ways: Ways;
  readonly hold: Hold;
  readonly window: AppendWindow;
  readonly onIdle: () => void;
}

interface Outcome {
  hasFailed: boolean;
}

interface Entry {
  readonly append: QueuedAppend;
  readonly outcome: Outcome;
  /** The outcome of the append that this one needs. */
  readonly previous: Outcome | undefined;
  readonly resolve: (appended: Appended) => void;
  readonly reject: (error: unknown) => void;
  /** The caller no longer waits, so it gets no further attempt. */
  isGivenUp: boolean;
}

/** An attempt that is unanswered, or has failed. */
interface Sent {
  readonly entry: Entry;
  /** Call this when a replica on this node has answered. */
  leaveWindow?: (isStored: boolean) => void;
  failure?: { readonly error: unknown };
  /** A later append was stored. That takes a leader of an earlier release, which has no chains. */
  isOvertaken?: boolean;
}

/**
 * The appends of one session to one log. They are stored in order, and many are in flight.
 *
 * Those in flight take the same way and form a chain, so the leader refuses all that follow a
 * refused one. After a refusal, the queue waits for the other answers. Then it sends the same
 * appends again, or fails them. It also waits for all answers before it takes another way.
 */
export class AppendQueue {
  readonly #ways: Ways;
  readonly #hold: Hold;
  readonly #window: AppendWindow;
  readonly #onIdle: () => void;
  #waiting: Entry[] = [];
  /** In the order in which they were sent. */
  readonly #sent: Set<Sent> = new Set();
  #failedCount = 0;
  #flight: { readonly chain: AppendChain; readonly follow: ReturnType<Ways['behind']> } | undefined;
  #last: Outcome = { hasFailed: false };
  #isSearching = false;
  /** Nothing is sent until all answers have arrived, and the failures among them are handled. */
  #isDraining = false;
  /** After a failure one append is sent alone, because the others would probably fail, too. */
  #isProbing = false;

  constructor({ ways, hold, window, onIdle }: AppendQueueComponents) {
    this.#ways = ways;
    this.#hold = hold;
    this.#window = window;
    this.#onIdle = onIdle;
  }

  get isIdle(): boolean {
    return this.#waiting.length === 0 && this.#sent.size === 0;
  }

  get hasLastFailed(): boolean {
    return this.#last.hasFailed;
  }

  add(append: QueuedAppend): Promise<Appended> {
    const previous = append.needsPrevious ? this.#last : undefined;
    const outcome = { hasFailed: false };
    this.#last = outcome;
    return new Promise((resolve, reject) => {
      this.#waiting.push({ append, outcome, previous, resolve, reject, isGivenUp: false });
      this.#advance();
    });
  }

  /** Notes an append that has failed before it was added. */
  skip(): void {
    this.#last = { hasFailed: true };
    this.#advance();
  }

  /** Fails the appends that wait. Those in flight get no further attempt. */
  giveUp(error: unknown): void {
    for (const { entry } of this.#sent) entry.isGivenUp = true;
    for (const entry of this.#waiting.splice(0)) fail(entry, error);
    this.#advance();
  }

  #advance(): void {
    for (let next = this.#next; next !== undefined && !this.#isSearching; next = this.#next) {
      if (next.previous?.hasFailed) fail(this.#waiting.shift()!, earlierFailed());
      else {
        const known = this.#ways.known(next.append.wanted);
        if (known === undefined) void this.#search(next);
        else this.#send(known);
      }
    }
    if (this.isIdle) this.#onIdle();
  }

  /** The append that may be sent now. */
  get #next(): Entry | undefined {
    const first = this.#waiting[0];
    if (first === undefined || this.#isDraining || (this.#isProbing && this.#sent.size > 0)) return undefined;
    return this.#window.admits(first.append.bytes) ? first : undefined;
  }

  async #search(entry: Entry): Promise<void> {
    this.#isSearching = true;
    let found: { readonly appender: Appender } | { readonly error: unknown };
    try {
      found = { appender: await this.#ways.search(entry.append.wanted) };
    } catch (error) {
      found = { error };
    }
    this.#isSearching = false;
    // Otherwise an earlier append has failed meanwhile, or this one was given up.
    if (this.#next === entry && !entry.previous?.hasFailed) {
      if ('appender' in found) this.#send(found.appender);
      else this.#failed(this.#take(), found.error);
    }
    this.#advance();
  }

  #send(found: Appender): void {
    const flight = this.#sent.size === 0 ? undefined : this.#flight;
    const appender = flight === undefined ? found : flight.follow(found);
    if (appender === undefined) {
      this.#isDraining = true;
      return;
    }
    const sent = this.#take();
    // Another node has a window of its own for this session.
    if (appender.replica !== undefined) sent.leaveWindow = this.#window.enter(sent.entry.append.bytes);
    const chain = flight?.chain ?? new AppendChain();
    try {
      sent.entry.append.send(appender, { chain, needsPrevious: flight !== undefined }).then(
        (appended) => this.#stored(sent, appended),
        (error: unknown) => this.#failed(sent, error),
      );
      this.#flight = flight ?? { chain, follow: this.#ways.behind(appender) };
    } catch (error) {
      this.#failed(sent, error);
    }
  }

  #take(): Sent {
    const sent = { entry: this.#waiting.shift()! };
    this.#sent.add(sent);
    return sent;
  }

  #stored(sent: Sent, appended: Appended): void {
    for (const earlier of this.#sent) {
      if (earlier === sent) break;
      earlier.isOvertaken = true;
    }
    this.#sent.delete(sent);
    sent.leaveWindow?.(true);
    this.#isProbing = false;
    this.#hold.reset();
    sent.entry.resolve(appended);
    this.#answered();
  }

  #failed(sent: Sent, error: unknown): void {
    sent.failure = { error };
    sent.leaveWindow?.(false);
    this.#failedCount += 1;
    this.#isDraining = true;
    this.#answered();
  }

  #answered(): void {
    if (this.#sent.size === 0) this.#isDraining = false;
    if (this.#sent.size > 0 && this.#sent.size === this.#failedCount) void this.#handleFailures();
    else this.#advance();
  }

  /** Runs when all answers have arrived. The first failure is the cause of the others. */
  async #handleFailures(): Promise<void> {
    const [first, ...later] = [...this.#sent] as [Sent, ...Sent[]];
    const { error } = first.failure!;
    const isInOrder = !first.isOvertaken && later.every(isRefused);
    const isHeld = isInOrder && (await this.#hold.wait(error, first.entry.append.waits()));
    const isCommon = !isHeld && concernsAll(error);
    const again: Entry[] = [];
    for (const sent of this.#sent) {
      const isFinal = sent === first ? !isHeld : isCommon || sent.isOvertaken || !isRefused(sent);
      if (isFinal || sent.entry.isGivenUp) fail(sent.entry, sent.failure!.error);
      else again.push(sent.entry);
    }
    // The caller will send the failed append again, and these must not overtake it.
    for (const entry of this.#waiting) {
      if (isCommon && !entry.append.hasProducer) fail(entry, isRefused(first) ? error : earlierFailed());
      else again.push(entry);
    }
    this.#waiting = again;
    this.#sent.clear();
    this.#failedCount = 0;
    this.#isDraining = false;
    this.#isProbing = true;
    this.#advance();
  }
}

function fail({ outcome, reject }: Entry, error: unknown): void {
  outcome.hasFailed = true;
  reject(error);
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
