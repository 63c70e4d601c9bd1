import {
  ApiError,
  type BlockingTransaction,
  decodeBlocking,
  logV1,
  readBlocked,
  requireOffset,
} from '@commitlog/api/client';
import {
  appendTimeOf,
  BatchError,
  baseOffsetOf,
  batchBytesMaxDefault,
  batches,
  type CompactionView,
  isBlank,
  nextOffsetOf,
  termOf,
} from '@commitlog/record';
import { Backoff, bufferOf, type Clock, type Random, sleep, untilAborted } from '@commitlog/runtime';
import type { CallStart, CallStarts } from '../call-starts.js';
import type { Directory } from '../cluster/directory.js';
import type { ZoneServers } from '../cluster/zone-servers.js';
import { CommitlogError } from '../errors.js';
import { archiveProblemOf, isPassing, toCommitlogError } from '../failures.js';
import type { ReadFrom } from '../public/reading.js';
import type { BatchPlace } from '../public/record.js';
import type { LogCalls } from '../shared/shared-calls.js';
import { LeaderPreference, type LeaderPreferenceComponents } from './leader-preference.js';
import { ZonePreference } from './zone-preference.js';

export interface BatchStreamInit {
  /** The log's name. */
  readonly log: string;
  /** The log's id. The read ends with `LOG_NOT_FOUND` if another log has the name. Default: any. */
  readonly logId?: string | undefined;
  /** Whether the log may be deleted, and kept for its forks. Default: false. */
  readonly isForkSource?: boolean;
  /** Whether a compacted log also returns its stubs. Default: false. */
  readonly withStubs?: boolean;
  /** Whether it also returns open and aborted records. Default: false. */
  readonly uncommitted?: boolean;
  readonly from: ReadFrom;
  readonly follow: boolean;
  /** Whether the read ends at the end of a closed log, also with `follow`. Default: false. */
  readonly endsIfClosed?: boolean;
  /** Whether the read ends at an open transaction instead of waiting for it. Default: false. */
  readonly endsAtStableEnd?: boolean;
  readonly limit: number;
  /** Whether the caller uses the batches as they are stored, instead of records. Default: false. */
  readonly isUndecoded?: boolean;
  readonly isLinearizable: boolean;
  /** Without `follow`, the read ends only after the leader has confirmed the end of the log. */
  readonly confirmsEnd: boolean;
  readonly deadlineMs: number;
  /** Ends the read without an error. */
  readonly signal: AbortSignal;
}

export interface ReadComponents extends LeaderPreferenceComponents {
  readonly client: Pick<LogCalls, 'read'>;
  /** Shared by all reads of the client. */
  readonly starts: CallStarts;
  readonly directory: Directory;
  /** Whether there is a connection to any server of the cluster. */
  readonly isConnected: () => boolean;
  /** Only for a client with a zone. */
  readonly zone?: Pick<ZoneServers, 'bestOf' | 'watch' | 'untilInformed'> | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer?: ReadObserver;
}

/** Callbacks for diagnostics. */
export interface ReadObserver {
  /** The stream broke. Another is opened after `delayMs`, or as soon as the servers are known. */
  resuming?(error: ApiError, nextOffset: number | undefined, delayMs: number): void;
  /** A server cannot read a log's archive, and the read tries again. */
  waitingForArchive?(log: string, error: ApiError): void;
}

/**
 * A batch as stored, and the range of its records that the read needs: from `firstOffset` to before
 * `nextOffset`.
 */
