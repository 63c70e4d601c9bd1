import { ApiError, fromStatus } from '@commitlog/api';
import { untilAborted } from '@commitlog/runtime';
import type { Obstacle } from '../append/wait.js';
import type { Caller } from '../calls/call.js';
import type { LogRouter } from '../routing/log-router.js';
import type { Target } from '../routing/routes.js';
import type { AppendWire, ForwardedAppend } from './append-wires.js';

interface Waiting<Answer> {
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
}

/** A stream of appends to another node. */
export interface ForwardingStream {
  readonly isOver: boolean;
  /** Present while the stream is full. Pass no append on then. */
  readonly obstacle: Obstacle | undefined;
}

/** Maximum size of the batches that wait to be sent to another node, in bytes. */
const unsentBytesMax = 16 * 1024 * 1024;

/** Passes appends on to other nodes. The appends to all logs share one stream to each node. */
export class Forwarder<Append extends ForwardedAppend, Answer> {
  readonly #router: LogRouter;
  readonly #connect: (node: string) => AppendWire<Append, Answer>;
  /** By node. */
  readonly #streams = new Map<string, NodeStream<Append, Answer>>();

  constructor(router: LogRouter, connect: (node: string) => AppendWire<Append, Answer>) {
    this.#router = router;
    this.#connect = connect;
  }

  /**
   * @param signal gives up the answer, on a stream that outlives its caller
   * @returns rejects with the error of the other node, or `OUTCOME_UNKNOWN` if the stream breaks
   * @throws ApiError `NO_LEADER` at once, so that the caller sends no later append
   */
  passOn(target: Target, append: Append, caller: Caller, signal?: AbortSignal): Promise<Answer> {
    const router = this.#router;
    router.requireForwardable(caller);
    let stream = this.#streams.get(target.node);
    if (stream === undefined || stream.isOver || stream.isReplaceable) {
      stream?.end();
      stream = new NodeStream(this.#connect(target.node));
      this.#streams.set(target.node, stream);
    }
    const { log, logId, isRepeatable } = append;
    const sent = stream.send(append, signal);
    return (isRepeatable ? router.unlessSilent(target, sent) : sent).catch((error: unknown) => {
      signal?.throwIfAborted();
      const translated = router.translated(error);
      // A retry would create a log with another id.
      throw logId === undefined ? router.appendError(translated, log, caller) : translated;
    });
  }

  /** The stream that has taken the last append to a node. */
  streamTo(node: string): ForwardingStream | undefined {
    return this.#streams.get(node);
  }

  /** Each stream ends once its appends are answered. */
  close(): void {
    for (const stream of this.#streams.values()) stream.end();
  }
}

class NodeStream<Append, Answer> implements ForwardingStream {
  isOver = false;
  readonly #wire: AppendWire<Append, Answer>;
  /** By the numbers of the appends. */
  readonly #waiting = new Map<number, Waiting<Answer>>();
  #last = 0;
  /** Settles when the stream has room again, or has ended. */
  #written: Promise<unknown> = Promise.resolve();

  constructor(wire: AppendWire<Append, Answer>) {
    this.#wire = wire;
    void this.#receive().finally(() => wire.release());
  }

  /** An append on a new stream could overtake an unanswered one. */
  get isReplaceable(): boolean {
    return this.#waiting.size === 0 && this.#wire.isOutdated();
  }

  get obstacle(): Obstacle | undefined {
    const isFull = !this.isOver && this.#wire.stream.unsentBytes > unsentBytesMax;
    if (!isFull) return undefined;
    const error = new ApiError('OVERLOADED', 'too many appends wait for the node that leads the log', {
      retryAfterMs: 100,
    });
    return { reason: 'capacity', error, settled: this.#written, anyLeader: true };
  }

  send(append: Append, signal?: AbortSignal): Promise<Answer> {
    this.#last += 1;
    const number = this.#last;
    const answer = new Promise<Answer>((resolve, reject) => {
      this.#waiting.set(number, { resolve, reject });
      // Not awaited: `unsentBytes` limits what waits, and a failure ends the responses.
      this.#written = this.#wire.write(number, append);
    });
    return signal === undefined ? answer : untilAborted(answer, signal).finally(() => this.#waiting.delete(number));
  }

  end(): void {
    if (!this.isOver) this.#wire.stream.end();
  }

  /** Never throws. */
  async #receive(): Promise<void> {
    let why = 'it has ended the stream';
    try {
      await this.#wire.receive((number, { answer, error }) => {
        const waiting = this.#waiting.get(number);
        this.#waiting.delete(number);
        if (answer !== undefined) waiting?.resolve(answer);
        else waiting?.reject(error ? fromStatus(error) : new ApiError('UNKNOWN', 'a node sent no result'));
      });
    } catch (error) {
      why = error instanceof Error ? error.message : String(error);
    }
    this.isOver = true;
    if (this.#waiting.size === 0) return;
    const message = `lost the connection to the node that appends to the log: ${why}`;
    const failure = new ApiError('OUTCOME_UNKNOWN', message);
    for (const { reject } of this.#waiting.values()) reject(failure);
    this.#waiting.clear();
  }
}
