import type { Socket } from 'node:net';
import { ApiError } from '../../errors.js';
import { SocketFrames, type SocketFramesInit } from '../frames.js';
import { smallBytesMax } from '../large-messages.js';

/*
 * Unary and bidirectional calls on a framed connection, as docs/internals/connections.md specifies
 * them. They have the messages, handlers and checks of gRPC, but neither HTTP/2 nor the streams of
 * grpc-js, which cost more than a small append.
 */

/** The name of these connections in a TLS handshake (ALPN, RFC 7301). */
export const callsProtocol = 'commitlog-calls/1';

/**
 * A client without TLS begins with a `c`. Six empty frames follow, because a proxy may read all 24
 * bytes of HTTP/2's preface before it refuses them.
 */
export const callsPreface: Buffer = Buffer.concat([Buffer.from('c'), Buffer.alloc(24)]);

/** The first byte of a frame. The number of its call follows. */
export const frameKinds = { hello: 1, open: 2, message: 3, large: 4, end: 5, cancel: 6, status: 7 } as const;

/** A hello has this number in place of a call's if its server takes unary calls and time limits. */
export const unaryRevision = 1;

/** The header with a call's time limit, in whole milliseconds. */
export const timeoutHeader = 'commitlog-timeout-ms';

const headBytes = 5;
const empty = Buffer.alloc(0);

export interface CallFramesInit extends Omit<SocketFramesInit, 'frameBytesMax'> {
  /** While messages of this size wait for their readers, the connection reads no further. */
  readonly unreadBytesMax: number;
}

/** A frame, without the number of its call. */
export interface CallFrame {
  readonly kind: number;
  readonly body?: Buffer | undefined;
  /** Called when it was passed to the network. */
  readonly onSent?: (() => void) | undefined;
}

/** One side of a connection that carries calls. */
export class CallFrames {
  readonly #socket: Socket;
  readonly #frames: SocketFrames;
  readonly #unreadBytesMax: number;
  #unreadBytes = 0;

  constructor(socket: Socket, { unreadBytesMax, ...init }: CallFramesInit) {
    this.#socket = socket;
    this.#unreadBytesMax = unreadBytesMax;
    this.#frames = new SocketFrames(socket, { ...init, frameBytesMax: headBytes + smallBytesMax });
  }

  get isOpen(): boolean {
    return this.#frames.isOpen;
  }

  get isPaused(): boolean {
    return this.#unreadBytes > this.#unreadBytesMax;
  }

  get unsentBytes(): number {
    return this.#frames.unsentBytes;
  }

  /** The frames of one tick share a system call and a TLS record. */
  send(kind: number, call: number, body: Buffer = empty, onSent?: () => void): void {
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork();
      process.nextTick(() => this.#socket.uncork());
    }
    const head = Buffer.allocUnsafe(headBytes);
    head.writeUInt8(kind);
    head.writeUInt32BE(call, 1);
    this.#frames.send([head, body], onSent);
  }

  ping(): void {
    this.#frames.send([]);
  }

  /** See `Frames.receive`. */
  receive(onFrame: (kind: number, call: number, body: Buffer) => void): Promise<never> {
    return this.#frames.receive((frame) => {
      if (frame.length < headBytes) throw malformed(`a frame of at least ${headBytes} bytes`, frame.length);
      onFrame(frame[0]!, frame.readUInt32BE(1), frame.subarray(headBytes));
    });
  }

  /** @param bytes negative when a message was read or dropped */
  countUnread(bytes: number): void {
    this.#unreadBytes += bytes;
    this.#frames.setPaused(this.isPaused);
  }

  close(error?: ApiError): void {
    this.#frames.close(error);
  }
}

/** A large message is announced, so that its receiver can refuse it, and follows in parts. */
export function framesOf(message: Buffer, onSent: () => void): CallFrame[] {
  const frames: CallFrame[] = [];
  if (message.length > smallBytesMax) {
    const length = Buffer.allocUnsafe(4);
    length.writeUInt32BE(message.length);
    frames.push({ kind: frameKinds.large, body: length });
  }
  let rest = message;
  for (; rest.length > smallBytesMax; rest = rest.subarray(smallBytesMax)) {
    frames.push({ kind: frameKinds.message, body: rest.subarray(0, smallBytesMax) });
  }
  frames.push({ kind: frameKinds.message, body: rest, onSent });
  return frames;
}

export function malformed(expected: string, found: string | number): ApiError {
  return new ApiError('MALFORMED_MESSAGE', `expected ${expected}, got ${found}`);
}
