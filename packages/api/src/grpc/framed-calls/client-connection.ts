import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Metadata } from '@grpc/grpc-js';
import { ApiError } from '../../errors.js';
import { type Limits, pingEveryMs } from '../limits.js';
import { closeWhenSilent, type SilenceLimit } from '../silence.js';
import {
  CallFrames,
  callsPreface,
  callsProtocol,
  frameKinds,
  malformed,
  timeoutHeader,
  unaryRevision,
} from './call-frames.js';
import { ClientCall, type ClientCallInit } from './client-call.js';

export interface ClientConnectionInit {
  readonly limits: Limits;
  readonly silence: SilenceLimit;
  /** Called when the connection is closed because the server is silent. */
  readonly onSilent: () => void;
}

export interface CallHeaders {
  readonly path: string;
  readonly metadata: Metadata;
  /** Absent for a stream without a time limit. */
  readonly timeoutMs: number | undefined;
}

const unsentBytesMax = 256 * 1024;

/** A client's framed connection to a server. Without calls, it does not keep the process alive. */
export class ClientConnection {
  /** Resolves with whether the server has accepted the connection. */
  readonly isAccepted: Promise<boolean>;
  /** Resolves when the connection has ended. */
  readonly ended: Promise<void>;
  readonly #init: ClientConnectionInit;
  readonly #socket: Socket;
  readonly #frames: CallFrames;
  readonly #calls = new Map<number, ClientCall>();
  #lastNumber = 0;
  #isClosing = false;
  #revision = 0;

  constructor(socket: Socket, init: ClientConnectionInit) {
    this.#init = init;
    this.#socket = socket;
    // It sends an empty frame after half of this time, and the server answers.
    this.#frames = new CallFrames(socket, {
      silentMsMax: 2 * pingEveryMs,
      unreadBytesMax: init.limits.streamWindowBytes,
    });
    if (!(socket instanceof TLSSocket)) socket.write(callsPreface);
    let onHello = (): void => {};
    const hello = new Promise<true>((resolve) => {
      onHello = () => resolve(true);
    });
    this.ended = this.#receive(onHello);
    this.isAccepted = Promise.race([hello, this.ended.then(() => false)]);
  }

  get isOpen(): boolean {
    return this.#frames.isOpen;
  }

  /**
   * Whether to send a call with a time limit here. On a full connection, the server would refuse
   * it, while gRPC lets it wait. It still counts a cancelled call until its handler has settled.
   */
  get takesTimedCall(): boolean {
    return this.#revision >= unaryRevision && this.#calls.size < 0.8 * this.#init.limits.streamsMax;
  }

  /**
   * Whether to send a unary request of this size here. Unlike gRPC, the socket keeps a request
   * after its call has ended, and makes all later ones wait behind it.
   */
  hasRoomFor(bytes: number): boolean {
    return this.#frames.unsentBytes + bytes <= unsentBytesMax;
  }

  open(headers: CallHeaders, onEnd: ClientCallInit['onEnd']): ClientCall {
    do this.#lastNumber = (this.#lastNumber + 1) >>> 0;
    while (this.#calls.has(this.#lastNumber));
    const number = this.#lastNumber;
    const leave = (error: ApiError | undefined): void => {
      this.#calls.delete(number);
      this.#restIfIdle();
      onEnd(error);
    };
    const call = new ClientCall(
      { number, messageBytesMax: this.#init.limits.messageBytesMax, onEnd: leave },
      this.#frames,
    );
    this.#calls.set(number, call);
    this.#socket.ref();
    this.#frames.send(frameKinds.open, number, encodeHeaders(headers));
    return call;
  }

  /** Closes the connection when its calls have ended. */
  close(): void {
    this.#isClosing = true;
    this.#restIfIdle();
  }

  #restIfIdle(): void {
    if (this.#calls.size > 0) return;
    if (this.#isClosing) this.#frames.close();
    else this.#socket.unref();
  }

  /** Never throws. */
  async #receive(onHello: () => void): Promise<void> {
    const frames = this.#frames;
    const stopWatching = closeWhenSilent(this.#init.silence, {
      expectsData: () => this.#calls.size > 0 && !frames.isPaused,
      bytesRead: () => this.#socket.bytesRead,
      ping: () => frames.ping(),
      close: () => {
        frames.close();
        this.#init.onSilent();
      },
    });
    let hasHello = false;
    try {
      await frames.receive((kind, number, body) => {
        if (hasHello) return this.#calls.get(number)?.receive(kind, body);
        if (kind !== frameKinds.hello || body.toString() !== callsProtocol)
          throw malformed('a hello', `the kind ${kind}`);
        hasHello = true;
        this.#revision = number;
        this.#restIfIdle();
        onHello();
      });
    } catch (cause) {
      stopWatching();
      frames.close();
      // The requests of a call may have taken effect, even if the server has sent another error.
      const error = new ApiError('UNAVAILABLE', `the connection was lost: ${(cause as Error).message}`, { cause });
      for (const call of this.#calls.values()) call.finish(error);
    }
  }
}

function encodeHeaders({ path, metadata, timeoutMs }: CallHeaders): Buffer {
  const pairs = Object.entries(metadata.toJSON()).flatMap(([name, values]) =>
    values.map((value) => [name, typeof value === 'string' ? value : value.toString('base64')]),
  );
  if (timeoutMs !== undefined) pairs.push([timeoutHeader, `${Math.ceil(timeoutMs)}`]);
  return Buffer.from(JSON.stringify([path, ...pairs]));
}
