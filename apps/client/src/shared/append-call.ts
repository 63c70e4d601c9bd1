import { ApiError, fromStatus, type logV1, type manyLogsV1, type ServiceClient } from '@commitlog/api/client';
import { Queue } from '../waiting/queue.js';
import type { BundledCall } from './bundled-call.js';
import { Inbox } from './inbox.js';

type SharedStream = BundledCall<manyLogsV1.AppendManyRequest, manyLogsV1.AppendManyResponse>;
type LogStream = ReturnType<ServiceClient<typeof logV1.LogDefinition>['append']>;
type Result = manyLogsV1.AppendManyResponse['result'];

/** A stream or a request that uses the call. */
interface User {
  /** The call has ended. */
  failed(error: ApiError): void;
}

/**
 * Maximum size of the unanswered batches of a call, in bytes. Each log may have one batch more, so
 * that a log without a quorum does not hold up the others.
 */
const unansweredBytesMax = 32 * 1024 * 1024;

/** One call to a server, with the appends of many logs. It ends with the last of them. */
export class AppendCall {
  readonly #call: SharedStream;
  readonly #onOver: () => void;
  readonly #users = new Set<User>();
  /** What to do with the responses, by the numbers of their requests. */
  readonly #waiting = new Map<bigint, (result: Result) => void>();
  /** The streams that have unsent batches, in turn. */
  readonly #turns = new Set<AppendStream>();
  #unansweredBytes = 0;
  #last = 0n;
  #answers = 0n;

  /**
   * @param onOver called when the call cannot be used any more
   * @param translate replaces the error that ends the call
   */
  constructor(call: SharedStream, onOver: () => void, translate: (error: unknown) => unknown) {
    this.#call = call;
    this.#onOver = onOver;
    void this.#receive(translate);
  }

  open(signal: AbortSignal): LogStream {
    const stream: AppendStream = new AppendStream(
      {
        added: () => this.#sendFor(stream),
        closed: () => this.#close(stream),
        unsentBytes: () => this.#call.unsentBytes,
      },
      signal,
    );
    this.#users.add(stream);
    return stream;
  }

