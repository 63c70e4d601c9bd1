import { ApiError, fromStatus, type logV1, type Partitioning } from '@commitlog/api/client';
import { compressBatch } from '@commitlog/record';
import type { Clock, Timer } from '@commitlog/runtime';
import type { Directory } from '../cluster/directory.js';
import { missingRuleText } from '../failures.js';
import type { Compression } from '../public/settings.js';
import { type AppendStream, unknownResult } from '../shared/append-streams.js';
import type { LogCalls } from '../shared/shared-calls.js';
import type { ProducerIdentity, Transport } from './in-flight.js';
import { hasGrownFrom } from './key-router.js';
import type { BatchPosition } from './pending-batch.js';
import type { Sender } from './sender.js';
import type { ClientSinks, Sink, SinkRequest } from './sink.js';

export interface ProducerTransportInit {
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

export interface ProducerTransportComponents {
  readonly client: Pick<LogCalls, 'append' | 'openProducer'>;
  readonly directory: Directory;
  readonly sinks: ClientSinks;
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
 * producer. It follows the leader, and reports each request to its {@link Sink}.
 */
export class ProducerTransport implements Transport {
  readonly #init: ProducerTransportInit;
  readonly #with: ProducerTransportComponents;
  readonly #unwatch: readonly (() => void)[];
  #sender: Sender | undefined;
  #stream: AppendStream | undefined;
  /** Cancels the current request to open the producer. Results of earlier ones are ignored. */
  #opening: AbortController | undefined;
  /** That request, or the batches on the stream. */
  readonly #unanswered: SinkRequest[] = [];
  #answeredAtMs = Number.NEGATIVE_INFINITY;
  /** The sink in which the sender waits. */
  #waitsIn: Sink | undefined;
  #stallTimer: Timer | undefined;
  /** The first lookup of the log, while it is unanswered. */
  #lookup: Promise<void> | undefined;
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

  constructor(init: ProducerTransportInit, components: ProducerTransportComponents) {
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
    return this.#stream === undefined && this.#opening === undefined;
  }

  get batchBytesMax(): number {
    return this.#with.directory.batchBytesMax;
  }