export interface StoredBatch extends BatchPlace {
  readonly bytes: Buffer;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

const noBytes = Buffer.alloc(0);

/** Size of a response: large enough to make the cost per message small, and quick to process. */
const responseBytes = 256 * 1024;

/** A stream that lasts this long resets the retry delay, in ms. */
const stableMs = 1000;

/**
 * Time after which a read leaves a replica that gets no new records, in ms. It doubles each time,
 * because without a quorum all replicas stall.
 */
const stallMs = { first: 2000, max: 16_000 };

/** Ends an attempt whose read continues on a better server. */
const moving = new ApiError('CANCELLED', 'the read moves to another server');

/** Ends any other attempt. Shared, because a new reason would capture a stack. */
const abandoned = new ApiError('CANCELLED', 'the read has left its stream');

/**
 * The batches of one read. Opens a new stream where the previous one broke. For a response without
 * records, it returns a batch without bytes at the read's position, which may be after a gap.
 * For a blank, it returns a batch without bytes that has the blank's offsets.
 */
export class BatchStream {
  /** The end of the log by the servers' responses: one above the newest readable offset. */
  endOffset: number | undefined;
  /** Offset after the last batch received. */
  nextOffset: number | undefined;
  /** For a start by time, before the first record: the offset below which all are too old. */
  skippedOffset: number | undefined;
  /** Whether a server has reported that the log is closed. */
  isLogClosed = false;
  /** Once a server has named the log, the read continues in no other one with its name. */
  logId: string | undefined;
  /** That of the last response. With it, the next server notices that the log went back. */
  lineage: string | undefined;
  /** Trims or retention have removed the records before this offset, by the last response. */
  trimmedOffset = 0;
  hasTransactions = false;
  /** The state of a compacted log by the last response. */
  compaction: CompactionView | undefined;
  /** The open transaction that holds back records of the log, by the last response. */
  blockedBy: BlockingTransaction | undefined;
  readonly #init: BatchStreamInit;
  readonly #with: ReadComponents;
  readonly #backoff: Backoff;
  readonly #preference: LeaderPreference | undefined;
  readonly #inZone: ZonePreference | undefined;
  /** The server to which the next attempt moves the read. */
  #movingTo: string | undefined;
  /** Time of the first attempt since the last response. */
  #silentSinceMs: number | undefined;
  /** Number of records that the read may still return. */
  #left: number;
  /** The last error since the last success. */
  #trouble: ApiError | undefined;
  /** Whether the next request asks the leader for the end of the log. */
  #asksLeader: boolean;
  /** Why the end could not be confirmed, once the read continues without a confirmation. */
  #unconfirmed: ApiError | undefined;
  /** The confirmed end at which a transaction has first delayed the read. */
  #awaitedEnd: bigint | undefined;
  #stallTimeoutMs = stallMs.first;
  /** Number of failed attempts since the read left a stalled replica, until the next response. */
  #failuresSinceStall: number | undefined;