  /** @throws ApiError why the producer was not opened; `CANCELLED` when the signal is aborted */
  openProducer(request: logV1.OpenProducerRequest, signal: AbortSignal): Promise<logV1.OpenProducerResponse> {
    return new Promise((resolve, reject) => {
      const over = (): void => {
        signal.removeEventListener('abort', cancel);
        this.#waiting.delete(number);
        this.#leave(user);
      };
      const user: User = {
        failed: (error) => {
          over();
          reject(error);
        },
      };
      const cancel = (): void => user.failed(new ApiError('CANCELLED', 'the call was cancelled'));
      this.#users.add(user);
      const number = this.#send({ $case: 'openProducer', value: request }, (result) => {
        over();
        if (result?.$case === 'opened') resolve(result.value);
        else reject(result?.$case === 'error' ? fromStatus(result.value) : unknownResult());
      });
      signal.addEventListener('abort', cancel, { once: true });
      if (signal.aborted) cancel();
    });
  }

  /** Sends batches of a log that has added one or got a response. The others have their turn. */
  #sendFor(stream: AppendStream): void {
    if (stream.unanswered.size === 0) this.#sendNext(stream);
    else if (stream.unsent.length > 0) this.#turns.add(stream);
    // A stream that has more batches is added again at the end.
    for (const next of this.#turns) {
      if (this.#unansweredBytes >= unansweredBytesMax) return;
      this.#sendNext(next);
    }
  }

  #sendNext(stream: AppendStream): void {
    this.#turns.delete(stream);
    const value = stream.unsent.shift();
    if (value === undefined) return;
    const { length } = value.batch;
    this.#unansweredBytes += length;
    const number = this.#send({ $case: 'append', value }, (result) => {
      this.#unansweredBytes -= length;
      stream.answered(number, result);
      this.#sendFor(stream);
    });
    stream.unanswered.set(number, value);
    if (stream.unsent.length > 0) this.#turns.add(stream);
  }

  #send(action: manyLogsV1.AppendManyRequest['action'], onResult: (result: Result) => void): bigint {
    this.#last += 1n;
    this.#waiting.set(this.#last, onResult);
    this.#call.write({ number: this.#last, action }, action?.$case === 'append' ? action.value.batch.length : 0);
    return this.#last;
  }

  #close(stream: AppendStream): void {
    for (const [number, { batch }] of stream.unanswered) {
      this.#waiting.delete(number);
      this.#unansweredBytes -= batch.length;
    }
    stream.unanswered.clear();
    this.#turns.delete(stream);
    this.#leave(stream);
  }

  #leave(user: User): void {
    if (!this.#users.delete(user) || this.#users.size > 0) return;
    this.#onOver();
    // The responses of a log without a quorum may take long, and a server allows 128 calls.
    if (this.#answers === this.#last) this.#call.end();
    else this.#call.cancel();
  }

  /** Never throws. */
  async #receive(translate: (error: unknown) => unknown): Promise<void> {
    let failure = new ApiError('UNAVAILABLE', 'the server ended the stream');
    try {
      await this.#call.receive(({ number, result }) => {
        this.#answers += 1n;
        const respond = this.#waiting.get(number);
        this.#waiting.delete(number);
        respond?.(result);
      });
    } catch (error) {
      failure = this.#failureOf(translate(error));
    }
    this.#onOver();
    for (const user of [...this.#users]) user.failed(failure);
  }

  /**
   * A server may refuse the batch of one log when it has accepted those of others. So an error that
   * says that nothing was appended is only true before the call has reached a server.
   */
  #failureOf(error: unknown): ApiError {
    const isFromServer = error instanceof ApiError;
    if (isFromServer && (error.retry !== 'yes' || (error.code === 'NO_LEADER' && this.#answers === 0n))) return error;
    const message = `the stream has failed: ${error instanceof Error ? error.message : String(error)}`;
    return new ApiError('UNAVAILABLE', message, { cause: error });
  }
}

interface AppendStreamComponents {
  /** Called when there is an unsent batch. */
  readonly added: () => void;
  readonly closed: () => void;
  readonly unsentBytes: () => number;
}

/** The appends of one log on a shared call. It behaves like a call of `Append`. */
class AppendStream implements LogStream, User {
  /** By the numbers of the requests, in their order. */
  readonly unanswered = new Map<bigint, logV1.AppendRequest>();
  readonly unsent = new Queue<logV1.AppendRequest>();
  readonly #with: AppendStreamComponents;
  readonly #inbox = new Inbox<logV1.AppendResponse>();

  constructor(components: AppendStreamComponents, signal: AbortSignal) {
    this.#with = components;
    signal.addEventListener('abort', () => this.cancel(), { once: true });
  }

  get unsentBytes(): number {
    return this.#with.unsentBytes();
  }

  write(request: logV1.AppendRequest): Promise<void> {
    if (!this.#inbox.isOver) {
      this.unsent.push(request);
      this.#with.added();
    }
    return Promise.resolve();
  }

  end(): void {
    this.#inbox.end();
  }

  cancel(): void {
    this.#inbox.end(new ApiError('CANCELLED', 'the stream was cancelled'));
  }

  answered(number: bigint, result: Result): void {
    this.unanswered.delete(number);
    this.#inbox.push({ result: result?.$case === 'appended' || result?.$case === 'error' ? result : undefined });
  }

  failed(error: ApiError): void {
    this.#inbox.end(error);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<logV1.AppendResponse, void, undefined> {
    try {
      for (;;) {
        const response = await this.#inbox.next();
        if (response === undefined) return;
        yield response;
      }
    } finally {
      this.#with.closed();
    }
  }
}

/** The error for a response of an unknown kind, from a newer server. */
function unknownResult(): ApiError {
  return new ApiError('UNKNOWN', 'the server sent a response of an unknown kind');
}
