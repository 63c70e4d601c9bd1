import type { Buffer } from 'node:buffer';
import { setMaxListeners } from 'node:events';
import { KafkaError } from '../errors.js';
import { defaultLimits, type Limits, requireLimit } from '../limits.js';
import { type ApiName, apiNames, type DecodedRequest, decodeRequest, firstTopicOf } from '../messages/frames.js';
import { byteLengthOf } from '../messages/writer.js';
import { type Answer, answerApiVersions, dispatch } from './dispatch.js';
import { FrameQueue } from './frame-queue.js';
import type { HandlerName, Handlers, RequestContext } from './handlers.js';
import { MemoryBudget } from './memory-budget.js';
import type { Reservation } from './reservations.js';
import { type Sasl, SaslExchange } from './sasl.js';

/** The socket of a connection. */
export interface Transport {
  /** Sends the parts in order. Calls `onSent` once, when they have left the process. */
  write(parts: readonly Uint8Array[], onSent: () => void): void;
  /** Stops the calls of `receive`, until `resume`. */
  pause(): void;
  resume(): void;
  /** Ends the output, and goes on reading. Without it, a producer may miss its last answers. */
  readonly endOutput?: (() => void) | undefined;
  /** Called once. The reason is a KafkaError, a handler's error, or undefined for a normal end. */
  close(reason: unknown): void;
}

export interface ConnectionSettings extends Partial<Limits> {
  /**
   * Requests that start while earlier ones of the same name are running. Their handlers are called
   * in order, and must keep that order. Other requests run alone. Default: Produce.
   */
  readonly pipelined?: readonly HandlerName[];
  /** An idle connection is closed after this many intervals of `closeIfStalled`. Default: never. */
  readonly idleIntervalsMax?: number;
}

export interface ConnectionParts {
  readonly handlers: Handlers;
  readonly transport: Transport;
  /** Default: no authentication. */
  readonly sasl?: Sasl | undefined;
  /** Default: only the connection's own limits apply. */
  readonly budget?: MemoryBudget | undefined;
}

/** A request, from its start until its answer is sent and its work has ended. */
interface Call {
  readonly name: ApiName | undefined;
  readonly reservation: Reservation | undefined;
  /** The number of tasks that need the request: its handler, and those of `countUntil`. */
  tasks: number;
  requestBytes: number;
  answerBytes: number;
  answer: Answer | undefined;
  /** It gets no answer. Answers have an order, so later calls get none either. */
  hasFailed?: true;
}

/**
 * A connection may always receive this much, so that its end is noticed, and run one request of
 * this size, so that heartbeats and commits never wait for other clients.
 */
const readAheadBytes = 65_536;
/** The first topic of a Produce request is sought in this many bytes. */
const headBytes = 1024;
/** Estimated memory of a decoded array element. */
const elementBytes = 64;
/** A client gets one interval of `closeIfStalled` for this much of an answer. */
const intervalBytes = 2 * 2 ** 20;
/** These may wait for long, which is useless once the client has left. */
const longPolls: readonly (ApiName | undefined)[] = ['Fetch', 'JoinGroup', 'SyncGroup'];

/** The server's side of one connection: bytes in, calls of handlers, and answers out in order. */
export class KafkaConnection {
  readonly #limits: Limits;
  readonly #pipelined: readonly (ApiName | undefined)[];
  readonly #idleIntervalsMax: number;
  readonly #handlers: Handlers;
  readonly #transport: Transport;
  readonly #budget: MemoryBudget;
  readonly #sasl: SaslExchange;
  readonly #closing = new AbortController();
  readonly #input = new FrameQueue();
  /** Calls whose answers are not written yet, in order. */
  readonly #running: Call[] = [];
  /** Calls whose answers the transport is sending. */
  readonly #unsent = new Set<Call>();
  /** Calls that have tasks. */
  readonly #working = new Set<Call>();
  /** For the first frame of the input. */
  #reservation: Reservation | undefined;
  #pendingBytes = 0;
  #startedCount = 0;
  /** The number of open calls of `muteUntil`. */
  #mutes = 0;
  #hasProduced = false;
  /** No more requests start. */
  #isDraining = false;
  /** Why the connection drains. */
  #failure: unknown;
  #isClosed = false;
  #hasInputEnded = false;
  #isPaused = false;
  #isAdvancing = false;
  /** What the client had left unfinished at the last `closeIfStalled`. */
  #awaited: 'authenticate' | 'disconnect' | Call | number | undefined;
  /** For how many whole intervals it has done so. */
  #awaitedIntervals = 0;
  /** Calls of `closeIfStalled` that have found no request since the client last sent something. */
  #idleChecks = 0;
  #softwareName: string | undefined;