  constructor(init: BatchStreamInit, components: ReadComponents) {
    this.#init = init;
    this.#with = components;
    this.logId = init.logId;
    this.#left = init.limit;
    this.#backoff = new Backoff(components.random);
    const { from, follow, isLinearizable, confirmsEnd } = init;
    const { zone, directory, clock } = components;
    this.#inZone = zone && new ZonePreference({ zone, directory, clock });
    const prefersLeader = (leader: string): boolean =>
      components.prefersLeader(leader) && (this.#inZone?.best.includes(leader) ?? true);
    // Each new stream of a linearizable read needs a quorum.
    this.#preference = follow && !isLinearizable ? new LeaderPreference({ directory, prefersLeader }) : undefined;
    if (typeof from === 'object' && 'offset' in from) [this.nextOffset, this.lineage] = [from.offset, from.lineage];
    // A start relative to the end needs the confirmed end.
    const isFromEnd = from === 'end' || (typeof from === 'object' && 'last' in from);
    this.#asksLeader = isLinearizable || (confirmsEnd && !follow && isFromEnd);
  }

  /** @throws CommitlogError when no server can continue the read */
  async *[Symbol.asyncIterator](): AsyncGenerator<StoredBatch, void, undefined> {
    const { signal, limit, follow, confirmsEnd } = this.#init;
    const { zone } = this.#with;
    if (limit === 0) return;
    // An abort ends the loop below.
    if (zone !== undefined) await untilAborted(zone.untilInformed(), signal).catch(() => {});
    this.#silentSinceMs = this.#with.clock.monotonicMs();
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      const start = this.#with.starts.enter();
      if (start.turn !== undefined) await this.#awaitTurn(start);
      if (signal.aborted) return start.end();
      const attempt = new AbortController();
      const abort = (): void => attempt.abort(abandoned);
      signal.addEventListener('abort', abort, { once: true });
      let timer = this.#with.clock.after(this.#patienceMs(), abort);
      const unwatch = zone?.watch(() => {
        if (this.#inZone?.mustMove) attempt.abort(moving);
      });
      let failure: ApiError | undefined;
      let isWaiting = false;
      const beganMs = this.#with.clock.monotonicMs();
      try {
        const request = this.#request(isFirst);
        const how = { signal: attempt.signal, server: this.#target(), choice: this.#inZone };
        const responses = this.#with.client.read(request, how);
        this.#movingTo = undefined;
        for await (const response of responses) {
          timer.cancel();
          start.answered();
          if (response.pauseMs !== undefined) {
            // A quota holds the records back. That time does not count towards the deadline.
            this.#silentSinceMs = this.#with.clock.monotonicMs() + response.pauseMs;
            timer = this.#with.clock.after(response.pauseMs + this.#patienceMs(), abort);
            continue;
          }
          let term: number | undefined;
          for (const batch of this.#batchesOf(response)) {
            if (batch.bytes.length > 0) term = batch.term;
            yield batch;
            if (this.#left === 0) return;
          }
          if (response.isClosed && this.#init.endsIfClosed) return;
          isWaiting = !follow && isBlocked(response);
          if (isWaiting && this.#hasAwaitedEnd(request, response)) return;
          if (isWaiting) this.#trouble = readBlocked(this.blockedBy!);
          if (this.#isOwing(response)) timer = this.#with.clock.after(this.#patienceMs(), abort);
          else if (term !== undefined) this.#movingTo = this.#preference?.caughtUp(term);
          if (this.#movingTo !== undefined) break;
        }
        if (this.#movingTo !== undefined) continue;
        if (!follow) {
          if (this.#unconfirmed !== undefined) throw endUnconfirmed(this.nextOffset, this.#unconfirmed);
          if (!confirmsEnd || request.consistency === logV1.Consistency.LINEARIZABLE) return;
          // This server may lag behind the others, or have just restarted.
          this.#asksLeader = true;
          this.#silentSinceMs = undefined;
          continue;
        }
        failure = new ApiError('UNAVAILABLE', 'the server ended the stream');
      } catch (error) {
        if (attempt.signal.reason === moving && error instanceof ApiError) continue;
        const isSilent = attempt.signal.aborted && !signal.aborted;
        // Behind a transaction, silence is no failure. Another request checks the server.
        if (isSilent && isWaiting && this.#leftMs() > 0) continue;
        failure = isSilent ? unanswered() : failureOf(error);
      } finally {
        start.end();
        timer.cancel();
        signal.removeEventListener('abort', abort);
        unwatch?.();
        this.#inZone?.onEnded({ hasFailed: failure !== undefined });
      }
      // Keep increasing the delay while streams break right after they open.
      if (this.#with.clock.monotonicMs() - beganMs > stableMs) this.#backoff.reset();
      if (!signal.aborted) await this.#recover(failure);
    }
  }

  /** While the servers answer the reads before this one, its wait does not use up the deadline. */
  async #awaitTurn({ turn, end }: CallStart): Promise<void> {
    const { signal } = this.#init;
    signal.addEventListener('abort', end, { once: true });
    const busyMs = await turn!;
    signal.removeEventListener('abort', end);
    if (this.#silentSinceMs !== undefined) this.#silentSinceMs += busyMs;
  }

  #request(isFirst: boolean): logV1.ReadRequest {
    const { log, isForkSource = false, withStubs = false, from, follow, limit, confirmsEnd } = this.#init;
    // If the end is not confirmed, a resumed read must not end early on a server that is behind the
    // previous one.
    const isResumed = !isFirst && !follow && !confirmsEnd && this.nextOffset !== undefined;
    const isLimited = this.nextOffset !== undefined && this.#left < 2 ** 32 && !this.#init.isUndecoded;
    return {
      log,
      logId: this.logId,
      lineage: this.lineage,
      ...(isForkSource && { forkSource: true }),
      from: this.nextOffset === undefined ? wireFrom(from) : wireFrom({ offset: this.nextOffset }),
      consistency: this.#asksLeader || isResumed ? logV1.Consistency.LINEARIZABLE : logV1.Consistency.UNSPECIFIED,
      follow,
      ...(follow && { stallTimeoutMs: this.#stallTimeoutMs }),
      acceptsLz4: true,
      acceptsGaps: true,
      acceptsBlanks: true,
      acceptsPauses: true,
      ...(withStubs && { withStubs }),
      ...(this.#init.uncommitted && { uncommitted: true }),
      ...(isLimited && { recordsMax: this.#left }),
      responseBytesMax: limit === 1 ? 1 : responseBytes,
    };
  }

  /**
   * Whether a delayed read has all that it must return. Each new request has a later end, which a
   * read behind overlapping transactions would never reach.
   */
  #hasAwaitedEnd({ consistency }: logV1.ReadRequest, { nextOffset, endOffset }: logV1.ReadResponse): boolean {
    if (consistency !== logV1.Consistency.LINEARIZABLE) return false;
    this.#awaitedEnd ??= endOffset;
    return this.#init.endsAtStableEnd === true || nextOffset >= this.#awaitedEnd;
  }

  /** Sends the first attempt after a stall to the leader, to avoid the stalled follower. */
  #target(): string | undefined {
    return this.#failuresSinceStall === 0 ? this.#with.directory.leader : this.#movingTo;
  }

  /**
   * Whether the deadline restarts while any server is connected. A new stream may need a quorum,
   * and always does for an empty log. That must not end a read that has left a stalled replica, or
   * that already waits for the first record.
   */
  get #waitsForQuorum(): boolean {
    return (this.#failuresSinceStall ?? 0) > 0 || (this.#init.follow && this.endOffset === 0);
  }

  #noteStall({ metadata }: ApiError): void {
    if (metadata.replica === 'stalled') {
      this.#failuresSinceStall = 0;
      this.#stallTimeoutMs = Math.min(2 * this.#stallTimeoutMs, stallMs.max);
    } else if (this.#failuresSinceStall !== undefined) {
      this.#failuresSinceStall += 1;
    }
  }

  /** Time to wait for a response before another server is tried. Shorter than the deadline. */
  #patienceMs(): number {
    return Math.max(1, Math.min(this.#init.deadlineMs / 3, this.#leftMs()));
  }

  #leftMs(): number {
    const { clock } = this.#with;
    this.#silentSinceMs ??= clock.monotonicMs();
    return this.#silentSinceMs + this.#init.deadlineMs - clock.monotonicMs();
  }

  *#batchesOf(response: logV1.ReadResponse): Generator<StoredBatch, void, undefined> {
    const { batches: bytes } = response;
    const endOffset = requireOffset(response.endOffset);
    this.endOffset = Math.max(this.endOffset ?? 0, endOffset);
    this.#failuresSinceStall = undefined;
    this.logId ??= response.logId;
    if (response.isClosed) this.isLogClosed = true;
    this.compaction = response.compaction && compactionViewOf(response.compaction);
    this.lineage = response.lineage;
    this.blockedBy = response.blockedBy && decodeBlocking(response.blockedBy);
    this.hasTransactions ||= response.hasTransactions === true;
    this.trimmedOffset = Number(response.trimmedOffset ?? this.compaction?.firstOffset ?? 0);
    const { from } = this.#init;
    const notBefore = typeof from === 'object' && 'time' in from ? from.time : Number.NEGATIVE_INFINITY;
    const stored = bufferOf(bytes);
    for (const batch of batches(stored, { batchBytesMax: Math.max(batchBytesMaxDefault, stored.length) })) {
      const timeMs = appendTimeOf(batch);
      const firstOffset = this.#continued(batch);
      // Only before the first record: the time may go back where a fork leaves its source.
      if (firstOffset === undefined || (this.nextOffset === undefined && timeMs < notBefore)) continue;
      const hasRecords = !isBlank(batch);
      const nextOffset = hasRecords ? Math.min(nextOffsetOf(batch), firstOffset + this.#left) : nextOffsetOf(batch);
      if (hasRecords) this.#left -= nextOffset - firstOffset;
      this.nextOffset = nextOffset;
      this.#silentSinceMs = undefined;
      this.#trouble = undefined;
      this.#stallTimeoutMs = stallMs.first;
      this.#backoff.reset();
      yield { bytes: hasRecords ? batch : noBytes, firstOffset, nextOffset, term: termOf(batch), timeMs };
    }
    if (this.nextOffset === undefined) this.skippedOffset = requireOffset(response.nextOffset);
    // An empty response reports the start of the read. For a start by time, it reports the end of
    // the log, and later records may still be too old.
    const isPlace = typeof from === 'string' || !('time' in from);
    if (bytes.length > 0) return;
    if (!this.#isOwing(response)) {
      this.#silentSinceMs = undefined;
      this.#trouble = undefined;
    }
    const reported = requireOffset(response.nextOffset);
    if (isPlace) this.nextOffset ??= reported;
    if (this.nextOffset === undefined) return;
    if (this.compaction !== undefined) this.nextOffset = Math.max(this.nextOffset, reported);
    yield { bytes: stored, firstOffset: this.nextOffset, nextOffset: this.nextOffset, term: 0, timeMs: 0 };
  }

  /**
   * Whether the server has more to send. If so, silence means a problem, for example a disk that
   * hangs.
   */
  #isOwing(response: logV1.ReadResponse): boolean {
    return !this.#init.follow || (response.nextOffset < response.endOffset && !isBlocked(response));
  }

  /**
   * The first offset that the read needs from a batch; `undefined` if it has the whole batch
   * already.
   *
   * @throws CommitlogError if there is a gap, which only a compacted log may have
   */
  #continued(batch: Buffer): number | undefined {
    const [base, end] = [baseOffsetOf(batch), nextOffsetOf(batch)];
    const { nextOffset: next = base } = this;
    if (base > next && this.compaction === undefined) {
      throw new CommitlogError('DAMAGED', `the server continued at offset ${base}, expected ${next}`, {
        offset: next,
      });
    }
    return end <= next ? undefined : Math.max(base, next);
  }

  /**
   * Waits before the next attempt. @throws CommitlogError when the deadline has passed, or a retry
   * cannot help
   */
  async #recover(failure: ApiError): Promise<void> {
    const { clock, directory, observer } = this.#with;
    const { nextOffset } = this;
    if (!isPassing(failure))
      throw toCommitlogError(failure, { ...(nextOffset !== undefined && { offset: nextOffset }) });
    this.#noteStall(failure);
    if (this.#waitsForQuorum && this.#with.isConnected()) this.#silentSinceMs = undefined;
    // The last attempt may have had little time, so its timeout says less than an earlier error.
    if (failure.code !== 'DEADLINE_EXCEEDED') this.#trouble = failure;
    const trouble = this.#trouble ?? failure;
    const leftMs = this.#leftMs();
    const archive = archiveProblemOf(trouble);
    const hasOwnCause = archive !== undefined || trouble.metadata.problem === 'open-transaction';
    // All servers read the same object, so another attempt cannot help against damage.
    if (archive?.problem === 'damaged' || (hasOwnCause && leftMs <= 0)) {
      throw toCommitlogError(trouble, { retryable: true, offset: nextOffset });
    }
    if (leftMs <= 0) {
      // Records before a known end may be unreadable for another reason, such as their bucket.
      const isBehind = nextOffset !== undefined && nextOffset < (this.endOffset ?? 0);
      const isConfirming = this.#init.confirmsEnd && this.#asksLeader && !isBehind;
      if (isConfirming && nextOffset !== undefined) throw endUnconfirmed(nextOffset, trouble);
      if (isConfirming && trouble.code !== 'UNAVAILABLE') {
        // A server responded, but no record was read yet. Read what it has, and report at the end
        // that there may be more records.
        this.#unconfirmed = trouble;
        this.#asksLeader = false;
        this.#silentSinceMs = undefined;
        return;
      }
      const message = `no server could be read for ${this.#init.deadlineMs} ms: ${trouble.message}`;
      throw new CommitlogError('UNAVAILABLE', message, { retryable: true, offset: nextOffset, cause: trouble });
    }
    const delayMs = Math.min(this.#backoff.nextMs(), leftMs);
    if (archive !== undefined) observer?.waitingForArchive?.(this.#init.log, trouble);
    observer?.resuming?.(failure, nextOffset, delayMs);
    void directory.refresh();
    await sleep(delayMs, clock, this.#init.signal);
  }
}

/** Whether the next records come only after a transaction has ended. */
function isBlocked({ blockedBy, nextOffset }: logV1.ReadResponse): boolean {
  return blockedBy !== undefined && nextOffset >= blockedBy.firstOffset;
}

function compactionViewOf({ generation, firstOffset, historyEnd, purgedOffset }: logV1.CompactionView): CompactionView {
  return {
    generation: Number(generation),
    firstOffset: requireOffset(firstOffset),
    historyEnd: requireOffset(historyEnd),
    purgedOffset: requireOffset(purgedOffset),
  };
}

function endUnconfirmed(nextOffset: number | undefined, cause: ApiError): CommitlogError {
  const where = nextOffset === undefined ? 'to the end that the server knows' : `up to offset ${nextOffset}`;
  const message = `read ${where}, but there may be more: no leader could confirm the end of the log (${cause.message})`;
  return new CommitlogError('UNAVAILABLE', message, { retryable: true, offset: nextOffset, cause });
}

function unanswered(): ApiError {
  return new ApiError('DEADLINE_EXCEEDED', 'the server did not respond');
}

function wireFrom(from: ReadFrom): logV1.ReadRequest['from'] {
  if (from === 'start' || from === 'end') return { $case: from, value: true };
  if ('offset' in from) return { $case: 'offset', value: BigInt(from.offset) };
  if ('time' in from) return { $case: 'timeMs', value: BigInt(from.time) };
  return { $case: 'last', value: BigInt(from.last) };
}

/**
 * The error that ended a stream. After invalid bytes the read continues, on another server if
 * possible.
 */
function failureOf(error: unknown): ApiError {
  if (error instanceof CommitlogError) throw error;
  if (error instanceof ApiError) return error;
  if (error instanceof BatchError)
    return new ApiError('INTERNAL', `the server sent damaged data: ${error.message}`, { cause: error });
  throw error;
}