  get partitionCount(): number | undefined {
    return (this.#sender?.router?.partitioning ?? this.#partitioning)?.count;
  }

  get trouble(): ApiError | undefined {
    if (this.#waitsIn !== undefined)
      return new ApiError('UNAVAILABLE', 'earlier requests of this client are unanswered');
    return this.#with.directory.leader === undefined ? new ApiError('NO_LEADER', 'no leader is known') : undefined;
  }

  get isFull(): boolean {
    return this.#sink.isFull;
  }

  refreshLimit(onOver: () => void): void {
    void this.#with.directory.refresh().finally(onOver);
  }

  /** Sets the sender that gets the results. */
  attach(sender: Sender): void {
    this.#sender = sender;
  }

  admits(request: 'open' | 'send'): boolean {
    const sink = request === 'open' ? this.#with.sinks.openings : this.#sink;
    if (this.#waitsIn !== sink) this.#withdraw();
    if (sink.admits(this.#sender!)) return true;
    this.#waitsIn = sink;
    return false;
  }

  open(): void {
    const { log, name, isTemporary, deadlineMs, owner } = this.#init;
    const ofGroup = owner && { group: owner.group, groupEpoch: BigInt(owner.epoch) };
    const request = { log, name, isTemporary, attempt: this.#with.nextAttempt(), ...ofGroup };
    const { client, directory, sinks } = this.#with;
    const opening = new AbortController();
    this.reset();
    this.#opening = opening;
    this.#hasLeaderChanged = false;
    const { sentMs } = this.#begin(sinks.openings, 0);
    const dueMs = (): number => sinks.openTimeouts.dueMsOf(sentMs, deadlineMs);
    const settings = { signal: opening.signal, timeoutMs: deadlineMs, dueMs };
    // A lazy client has asked no server about the cluster yet.
    const known = directory.term === 0 ? sinks.awaitLookup(directory.refresh()) : undefined;
    if (known !== undefined) this.#postponeStall(known);
    const opened = client.openProducer(request, settings).then((response) => {
      this.#partitioning ??= directory.partitioning;
      // A group checks the id of its output instead.
      if (owner === undefined)
        requirePartitioning(log, this.#sender?.router?.partitioning ?? this.#partitioning, response);
      return response;
    });
    Promise.all([opened, known]).then(
      ([response]) => {
        if (this.#opening !== opening) return;
        sinks.openTimeouts.acknowledged(sentMs);
        this.#endOldest(true);
        this.reset();
        this.#sender!.opened(identityIn(response));
      },
      async (error: unknown) => {
        // The servers may know why there is no leader.
        await known;
        if (this.#opening !== opening) return;
        this.reset();
        const failure = this.#explained(asApiError(directory.refusal ?? error));
        this.#sender!.openFailed(failure);
        // The error says nothing about a leader that became known after the request.
        if (this.#hasLeaderChanged) this.#sender!.leaderChanged();
        else this.#heard(failure);
      },
    );
  }

  send(batch: Buffer, expectedOffset: number | undefined): void {
    const bytes = this.#init.compression === 'lz4' && this.#with.directory.acceptsLz4 ? compressBatch(batch) : batch;
    this.#stream ??= this.#with.client.append({
      answered: (result) => this.#answered(result),
      failed: (error) => this.#broke(asApiError(error)),
    });
    this.#begin(this.#sink, bytes.length);
    this.#isBusy = true;
    this.#watchIdle();
    this.#stream.write({
      log: this.#init.log,
      group: this.#init.owner?.group,
      allowsMovedKeys: this.#init.allowsMovedKeys,
      batch: bytes,
      expectedOffset: expectedOffset === undefined ? undefined : BigInt(expectedOffset),
    });
  }

  reset(): void {
    this.#stream?.cancel();
    this.#stream = undefined;
    this.#opening?.abort();
    this.#opening = undefined;
    this.#stallTimer?.cancel();
    this.#stallTimer = undefined;
    for (const request of this.#unanswered.splice(0)) request.sink.end(request, false);
  }

  /** Closes the transport for good. */
  close(): void {
    for (const unwatch of this.#unwatch) unwatch();
    this.#idleTimer?.cancel();
    this.#askTimer?.cancel();
    this.#withdraw();
    this.reset();
  }

  get #sink(): Sink {
    return this.#with.sinks.of(this.#with.directory.leader);
  }

  #explained(error: ApiError): ApiError {
    const { code, message, metadata } = error;
    if (code !== 'PERMISSION_DENIED' || this.#sender?.router === undefined) return error;
    const { log } = this.#init;
    return new ApiError(code, message + missingRuleText(log.slice(0, log.lastIndexOf('/'))), { metadata });
  }

  #withdraw(): void {
    this.#waitsIn?.withdraw(this.#sender!);
    this.#waitsIn = undefined;
  }

  #begin(sink: Sink, bytes: number): SinkRequest {
    // Otherwise the end of this request could pull from the sender during its own `reset`.
    this.#withdraw();
    const request = sink.begin(bytes, this.#unanswered.length === 0);
    this.#unanswered.push(request);
    this.#watchStall();
    return request;
  }

  #endOldest(isServed: boolean): void {
    const request = this.#unanswered.shift();
    request?.sink.end(request, isServed);
  }

  #broke(failure: ApiError): void {
    this.reset();
    this.#sender!.broke(failure);
    this.#heard(failure);
  }

  #answered(result: logV1.AppendResponse['result']): void {
    this.#answeredAtMs = this.#with.clock.monotonicMs();
    this.#endOldest(result?.$case === 'appended');
    if (result?.$case === 'appended') {
      const position = positionOf(result.value);
      this.#sender!.answered(position);
      this.#sawTerm(position.term);
      this.#isHinted = false;
      return;
    }
    const error = result === undefined ? unknownResult() : fromStatus(result.value);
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
    if (this.#waitsIn !== undefined) this.#sender!.pull();
  }

  #watchIdle(): void {
    this.#idleTimer ??= this.#with.backgroundClock.after(idleMs, () => {
      this.#idleTimer = undefined;
      if (this.#isBusy || this.#unanswered.length > 0) {
        this.#isBusy = false;
        this.#watchIdle();
      } else if (this.#stream !== undefined) {
        this.#stream.end();
        this.#stream = undefined;
        // The next stream may be refused before it accepts a batch.
        this.#sender?.broke(new ApiError('CANCELLED', 'the stream was idle'));
      }
    });
  }

  /**
   * A request that waits for the first lookup has not reached a leader, so that one is not silent.
   * A search for the next would add calls while the cluster is busy placing the log.
   */
  #postponeStall(lookup: Promise<void>): void {
    this.#lookup = lookup;
    void lookup.then(() => {
      if (this.#lookup !== lookup) return;
      this.#lookup = undefined;
      this.#answeredAtMs = this.#with.clock.monotonicMs();
    });
  }

  /** Asks for a new leader when an answer is overdue: the connection to a paused one stays open. */
  #watchStall(delayMs?: number): void {
    // The timer outlasts the answers, because one for each batch would cost more.
    const { backgroundClock: clock } = this.#with;
    this.#stallTimer ??= clock.after(delayMs ?? this.#sink.stallMs, () => {
      this.#stallTimer = undefined;
      const sentAtMs = this.#unanswered[0]?.sentMs;
      if (sentAtMs === undefined) return;
      if (this.#lookup !== undefined) return this.#watchStall();
      const leftMs = Math.max(sentAtMs, this.#answeredAtMs) + this.#sink.stallMs - clock.monotonicMs();
      if (leftMs >= 1) return this.#watchStall(leftMs);
      this.#findLeader();
      this.#watchStall();
    });
  }
}

function asApiError(error: unknown): ApiError {
  return error instanceof ApiError ? error : new ApiError('UNKNOWN', String(error), { cause: error });
}

function positionOf({ baseOffset, term, appendTimeMs }: logV1.Appended): BatchPosition {
  return { baseOffset: Number(baseOffset), term: Number(term), timeMs: Number(appendTimeMs) };
}

function identityIn(response: logV1.OpenProducerResponse): ProducerIdentity {
  const { producerId, epoch, inFlightMax, lastOffset, logId, growth } = response;
  return {
    producerId: Number(producerId),
    producerEpoch: epoch,
    inFlightMax,
    lastOffset: lastOffset === undefined ? undefined : Number(lastOffset),
    logId,
    partitioning: growth && partitioningIn(response),
  };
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
  if (!hasGrownFrom(found, expected)) throw new ApiError('LOG_NOT_FOUND', message);
  // A growth may not have reached this partition yet.
  throw new ApiError('UNAVAILABLE', message, { metadata: { problem: 'fewer-partitions' } });
}
