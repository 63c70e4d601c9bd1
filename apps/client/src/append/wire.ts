import { ApiError, fromStatus, type logV1, type Partitioning } from '@commitlog/api/client';
import { compressBatch } from '@commitlog/record';
import type { Clock, Timer } from '@commitlog/runtime';
import type { Directory } from '../cluster/directory.js';
import type { Compression } from '../public/settings.js';
import type { LogCalls } from '../shared/shared-calls.js';
import { hasGrownFrom } from './key-router.js';
import type { Sender } from './sender.js';
import type { BatchPosition, Wire } from './sender-components.js';
import type { ClientTurns, Turn, Turns } from './turns.js';

export interface ProducerWireInit {
  /** The log's name. */
  readonly log: string;
  /** The producer's name. */
  readonly name: string;
  /** Whether the log may forget the producer when it is idle. Default: false. */
  readonly isTemporary?: boolean;
  readonly deadlineMs: number;
  /** As in `AppendRequest`. Default: false. */
  readonly allowsMovedKeys?: boolean | undefined;
  /** Default: `none`. */
  readonly compression?: Compression | undefined;
  /**
   * The consumer group to which the producer belongs, and the epoch in which this process has its
   * input log. Default: the producer belongs to the client's subject.
   */
  readonly owner?: { readonly group: string; readonly epoch: number } | undefined;
}

export interface ProducerWireComponents {
  readonly client: Pick<LogCalls, 'append' | 'openProducer'>;
  readonly directory: Directory;
  readonly turns: ClientTurns;
  readonly clock: Clock;
  /** A clock whose timers do not keep the process alive. */
  readonly backgroundClock: Clock;
  /** Numbers the client's requests to open producers, so that a server can refuse a late one. */
  readonly nextAttempt: () => logV1.OpenAttempt;
}

/**
 * Time without an append after which the stream ends, in ms. A client may append to thousands of
 * logs, one after the other.
 */
const idleMs = 10_000;
/**
 * Delay of the directory's refresh after a redirect to a new leader, in ms. Its calls would compete
 * with the appends that have waited for that leader.
 */
const afterHintMs = 100;

/**
 * Sends a sender's requests to the leader: one append stream at a time, and calls that open the
 * producer.
 */
export class ProducerWire implements Wire {
  readonly #init: ProducerWireInit;
  readonly #with: ProducerWireComponents;
  readonly #unwatch: readonly (() => void)[];
  #sender: Sender | undefined;
  /** The current attempt. Results of earlier ones are ignored. */
  #attempt: { readonly abort: AbortController; readonly stream?: AppendStream } | undefined;
  /** When each unanswered request was sent, by the monotonic clock. */
  #unanswered: number[] = [];
  #answeredAtMs = Number.NEGATIVE_INFINITY;
  #turn: { readonly turn: Turn; readonly of: Turns } | undefined;
  /** The request that waits for its turn. */
  #delayed: { readonly resume: () => void; readonly by: Turns } | undefined;
  #stallTimer: Timer | undefined;
  #idleTimer: Timer | undefined;
  /** Whether a batch was sent since the last check. */
  #isBusy = false;
  #leader: string | undefined;
  /** Whether the leader has changed since the last request to open the producer. */
  #hasLeaderChanged = false;
  /** The term of the last answer for which the servers were asked who leads. */
  #askedTerm = 0;
  /** Whether a server has named a leader since the last acknowledged batch. */
  #isHinted = false;
  #askTimer: Timer | undefined;
  /** How the records of this sender were divided. The directory may learn of another way later. */
  #partitioning: Partitioning | undefined;