  /** @throws RangeError for a limit that is not a positive integer */
  constructor(
    { pipelined = ['Produce'], idleIntervalsMax = Number.MAX_SAFE_INTEGER, ...limits }: ConnectionSettings,
    parts: ConnectionParts,
  ) {
    for (const [name, value] of Object.entries({ ...limits, idleIntervalsMax })) requireLimit(name, value);
    this.#limits = { ...defaultLimits, ...limits };
    this.#pipelined = pipelined;
    this.#idleIntervalsMax = idleIntervalsMax;
    this.#handlers = parts.handlers;
    this.#transport = parts.transport;
    this.#budget = parts.budget ?? new MemoryBudget(Number.MAX_SAFE_INTEGER);
    this.#sasl = new SaslExchange(parts.sasl, this.signal);
    // A Fetch may listen once for each partition.
    setMaxListeners(this.#limits.elementsMax, this.signal);
  }

  /** Aborts when the connection closes, or has sent its last answer. */
  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  /** Takes bytes from the client. They must not change afterwards. */
  receive(bytes: Uint8Array): void {
    if (this.signal.aborted || this.#isDraining || this.#hasInputEnded) return;
    this.#idleChecks = 0;
    this.#input.push(bytes);
    this.#budget.add(bytes.length);
    this.#advance();
  }

  /** Takes no more input. Finishes its requests, such as appends with acks=0, and closes. */
  end(): void {
    this.#hasInputEnded = true;
    this.#advance();
  }

  /**
   * Starts no more requests, answers those that have begun, and closes. It does not wait for a
   * Fetch, JoinGroup or SyncGroup, which a client can safely repeat. Idempotent.
   */
  drain(reason?: unknown): void {
    if (this.signal.aborted) return;
    this.#isDraining = true;
    this.#failure ??= reason;
    this.#dropInput();
    this.#advance();
  }

  /** Closes at once, and drops unsent answers, so a producer may append twice. Idempotent. */
  close(reason?: unknown): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#failure ??= reason;
    this.#abortCalls();
    this.#transport.close(this.#failure);
  }

  /**
   * Call this at an interval, such as 30 s. Closes the connection if the client has spent a whole
   * interval on authenticating, sending one request, reading 2 MiB of an answer, or disconnecting
   * after the last answer. An idle connection stays for `idleIntervalsMax`.
   */
  closeIfStalled(): void {
    if (!this.#hasCalls && this.#input.byteLength === 0) this.#idleChecks += 1;
    if (this.#idleChecks > this.#idleIntervalsMax) this.close();
    const before = this.#awaited;
    const [unsent] = this.#unsent;
    const isReceiving = this.#input.byteLength > 0 && !this.#input.hasFrame && !this.#isPaused;
    if (this.signal.aborted) this.#awaited = 'disconnect';
    else if (!this.#sasl.allowsRequests) this.#awaited = 'authenticate';
    else this.#awaited = unsent ?? (isReceiving ? this.#startedCount : undefined);
    this.#awaitedIntervals = before === this.#awaited ? this.#awaitedIntervals + 1 : 0;
    if (before === undefined || this.#awaitedIntervals === 0) return;
    if (typeof before === 'object' && before.answerBytes > this.#awaitedIntervals * intervalBytes) return;
    if (typeof before === 'number') this.drain(stalled('complete a request'));
    else this.close(stalled(typeof before === 'string' ? before : 'read an answer'));
  }

  get #hasCalls(): boolean {
    return this.#running.length + this.#unsent.size + this.#working.size > 0;
  }

  /** Takes all steps that are possible now. Every event ends here. */
  readonly #advance = (): void => {
    // The transport may call back during a step. The loop then sees the change.
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    try {
      while (!this.signal.aborted && (this.#writeNext() || this.#startNext() || this.#pauseOrResume()));
      if (this.#isFinished()) this.#finish();
    } catch (error) {
      this.close(error);
    } finally {
      this.#isAdvancing = false;
    }
  };

  #writeNext(): boolean {
    const call = this.#running[0];
    if (call?.answer === undefined) return false;
    this.#running.shift();
    this.#unsent.add(call);
    const onSent = (): void => {
      this.#unsent.delete(call);
      this.#dropAnswer(call);
      this.#advance();
    };
    if (call.answer.parts.length === 0) onSent();
    else this.#transport.write(call.answer.parts, onSent);
    return true;
  }

  #startNext(): boolean {
    if (!this.#admitNext() || !this.#input.hasFrame) return false;
    const [name, reservation] = [this.#nextName(), this.#reservation];
    const call: Call = { name, reservation, tasks: 1, requestBytes: 0, answerBytes: 0, answer: undefined };
    this.#reservation = undefined;
    const queuedBytes = this.#input.byteLength;
    const frame = this.#input.shift();
    this.#grow(call, frame.length);
    this.#budget.add(this.#input.byteLength - queuedBytes);
    this.#running.push(call);
    this.#working.add(call);
    this.#startedCount += 1;
    void this.#run(call, frame);
    return true;
  }

  /** Whether the first frame may be received whole, and started. Asks for its memory if needed. */
  #admitNext(): boolean {
    // The limit for the next frame depends on the result of a running authentication.
    if (!this.#sasl.allowsRequests && this.#running.length > 0) return false;
    this.#checkFrameLength();
    if (this.#isDraining || this.#mutes > 0) return false;
    if (this.#reservation?.isGranted) return true;
    if (!this.#input.hasFrame && this.#input.byteLength < readAheadBytes) return false;
    const [name, bytes] = [this.#nextName(), this.#input.frameBytes!];
    const isIdle = !this.#hasCalls;
    const needsMemory = isIdle ? bytes > readAheadBytes : this.#mayOverlap(name);
    if (!needsMemory) {
      // A request that waits for its own connection must not keep others waiting.
      this.#releaseReservation();
      return isIdle;
    }
    this.#reservation ??= this.#budget.reservations.reserve(
      this.#subjectOf(name),
      bytes,
      this.#advance,
      () => this.#pendingBytes,
    );
    return this.#reservation.isGranted;
  }

  #nextName(): ApiName | undefined {
    return this.#sasl.expectsBareToken ? undefined : apiNames.get(this.#input.apiKey);
  }

  /** Whether a request may start before the earlier ones have ended. */
  #mayOverlap(name: ApiName | undefined): boolean {
    const earlier = this.#running[0];
    if (earlier !== undefined && (earlier.name !== name || !this.#pipelined.includes(name))) return false;
    const pending = Math.max(this.#running.length + this.#unsent.size, this.#working.size);
    return pending < this.#limits.pendingRequestsMax && this.#freeBytes() > 0 && !this.#budget.reservations.isScarce;
  }

  /** What a request may wait for: the logs of its topic, or the same as others of its kind. */
  #subjectOf(name: ApiName | undefined): string {
    return name === 'Produce' ? `Produce ${firstTopicOf(this.#input.head(headBytes))}` : `${name}`;
  }

  #releaseReservation(): void {
    this.#reservation?.release();
    this.#reservation = undefined;
  }

  #checkFrameLength(): void {
    const found = this.#input.frameBytes ?? 0;
    const { allowsRequests } = this.#sasl;
    const bytesMax = allowsRequests ? this.#limits.frameBytesMax : this.#limits.unauthenticatedFrameBytesMax;
    if (found <= bytesMax) return;
    let advice = allowsRequests ? 'use a Kafka client, with smaller requests' : 'authenticate first';
    if (found >>> 16 === 0x1603) advice = 'the client uses TLS, and this listener does not';
    const message = `expected a request of at most ${bytesMax} bytes, found ${found}: ${advice}`;
    this.drain(new KafkaError('INVALID_REQUEST', message));
  }

  /** An invalid request drains the connection synchronously, so that no later request starts. */
  async #run(call: Call, frame: Buffer): Promise<void> {
    try {
      const answer = await this.#answer(call, frame);
      if (!this.signal.aborted) {
        call.answer = answer;
        call.answerBytes = byteLengthOf(answer.parts);
        this.#count(call.answerBytes);
        if (answer.failure !== undefined) this.drain(answer.failure);
      }
    } catch (error) {
      call.hasFailed = true;
      // An earlier reason must not hide a defect.
      if (!this.signal.aborted) this.#failure = error;
      this.drain();
    }
    this.#endTask(call);
  }

  #answer(call: Call, frame: Buffer): Answer | Promise<Answer> {
    if (this.#sasl.expectsBareToken) return this.#sasl.bareToken(frame);
    const request = decodeRequest(frame, this.#limits.elementsMax);
    this.#grow(call, request.elements * elementBytes);
    if (request.name === 'ApiVersions') {
      this.#softwareName = request.body.clientSoftwareName || undefined;
      return answerApiVersions(request, this.#handlers);
    }
    if (request.name === 'SaslHandshake') return this.#sasl.handshake(request);
    if (request.name === 'SaslAuthenticate') return this.#sasl.authenticate(request);
    this.#sasl.admit(request.name);
    this.#hasProduced ||= request.name === 'Produce';
    return dispatch(request, this.#contextOf(call, request), this.#handlers);
  }

  #contextOf(call: Call, { version, clientId }: DecodedRequest): RequestContext {
    let spentBytes = 0;
    const quota = {
      isUsedUp: false,
      spend: (bytes: number): void => {
        spentBytes += bytes;
        quota.isUsedUp = spentBytes >= this.#limits.decompressedBytesMax;
        this.#grow(call, bytes);
      },
      renew: (): void => quota.spend(-spentBytes),
    };
    const countUntil = (work: Promise<unknown>): void => {
      call.tasks += 1;
      const end = (): void => this.#endTask(call);
      // The handler reports the errors of its work.
      work.then(end, end);
    };
    const answerBytesMax = (): number => this.#freeBytes(this.#limits.answerBytesMax);
    const sender = { clientId, softwareName: this.#softwareName };
    return { version, ...sender, signal: this.signal, quota, answerBytesMax, countUntil, muteUntil: this.#muteUntil };
  }

  readonly #muteUntil = (end: Promise<unknown>): void => {
    const unmute = (): void => {
      this.#mutes -= 1;
      this.#advance();
    };
    this.#mutes += 1;
    this.#releaseReservation();
    end.then(unmute, unmute);
  };

  #grow(call: Call, bytes: number): void {
    // Bytes that a finished call adds would never be freed.
    if (call.tasks === 0) return;
    call.requestBytes += bytes;
    this.#count(bytes);
  }

  #endTask(call: Call): void {
    call.tasks -= 1;
    if (call.tasks === 0) {
      this.#working.delete(call);
      this.#count(-call.requestBytes);
      call.requestBytes = 0;
      call.reservation?.release();
    }
    this.#advance();
  }

  #dropAnswer(call: Call): void {
    this.#count(-call.answerBytes);
    call.answerBytes = 0;
    call.answer = undefined;
  }

  #count(bytes: number): void {
    this.#pendingBytes += bytes;
    this.#budget.add(bytes);
  }

  #freeBytes(bytesMax = this.#limits.pendingBytesMax): number {
    const ownBytes = bytesMax - this.#pendingBytes;
    return Math.max(0, Math.min(ownBytes, this.#budget.roomBeyond(this.#pendingBytes)));
  }

  #pauseOrResume(): boolean {
    if (this.#wantsInput() !== this.#isPaused) return false;
    this.#isPaused = !this.#isPaused;
    // The client is not to blame for the time of a pause.
    if (typeof this.#awaited === 'number') this.#awaited = undefined;
    if (this.#isPaused) this.#transport.pause();
    else this.#transport.resume();
    return true;
  }

  #wantsInput(): boolean {
    return this.#input.byteLength < readAheadBytes || (!this.#input.hasFrame && this.#admitNext());
  }

  #isFinished(): boolean {
    const isLast = this.#isDraining || (this.#hasInputEnded && !this.#input.hasFrame);
    if (!isLast || this.#unsent.size > 0) return false;
    return this.#running[0]?.hasFailed ?? this.#running.every(({ name }) => longPolls.includes(name));
  }

  /**
   * A closed socket answers further bytes with a reset, which destroys the answers that are still
   * on their way (RFC 9112, section 9.6). A producer would send those batches again, so we wait
   * until it disconnects.
   */
  #finish(): void {
    if (this.#hasInputEnded || !this.#hasProduced || this.#transport.endOutput === undefined) this.close();
    else if (!this.signal.aborted) {
      this.#abortCalls();
      this.#transport.endOutput();
    }
  }

  #abortCalls(): void {
    this.#closing.abort(this.#failure);
    this.#dropInput();
    // A running handler keeps its request in memory until it returns.
    for (const call of [...this.#running.splice(0), ...this.#unsent]) this.#dropAnswer(call);
    this.#unsent.clear();
  }

  #dropInput(): void {
    this.#budget.add(-this.#input.byteLength);
    this.#releaseReservation();
    this.#input.clear();
  }
}

function stalled(step: string): KafkaError {
  return new KafkaError('REQUEST_TIMED_OUT', `the client did not ${step} in time`);
}
