import { ApiError, fromStatus } from '@commitlog/api';
import { requestsV1 } from '@commitlog/api/peer';
import type { ForwardedCall } from '@commitlog/cluster';
import type { RequestResult } from '@commitlog/replicated-log';

interface Waiting {
  readonly resolve: (result: RequestResult) => void;
  readonly reject: (error: ApiError) => void;
}

/** Maximum size of the batches that wait to be sent to the other node, in bytes. */
const unsentBytesMax = 16 * 1024 * 1024;

/** HTTP requests to logs that another node leads. They are answered in any order. */
export class RequestStream {
  readonly #stream: ReturnType<ReturnType<typeof clientOf>['append']>;
  readonly #waiting: Map<number, Waiting> = new Map();
  #last = 0;
  #failure: ApiError | undefined;

  constructor(call: ForwardedCall) {
    this.#stream = clientOf(call).append(call.settings);
    void this.#receive().finally(call.release);
  }

  /** Whether the stream has ended, so that further requests need another one. */
  get isOver(): boolean {
    return this.#failure !== undefined;
  }

  /**
   * @param signal stops waiting. The request may still be appended
   * @throws ApiError of the other node; `OUTCOME_UNKNOWN` if the stream breaks; `OVERLOADED`; the
   *   signal's reason
   */
  append(request: Omit<requestsV1.AppendRequest, 'number'>, signal: AbortSignal): Promise<RequestResult> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#stream.unsentBytes > unsentBytesMax) {
      const message = 'too many requests wait for the node that leads the log';
      return Promise.reject(new ApiError('OVERLOADED', message, { retryAfterMs: 100 }));
    }
    this.#last += 1;
    const number = this.#last;
    return new Promise<RequestResult>((resolve, reject) => {
      const abort = (): void => this.#waiting.get(number)?.reject(signal.reason);
      const over = (): void => {
        this.#waiting.delete(number);
        signal.removeEventListener('abort', abort);
      };
      this.#waiting.set(number, {
        resolve: (result) => {
          over();
          resolve(result);
        },
        reject: (error) => {
          over();
          reject(error);
        },
      });
      signal.addEventListener('abort', abort, { once: true });
      // Not awaited: `unsentBytes` limits what waits, and a failure ends the responses.
      void this.#stream.write({ number, ...request });
    });
  }

  /** Never throws. */
  async #receive(): Promise<void> {
    let why = 'it has ended the stream';
    try {
      for await (const { number, outcome } of this.#stream) {
        const waiting = this.#waiting.get(number);
        if (outcome?.$case === 'result') waiting?.resolve(outcome.value as RequestResult);
        else waiting?.reject(outcome ? fromStatus(outcome.value) : new ApiError('UNKNOWN', 'a node sent no result'));
      }
    } catch (error) {
      why = error instanceof Error ? error.message : String(error);
    }
    this.#failure = new ApiError('OUTCOME_UNKNOWN', `lost the connection to the node that leads the log: ${why}`);
    for (const { reject } of [...this.#waiting.values()]) reject(this.#failure);
  }
}

function clientOf({ channel }: ForwardedCall) {
  return channel.client(requestsV1.RequestServiceDefinition);
}