  constructor(init: ProducerWireInit, components: ProducerWireComponents) {
    this.#init = init;
    this.#with = components;
    const { directory } = components;
    this.#leader = directory.leader;
    this.#partitioning = directory.partitioning;
    this.#unwatch = [
      directory.onChange(() => this.#directoryChanged()),
      directory.onLeaderReady(() => this.#sender?.leaderReady()),
    ];
  }

  /** The producer's name. */
  get name(): string {
    return this.#init.name;
  }

  /** Whether there is neither a request nor a stream. A stream outlasts its appends by `idleMs`. */
  get isIdle(): boolean {
    return this.#attempt === undefined;
  }

  get batchBytesMax(): number {
    return this.#with.directory.batchBytesMax;
  }

  get partitionCount(): number | undefined {
    return (this.#sender?.router?.partitioning ?? this.#partitioning)?.count;
  }

  get trouble(): ApiError | undefined {
    if (this.#delayed !== undefined)
      return new ApiError('UNAVAILABLE', 'earlier requests of this client are unanswered');
    return this.#with.directory.leader === undefined ? new ApiError('NO_LEADER', 'no leader is known') : undefined;
  }

  refreshLimit(onOver: () => void): void {
    void this.#with.directory.refresh().finally(onOver);
  }

  /** Sets the sender that gets the results. */
  attach(sender: Sender): void {
    this.#sender = sender;
  }

  delays(request: 'open' | 'send', resume: () => void): boolean {
    const by = this.#turnsFor(request);
    if (this.#delayed?.by !== by) this.#withdraw();
    if (!by.delays(resume)) return false;
    this.#delayed ??= { resume, by };
    return true;
  }

  open(): void {
    this.#beginTurn('open');
    const { log, name, isTemporary, deadlineMs, owner } = this.#init;
    const ofGroup = owner && { group: owner.group, groupEpoch: BigInt(owner.epoch) };
    const request = { log, name, isTemporary, attempt: this.#with.nextAttempt(), ...ofGroup };
    const attempt = { abort: new AbortController() };
    this.#attempt = attempt;
    const { client, directory, turns, clock } = this.#with;
    const sinceMs = clock.monotonicMs();
    this.#unanswered = [sinceMs];
    this.#hasLeaderChanged = false;
    this.#watchStall();
    const dueMs = (): number => turns.openTimeouts.dueMsOf(sinceMs, deadlineMs);
    const settings = { signal: attempt.abort.signal, timeoutMs: deadlineMs, dueMs };
    // A lazy client has asked no server about the cluster yet.
    const known = directory.term === 0 ? turns.opens.awaitLookup(directory.refresh()) : undefined;
    const opened = client.openProducer(request, settings).then((response) => {
      this.#partitioning ??= directory.partitioning;
      // A group checks the id of its output instead.
      if (owner === undefined)
        requirePartitioning(log, this.#sender?.router?.partitioning ?? this.#partitioning, response);
      return response;
    });
    Promise.all([opened, known]).then(
      ([response]) => {
        const { producerId, epoch, inFlightMax, lastOffset, logId, growth } = response;
        if (this.#attempt === attempt) {
          turns.opens.answerTime.note(clock.monotonicMs() - sinceMs);
          turns.openTimeouts.acknowledged(sinceMs);
          this.#endTurn(true);
        }
        if (!this.#over(attempt)) return;
        const last = lastOffset === undefined ? undefined : Number(lastOffset);
        this.#sender!.opened({
          ...{ producerId: Number(producerId), producerEpoch: epoch, inFlightMax, lastOffset: last, logId },
          partitioning: growth && partitioningIn(response),
        });
      },
      async (error: unknown) => {
        // The servers may know why there is no leader.
        await known;
        if (!this.#over(attempt)) return;
        const failure = asApiError(directory.refusal ?? error);
        this.#sender!.openFailed(failure);
        // The error says nothing about a leader that became known after the request.
        if (this.#hasLeaderChanged) this.#sender!.leaderChanged();
        else this.#heard(failure);
      },
    );
  }

  send(batch: Buffer, expectedOffset: number | undefined): void {
    const stream = this.#attempt?.stream ?? this.#start();
    if (this.#unanswered.length === 0) this.#beginTurn('send');
    this.#unanswered.push(this.#with.clock.monotonicMs());
    this.#isBusy = true;
    this.#watchStall();
    this.#watchIdle();
    // No need to await this: the sender limits what is in flight, and the responses report errors
    // of the stream.
    void stream.write({
      log: this.#init.log,
      group: this.#init.owner?.group,
      allowsMovedKeys: this.#init.allowsMovedKeys,
      batch: this.#init.compression === 'lz4' && this.#with.directory.acceptsLz4 ? compressBatch(batch) : batch,
      expectedOffset: expectedOffset === undefined ? undefined : BigInt(expectedOffset),
    });
  }

  reset(): void {
    const attempt = this.#attempt;
    this.#attempt = undefined;
    this.#unanswered = [];
    this.#stallTimer?.cancel();
    this.#stallTimer = undefined;
    attempt?.abort.abort();
    this.#endTurn(false);
  }

  /** Closes the wire for good. */
  close(): void {
    for (const unwatch of this.#unwatch) unwatch();
    this.#idleTimer?.cancel();
    this.#askTimer?.cancel();
    this.#withdraw();
    this.reset();
  }

  #turnsFor(request: 'open' | 'send'): Turns {
    const { turns, directory } = this.#with;
    return request === 'open' ? turns.opens : turns.appendsTo(directory.leader);
  }

  #withdraw(): void {
    this.#delayed?.by.withdraw(this.#delayed.resume);
    this.#delayed = undefined;
  }

  #beginTurn(request: 'open' | 'send'): void {
    // Otherwise the end of this turn could resume the sender in the middle of its own `reset`.
    this.#withdraw();
    const of = this.#turnsFor(request);
    this.#turn ??= { of, turn: of.begin() };
  }

  #endTurn(isServed: boolean): void {
    const held = this.#turn;
    this.#turn = undefined;
    held?.of.end(held.turn, isServed);
  }

  #start(): AppendStream {
    const abort = new AbortController();
    const attempt = { abort, stream: this.#with.client.append({ signal: abort.signal }) };
    this.#attempt = attempt;
    // The signal releases the stream, also one that has ended because it was idle.
    void this.#receive(attempt).then(() => abort.abort());
    return attempt.stream;
  }

  /** Never throws. */
  async #receive(attempt: { readonly abort: AbortController; readonly stream: AppendStream }): Promise<void> {
    let failure: ApiError;
    try {
      for await (const { result } of attempt.stream) {
        if (this.#attempt !== attempt) return;
        this.#answered(result);
      }
      failure = new ApiError('UNAVAILABLE', 'the server ended the stream');
    } catch (error) {
      failure = asApiError(error);
    }
    if (!this.#over(attempt)) return;
    this.#sender!.broke(failure);
    this.#heard(failure);
  }

  #answered(result: logV1.AppendResponse['result']): void {
    this.#answeredAtMs = this.#with.clock.monotonicMs();
    const tookMs = this.#answeredAtMs - (this.#unanswered.shift() ?? this.#answeredAtMs);
    this.#endTurn(result?.$case === 'appended');
    if (this.#unanswered.length === 0) {
      this.#stallTimer?.cancel();
      this.#stallTimer = undefined;
    }
    if (result?.$case === 'appended') {
      this.#turnsFor('send').answerTime.note(tookMs);
      const position = positionOf(result.value);
      this.#sender!.answered(position);
      this.#sawTerm(position.term);
      this.#isHinted = false;
      return;
    }
    const error = result === undefined ? unsaid() : fromStatus(result.value);
    this.#sender!.answered(error);
    this.#heard(error);
  }

  /** A server that does not lead passes appends on. Finds the leader, to append there directly. */
  #sawTerm(term: number): void {
    const { directory, backgroundClock } = this.#with;
    if (term <= directory.term || term <= this.#askedTerm) return;
    this.#askedTerm = term;
    const ask = (): void => {
      if (term > directory.term) void directory.refresh();
    };
    this.#askTimer?.cancel();
    if (this.#isHinted) this.#askTimer = backgroundClock.after(afterHintMs, ask);
    else ask();
  }

  /** Ends the attempt if it is the current one. Returns whether it was. */
  #over(attempt: object): boolean {
    if (this.#attempt !== attempt) return false;
    this.reset();
    return true;
  }

  /** Uses the leader that the server names, or asks all servers. */
  #heard({ leader, grpc }: ApiError): void {
    this.#isHinted ||= leader !== undefined;
    if (leader !== undefined) this.#with.directory.hinted(leader);
    else if (grpc === 'UNAVAILABLE' || grpc === 'CANCELLED' || grpc === 'UNKNOWN') this.#findLeader();
  }

  /** Asks for the leader of now, and for the next one. */
  #findLeader(): void {
    void this.#with.directory.refresh();
    void this.#with.directory.seekLeader();
  }

  #directoryChanged(): void {
    const { leader } = this.#with.directory;
    if (leader === undefined || leader === this.#leader) return;
    const isFirst = this.#leader === undefined;
    this.#leader = leader;
    // A call that waits for this leader must go on.
    if (isFirst) this.#sender?.leaderReady();
    else {
      this.#hasLeaderChanged = true;
      this.#sender?.leaderChanged();
    }
    // A batch must not wait for the answers of its former leader.
    this.#delayed?.resume();
  }

  #watchIdle(): void {
    this.#idleTimer ??= this.#with.backgroundClock.after(idleMs, () => {
      this.#idleTimer = undefined;
      const attempt = this.#attempt;
      if (this.#isBusy || this.#unanswered.length > 0) {
        this.#isBusy = false;
        this.#watchIdle();
      } else if (attempt?.stream !== undefined) {
        this.#attempt = undefined;
        attempt.stream.end();
        // The next stream may be refused before it accepts a batch.
        this.#sender?.broke(new ApiError('CANCELLED', 'the stream was idle'));
      }
    });
  }

  /** Asks for a new leader when an answer is overdue: the connection to a paused one stays open. */
  #watchStall(delayMs?: number): void {
    const { clock } = this.#with;
    this.#stallTimer ??= clock.after(delayMs ?? this.#turnsFor('send').stallMs, () => {
      this.#stallTimer = undefined;
      const [sentAtMs] = this.#unanswered;
      if (sentAtMs === undefined) return;
      const leftMs = Math.max(sentAtMs, this.#answeredAtMs) + this.#turnsFor('send').stallMs - clock.monotonicMs();
      if (leftMs >= 1) return this.#watchStall(leftMs);
      this.#findLeader();
      this.#watchStall();
    });
  }
}

