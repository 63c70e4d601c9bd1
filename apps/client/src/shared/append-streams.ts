/** How a producer's batches reach a server. Nothing here queues or paces them. */
import { ApiError, fromStatus, type logV1, type manyLogsV1 } from '@commitlog/api/client';
import type { BundledCall } from './bundled-call.js';

type SharedStream = BundledCall<manyLogsV1.AppendManyRequest, manyLogsV1.AppendManyResponse>;
type Result = manyLogsV1.AppendManyResponse['result'];

/** The batches of one producer. After `end` or `cancel`, its listener is not called any more. */
export interface AppendStream {
  write(request: logV1.AppendRequest): void;
  /** For a stream without unanswered batches. */
  end(): void;
  cancel(): void;
}

export interface AppendListener {
  /** Called for each batch, in order. `undefined` is a response of an unknown kind. */
  answered(result: logV1.AppendResponse['result']): void;
  /** The call has ended. */
  failed(error: unknown): void;
}

/** A stream or a request that uses a shared call. */
type User = Pick<AppendListener, 'failed'>;

/**
 * A stream that changes to a newer call while all its batches are answered, so they stay in order.
 *
 * @param newestCall returns the call that new streams use
 */
export function appendStream(newestCall: () => AppendManyCall, listener: AppendListener): AppendStream {
  let call: AppendManyCall | undefined;
  let stream: AppendStream | undefined;
  let unanswered = 0;
  const counting: AppendListener = {
    answered(result) {
      unanswered -= 1;
      listener.answered(result);
    },
    failed: (error) => listener.failed(error),
  };
  return {
    write(request) {
      const next = unanswered === 0 ? newestCall() : call!;
      if (next !== call) {
        stream?.end();
        call = next;
        stream = next.open(counting);
      }
      unanswered += 1;
      stream!.write(request);
    },
    end: () => stream?.end(),
    cancel: () => stream?.cancel(),
  };
}

export interface AppendManyComponents {
  readonly call: SharedStream;
  /** Called when the call cannot be used any more. */
  readonly onOver: () => void;
  /** Runs a function after the current turn, including its promises. */
  readonly defer: (work: () => void) => void;
}

/** One call to a server, with the streams of many logs. It ends with the last of them. */
export class AppendManyCall {
  readonly #with: AppendManyComponents;
  readonly #call: SharedStream;
  readonly #users = new Set<User>();
  /** What to do with the responses, by the numbers of their requests. */
  readonly #waiting = new Map<bigint, (result: Result) => void>();
  #last = 0n;
  #answers = 0n;

  constructor(components: AppendManyComponents) {
    this.#with = components;
    this.#call = components.call;
    void this.#receive();
  }

  open(listener: AppendListener): AppendStream {
    const user: User = { failed: (error) => listener.failed(error) };
    const onResult = (result: Result): void => {
      if (!this.#users.has(user)) return;
      listener.answered(result?.$case === 'appended' || result?.$case === 'error' ? result : undefined);
    };
    const leave = (): void => this.#leave(user);
    this.#users.add(user);
    return { write: (value) => void this.#send({ $case: 'append', value }, onResult), end: leave, cancel: leave };
  }

  /** @throws ApiError why the producer was not opened; `CANCELLED` when the signal is aborted */
  openProducer(request: logV1.OpenProducerRequest, signal: AbortSignal): Promise<logV1.OpenProducerResponse> {
    return new Promise((resolve, reject) => {
      const over = (): void => {
        signal.removeEventListener('abort', cancel);
        this.#waiting.delete(number);
      };
      const user: User = {
        failed: (error) => {
          over();
          this.#leave(user);
          reject(error);
        },
      };
      const cancel = (): void => user.failed(new ApiError('CANCELLED', 'the call was cancelled'));
      this.#users.add(user);
      const number = this.#send({ $case: 'openProducer', value: request }, (result) => {
        over();
        // The producer's first batch follows in this turn, and would need a new call.
        this.#with.defer(() => this.#leave(user));
        if (result?.$case === 'opened') resolve(result.value);
        else reject(result?.$case === 'error' ? fromStatus(result.value) : unknownResult());
      });
      signal.addEventListener('abort', cancel, { once: true });
      if (signal.aborted) cancel();
    });
  }

  #send(action: manyLogsV1.AppendManyRequest['action'], onResult: (result: Result) => void): bigint {
    this.#last += 1n;
    this.#waiting.set(this.#last, onResult);
    this.#call.write({ number: this.#last, action }, action?.$case === 'append' ? action.value.batch.length : 0);
    return this.#last;
  }

  #leave(user: User): void {
    if (!this.#users.delete(user) || this.#users.size > 0) return;
    this.#with.onOver();
    // The responses of a log without a quorum may take long, and a server allows 128 calls.
    if (this.#answers === this.#last) this.#call.end();
    else this.#call.cancel();
  }

  /** Never throws. */
  async #receive(): Promise<void> {
    let failure = endedByServer();
    try {
      await this.#call.receive(({ number, result }) => {
        this.#answers += 1n;
        const respond = this.#waiting.get(number);
        this.#waiting.delete(number);
        respond?.(result);
      });
    } catch (error) {
      failure = this.#failureOf(error);
    }
    this.#with.onOver();
    for (const user of this.#users) user.failed(failure);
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

function endedByServer(): ApiError {
  return new ApiError('UNAVAILABLE', 'the server ended the stream');
}

/** The error for a response of an unknown kind, from a newer server. */
export function unknownResult(): ApiError {
  return new ApiError('UNKNOWN', 'the server sent a response of an unknown kind');
}
