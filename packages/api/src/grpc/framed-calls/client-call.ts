import { Queue } from '@commitlog/runtime';
import { ApiError } from '../../errors.js';
import { decodeStatus, fromStatus } from '../../status.js';
import type { MessageSink } from '../outgoing.js';
import { type CallFrame, type CallFrames, frameKinds, framesOf, malformed } from './call-frames.js';
import { Inbox, requireSize } from './inbox.js';

/**
 * A call keeps its further frames while this much of it waits in the socket. So its backlog delays
 * no other call, and is dropped if it is cancelled.
 */
const socketBytesMax = 256 * 1024;

export interface ClientCallInit {
  readonly number: number;
  readonly messageBytesMax: number;
  /** Called once, at the end of the call. @param error absent for a success */
  readonly onEnd: (error: ApiError | undefined) => void;
}

/** A client's side of one call on a framed connection. Its messages are encoded. */
export class ClientCall implements MessageSink {
  readonly writableNeedDrain = false;
  readonly #init: ClientCallInit;
  readonly #frames: CallFrames;
  readonly #responses: Inbox;
  readonly #queue = new Queue<CallFrame>();
  #socketBytes = 0;
  #isOver = false;

  constructor(init: ClientCallInit, frames: CallFrames) {
    this.#init = init;
    this.#frames = frames;
    this.#responses = new Inbox(init, frames);
  }

  /** Number of responses that have arrived. */
  get responseCount(): number {
    return this.#responses.count;
  }

  write(request: Buffer, onSent: () => void): boolean {
    this.#cancelOnError(() => {
      requireSize(request.length, this.#init.messageBytesMax);
      this.#send(framesOf(request, onSent));
    });
    return true;
  }

  end(): void {
    if (!this.#isOver) this.#send([{ kind: frameKinds.end }]);
  }

  /** Leaving the loop early cancels the call. @throws ApiError the error of the call */
  async *responses<T>(decode: (bytes: Buffer) => T): AsyncGenerator<T, void, void> {
    try {
      yield* this.#responses.read(decode);
    } catch (cause) {
      if (cause instanceof ApiError) throw cause;
      throw new ApiError('INTERNAL', `cannot decode a response: ${(cause as Error).message}`, { cause });
    } finally {
      if (!this.#isOver) this.cancel(new ApiError('CANCELLED', 'the call was cancelled'));
    }
  }

  /** Takes a frame of this call. */
  receive(kind: number, body: Buffer): void {
    this.#cancelOnError(() => {
      if (kind === frameKinds.message || kind === frameKinds.large) this.#responses.add(kind, body);
      else if (kind === frameKinds.status) this.finish(errorIn(body));
      else throw malformed('a frame of a server', `the kind ${kind}`);
    });
  }

  cancel(error: ApiError): void {
    if (this.#isOver) return;
    this.#frames.send(frameKinds.cancel, this.#init.number);
    this.#responses.drop(error);
    this.finish(error);
  }

  /** Ends the call. The responses that have arrived can still be read. */
  finish(error: ApiError | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#queue.clear();
    this.#responses.detach(error);
    this.#init.onEnd(error);
  }

  #send(frames: readonly CallFrame[]): void {
    for (const frame of frames) this.#queue.push(frame);
    while (this.#socketBytes < socketBytesMax && this.#queue.length > 0) {
      const { kind, body, onSent } = this.#queue.shift()!;
      const bytes = body?.length ?? 0;
      this.#socketBytes += bytes;
      this.#frames.send(kind, this.#init.number, body, () => {
        this.#socketBytes -= bytes;
        onSent?.();
        this.#send([]);
      });
    }
  }

  #cancelOnError(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.cancel(error);
    }
  }
}

/** @returns `undefined` for a success */
function errorIn(body: Buffer): ApiError | undefined {
  const status = decodeStatus(body);
  if (status === undefined) throw malformed('a status', 'other bytes');
  return status.code === 0 ? undefined : fromStatus(status);
}