type AppendStream = ReturnType<LogCalls['append']>;

function asApiError(error: unknown): ApiError {
  return error instanceof ApiError ? error : new ApiError('UNKNOWN', String(error), { cause: error });
}

function positionOf({ baseOffset, term, appendTimeMs }: logV1.Appended): BatchPosition {
  return { baseOffset: Number(baseOffset), term: Number(term), timeMs: Number(appendTimeMs) };
}

/** The error for a response of an unknown kind, from a newer server. */
function unsaid(): ApiError {
  return new ApiError('UNKNOWN', 'the server sent a response of an unknown kind');
}

function partitioningIn({ partitions: count, hash, growth }: logV1.OpenProducerResponse): Partitioning {
  return { count, hash, ...growth } as Partitioning;
}

/** A new log needs a new producer, so no record reaches a partition that was chosen wrongly. */
function requirePartitioning(
  log: string,
  expected: Partitioning | undefined,
  response: logV1.OpenProducerResponse,
): void {
  const { partitions, hash } = response;
  if (expected === undefined || partitions === undefined) return;
  const found = partitioningIn(response);
  // The partition refuses the keys that have moved since.
  if (hasGrownFrom(expected, found)) return;
  const message = `expected "${log}" to be one of ${expected.count} partitions by ${expected.hash}, but it is now one of ${partitions} by ${hash}: call \`partitioned\` again`;
  // A growth may not have reached this partition yet.
  throw new ApiError(hasGrownFrom(found, expected) ? 'UNAVAILABLE' : 'LOG_NOT_FOUND', message);
}
