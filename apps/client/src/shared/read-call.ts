import { ApiError, fromStatus, type logV1, type manyLogsV1 } from '@commitlog/api/client';
import type { BundledCall } from './bundled-call.js';
import { Inbox } from './inbox.js';

type SharedStream = BundledCall<manyLogsV1.ReadManyRequest, manyLogsV1.ReadManyResponse>;

/**
 * Maximum number of responses that a read has requested and not used yet. Each has about 256 KiB,
 * so a distant server can send 2 MiB without waiting.
 */
const aheadMax = 8;
/**
 * Maximum number of responses that all reads of a call have requested besides the first one of
 * each. It bounds memory.
 */
const extraMax = 120;
/** A server allows 10,000 reads on a call, and counts a cancelled one until it has ended. */
const readsMax = 8192;

export interface ReadCallComponents {
  readonly call: SharedStream;
  /** Called when the call cannot be used any more. */
  readonly onOver: () => void;
  /** Runs a function after the current turn. */
  readonly defer: (work: () => void) => void;
}

/** One call to a server, with the reads of many logs. It ends a turn after the last of them. */
export class ReadCall {
  readonly #call: SharedStream;
  readonly #onOver: () => void;
  readonly #defer: (work: () => void) => void;
  readonly #reads = new Map<bigint, Inbox<logV1.ReadResponse>>();
  #extra = 0;
  #last = 0n;

  constructor({ call, onOver, defer }: ReadCallComponents) {
    this.#call = call;
    this.#onOver = onOver;
    this.#defer = defer;
    void this.#receive();
  }

  get isFull(): boolean {
    return this.#reads.size >= readsMax;
  }

  /** Reads a log, like a call of `Read`. */
  async *read(request: logV1.ReadRequest, signal: AbortSignal): AsyncGenerator<logV1.ReadResponse, void, undefined> {
    this.#last += 1n;
    const number = this.#last;
    const inbox = new Inbox<logV1.ReadResponse>();
    this.#reads.set(number, inbox);
    this.#call.write({ number, action: { $case: 'read', value: request } });
    // The first response may only tell where the read begins. The records must not wait for a round
    // trip then, so its successor is requested in advance.
    this.#accept(number, 1);
    let isFirst = true;
    let ahead = 1;
    // Does not wait for `finally`, which runs only if the reader asks for another response.
    const cancel = (): void => {
      this.#release(number, ahead);
      inbox.end();
    };
    signal.addEventListener('abort', cancel, { once: true });
    let isBehind = false;
    try {
      while (!signal.aborted) {
        // The log has more records, and the program is faster than the network.
        const isWaiting = isBehind && inbox.isEmpty && ahead < aheadMax;
        if (isWaiting && this.#extra + ahead <= extraMax) {
          this.#accept(number, ahead);
          this.#extra += ahead;
          ahead *= 2;
        }
        const response = await inbox.next();
        if (signal.aborted) break;
        if (response === undefined) return;
        isBehind = response.nextOffset < response.endOffset;
        // The server sends the notice of a pause in addition to the accepted responses.
        if (response.pauseMs === undefined) {
          if (!isFirst && !inbox.isOver) this.#accept(number, 1);
          isFirst = false;
        }
        yield response;
      }
      throw new ApiError('CANCELLED', 'the read was cancelled');
    } finally {
      signal.removeEventListener('abort', cancel);
      this.#release(number, ahead);
    }
  }

  #release(number: bigint, ahead: number): void {
    const inbox = this.#reads.get(number);
    if (inbox === undefined) return;
    this.#reads.delete(number);
    if (!inbox.isOver) this.#call.write({ number, action: { $case: 'cancel', value: true } });
    this.#extra -= ahead - 1;
    if (this.#reads.size > 0) return;
    // The next read often follows at once, for example to confirm the end of the log.
    const last = this.#last;
    this.#defer(() => {
      if (this.#last !== last) return;
      this.#onOver();
      this.#call.end();
    });
  }

  #accept(number: bigint, value: number): void {
    this.#call.write({ number, action: { $case: 'more', value } });
  }

  /** Never throws. */
  async #receive(): Promise<void> {
    let failure = new ApiError('UNAVAILABLE', 'the server ended the stream');
    try {
      await this.#call.receive(({ number, result }) => {
        const read = this.#reads.get(number);
        if (result?.$case === 'response') read?.push(result.value);
        else if (result?.$case === 'end') read?.end(result.value.code === 0 ? undefined : fromStatus(result.value));
      });
    } catch (error) {
      failure = error instanceof ApiError ? error : new ApiError('UNKNOWN', String(error), { cause: error });
    }
    this.#onOver();
    for (const read of this.#reads.values()) read.end(failure);
  }
}
