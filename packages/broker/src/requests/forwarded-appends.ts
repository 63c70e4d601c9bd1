import { ApiError, fromStatus, logV1, manyLogsV1 } from '@commitlog/api';
import type { ForwardedCall } from '@commitlog/cluster';
import type { AppendCall, Appended, AppendOptions } from '../calls/append-types.js';

export type ForwardedOptions = AppendOptions & Pick<AppendCall, 'logId'>;

interface Waiting {
  readonly resolve: (appended: Appended) => void;
  readonly reject: (error: unknown) => void;
}

/** A stream of appends to another node. */
interface NodeStream {
  readonly unsentBytes: number;
  readonly write: (number: bigint, request: logV1.AppendRequest) => void;
  readonly end: () => void;
  /** Without a number, a response belongs to the oldest request. */
  readonly responses: AsyncIterable<{ readonly number?: bigint; readonly response: logV1.AppendResponse }>;
}

/** Maximum size of the batches that wait to be sent to the other node, in bytes. */
const unsentBytesMax = 16 * 1024 * 1024;

/** The appends that one stream of a client has for another node. */
export class ForwardedAppends {
  readonly #stream: NodeStream;
  /** By the numbers of the requests, in their order. */
  readonly #waiting = new Map<bigint, Waiting>();
  #last = 0n;
  #failure: ApiError | undefined;

  /**
   * @param isNumbered whether the other node answers the appends to different logs in any order, so
   * that a log without a quorum does not hold up the others. Earlier releases cannot
   */
  constructor(call: ForwardedCall, { isNumbered }: { readonly isNumbered: boolean }) {
    this.#stream = isNumbered ? numbered(call) : inOrder(call);
    void this.#receive().finally(call.release);
  }

  /** Whether the stream has ended, so that further appends need another one. */
  get isOver(): boolean {
    return this.#failure !== undefined;
  }

  /**
   * @returns rejects with the error of the other node, or `OUTCOME_UNKNOWN` if the stream breaks
   * @throws ApiError `OVERLOADED` at once, so that the caller sends no later append
   */
  append(log: string, batch: Buffer, options: ForwardedOptions = {}): Promise<Appended> {
    const { group, expectedOffset, logId, registersProducer, needsPrevious } = options;
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#stream.unsentBytes > unsentBytesMax) {
      throw new ApiError('OVERLOADED', 'too many appends wait for the node that leads the log', { retryAfterMs: 100 });
    }
    const request = {
      log,
      batch,
      group,
      logId,
      registersProducer,
      needsPrevious,
      ...(expectedOffset !== undefined && { expectedOffset: BigInt(expectedOffset) }),
    };
    return new Promise((resolve, reject) => {
      this.#last += 1n;
      this.#waiting.set(this.#last, { resolve, reject });
      this.#stream.write(this.#last, request);
    });
  }

  /** Ends the stream, once all requests are answered. */
  end(): void {
    if (this.#failure === undefined) this.#stream.end();
  }

  /** Never throws. */
  async #receive(): Promise<void> {
    let why = 'it has ended the stream';
    try {
      for await (const { number = this.#oldest, response } of this.#stream.responses) {
        const waiting = this.#waiting.get(number);
        if (waiting !== undefined) settle(waiting, response);
        this.#waiting.delete(number);
      }
    } catch (error) {
      why = error instanceof Error ? error.message : String(error);
    }
    const message = `lost the connection to the node that appends to the log: ${why}`;
    this.#failure = new ApiError('OUTCOME_UNKNOWN', message);
    for (const { reject } of this.#waiting.values()) reject(this.#failure);
    this.#waiting.clear();
  }

  get #oldest(): bigint {
    const [number = 0n] = this.#waiting.keys();
    return number;
  }
}

function settle({ resolve, reject }: Waiting, { result }: logV1.AppendResponse): void {
  if (result?.$case === 'appended') {
    const { baseOffset, term, appendTimeMs, isDuplicate } = result.value;
    resolve({ baseOffset: Number(baseOffset), term: Number(term), appendTime: Number(appendTimeMs), isDuplicate });
  } else reject(result === undefined ? new ApiError('UNKNOWN', 'a node sent no result') : fromStatus(result.value));
}

// The writes are not awaited: `unsentBytes` limits what waits, and a failure ends the responses.

function inOrder({ channel, settings }: ForwardedCall): NodeStream {
  const stream = channel.client(logV1.LogDefinition).append(settings);
  async function* responses(): AsyncGenerator<{ readonly response: logV1.AppendResponse }> {
    for await (const response of stream) yield { response };
  }
  return {
    get unsentBytes() {
      return stream.unsentBytes;
    },
    write: (_number, request) => void stream.write(request),
    end: () => stream.end(),
    responses: responses(),
  };
}

function numbered({ channel, settings }: ForwardedCall): NodeStream {
  const stream = channel.client(manyLogsV1.ManyLogsDefinition).appendMany(settings);
  async function* responses(): AsyncGenerator<{ readonly number: bigint; readonly response: logV1.AppendResponse }> {
    for await (const { number, result } of stream) {
      yield {
        number,
        response: { result: result?.$case === 'appended' || result?.$case === 'error' ? result : undefined },
      };
    }
  }
  return {
    get unsentBytes() {
      return stream.unsentBytes;
    },
    write: (number, value) => void stream.write({ number, action: { $case: 'append', value } }),
    end: () => stream.end(),
    responses: responses(),
  };
}
