import type { Socket } from 'node:net';
import { ApiError } from '../errors.js';
import { decodeStatus, encodeStatus, fromStatus, toStatus } from '../status.js';
import { checkRegularly } from './regular-checks.js';

/** The name of framed connections in a TLS handshake (ALPN, RFC 7301). */
export const framesProtocol = 'commitlog-frames/1';

/**
 * A connection that carries frames instead of gRPC calls. A frame is one write,
 * while a gRPC message passes through HTTP/2 and several streams.
 */
export interface Frames {
  /** Sends the parts as one frame. They must not change afterwards. Does nothing after the end. */
  send(parts: readonly Uint8Array[]): void;
  /** Bytes that were not passed to the network yet. The caller limits them. */
  readonly unsentBytes: number;
  /**
   * Receives frames until the connection ends. Call this once.
   *
   * @param onFrame owns the bytes
   * @throws ApiError the error that the other side has sent; `UNAVAILABLE` if the connection has
   *   closed or is silent; `MESSAGE_TOO_LARGE`. Errors of `onFrame`
   */
  receive(onFrame: (frame: Buffer) => void): Promise<never>;
  /** Closes the connection. With an error, the other side receives that first. */
  close(error?: ApiError): void;
}

export interface FramesInit {
  /** Maximum size of a received frame, in bytes. */
  readonly frameBytesMax: number;
  /** The connection is closed when it has received nothing for this time, in ms. Default: 5,000. */
  readonly silentMsMax?: number | undefined;
}

export interface SocketFramesInit extends FramesInit {
  /**
   * Whether to send an empty frame when one arrives, while a long frame is arriving, and while
   * reading is paused. So the other side can find out within a second whether this one is alive.
   * Default: false.
   */
  readonly answersPings?: boolean;
}

/** A frame begins with a u32, big-endian: its length, plus this if it contains an error. */
const errorFlag = 2 ** 31;
const headerBytes = 4;
/** `toStatus` keeps an error shorter. A long one could take a second to decode. */
const errorBytesMax = 8 * 1024;
/** How often a connection is checked within `silentMsMax`. */
const checksPerSilence = 4;
/** After this number of checks without a sent frame, an empty one shows that this side is alive. */
const idleChecksMax = 2;
/** Minimum time between two answers to pings, in ms. */
const answerEveryMs = 50;
/** A paused connection sees no pings, so it answers at this interval, in ms. */
const pausedAnswerEveryMs = 250;
/** Time for an error to reach the other side, in ms. */
const lingerMs = 500;
/** For this time in each turn of the event loop, a connection's data is handled, in ms. */
const turnMsMax = 20;
/** That time is checked after this much data, and not for each small chunk. */
const sharedAfterBytes = 16 * 1024;

/** Frames on a socket, with or without TLS. */
export class SocketFrames implements Frames {
  readonly #socket: Socket;
  readonly #frameBytesMax: number;
  readonly #answersPings: boolean;
  readonly #ended: Promise<never>;
  #end!: (error: unknown) => void;
  #isOver = false;
  /** The header or the frame that is arriving. */
  #partial: Buffer | undefined;
  #filled = 0;
  /** The header of the next frame, once it has arrived. */
  #header: number | undefined;
  #silentChecks = 0;
  #idleChecks = 0;
  /** Bytes that had been passed to the network at the last check. */
  #sentBytes = 0;
  #isPinged = false;
  #answeredAtMs = Number.NEGATIVE_INFINITY;
  #isPaused = false;
  #endPausedAnswers: (() => void) | undefined;
  #unsharedBytes = 0;
  /** When the time of this turn was first checked. */
  #turnSinceMs: number | undefined;

  constructor(socket: Socket, { frameBytesMax, silentMsMax = 5000, answersPings = false }: SocketFramesInit) {
    this.#socket = socket;
    this.#frameBytesMax = frameBytesMax;
    this.#answersPings = answersPings;
    const endChecks = checkRegularly(silentMsMax / checksPerSilence, () => this.#check());
    this.#ended = new Promise((_, reject) => {
      this.#end = (error) => {
        this.#isOver = true;
        endChecks();
        this.#endPausedAnswers?.();
        reject(error);
      };
    });
    // Avoid an unhandled rejection when no caller awaits this promise.
    this.#ended.catch(() => {});
    socket.setNoDelay(true);
    socket.on('error', (cause) => this.#end(new ApiError('UNAVAILABLE', 'the connection has failed', { cause })));
    socket.once('close', () => this.#end(new ApiError('UNAVAILABLE', 'the connection has closed')));
    // Node's HTTP/2 server would keep the socket half open.
    socket.once('end', () => socket.destroy());
  }

  get unsentBytes(): number {
    return this.#socket.writableLength;
  }

  get isOpen(): boolean {
    return !this.#isOver;
  }

  /** @param onSent called when the frame was passed to the network */
  send(parts: readonly Uint8Array[], onSent?: () => void): void {
    if (!this.#isOver) this.#write(parts, 0, onSent);
  }

  /** Stops or resumes reading. The frames of the current chunk are still received. */
  setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#socket.pause();
    else this.#socket.resume();
    this.#endPausedAnswers?.();
    if (isPaused && this.#answersPings && !this.#isOver) {
      this.#endPausedAnswers = checkRegularly(pausedAnswerEveryMs, () => this.#answerPing());
    }
  }

  receive(onFrame: (frame: Buffer) => void): Promise<never> {
    this.#socket.on('data', (chunk: Buffer) => {
      this.#silentChecks = 0;
      this.#unsharedBytes += chunk.length;
      if (this.#unsharedBytes >= sharedAfterBytes) this.#shareTurn();
      try {
        this.#take(chunk, onFrame);
      } catch (error) {
        this.#end(error);
      }
      if (this.#answersPings && (this.#isPinged || this.#partial !== undefined)) this.#answerPing();
    });
    this.#socket.resume();
    return this.#ended;
  }

  close(error?: ApiError): void {
    const socket = this.#socket;
    if (socket.writableEnded) return;
    this.#end(new ApiError('UNAVAILABLE', 'the connection was closed'));
    if (error === undefined || !socket.writable) {
      socket.destroy();
      return;
    }
    this.#write([encodeStatus(toStatus(error))], errorFlag);
    // Unread data would turn the end into a reset, which may overtake the error.
    socket.resume().end();
    setTimeout(() => socket.destroy(), lingerMs).unref();
  }

  /** Data that is on its way is an answer, too. */
  #answerPing(): void {
    const nowMs = performance.now();
    this.#isPinged = false;
    if (this.unsentBytes > 0 || nowMs - this.#answeredAtMs < answerEveryMs) return;
    this.#answeredAtMs = nowMs;
    this.send([]);
  }

  #write(parts: readonly Uint8Array[], flag: number, onSent?: () => void): void {
    this.#idleChecks = 0;
    let bytes = 0;
    for (const part of parts) bytes += part.length;
    // To hand each small part to the socket takes longer than to copy it.
    const isCopied = bytes < 4096 * parts.length;
    const firstWrite = Buffer.allocUnsafe(isCopied ? headerBytes + bytes : headerBytes);
    let end = firstWrite.writeUInt32BE(bytes + flag);
    if (isCopied) {
      for (const part of parts) {
        firstWrite.set(part, end);
        end += part.length;
      }
      this.#socket.write(firstWrite, onSent);
      return;
    }
    this.#socket.cork();
    this.#socket.write(firstWrite);
    for (const [at, part] of parts.entries()) this.#socket.write(part, at === parts.length - 1 ? onSent : undefined);
    this.#socket.uncork();
  }

  /**
   * Node.js reads up to 2 MiB of a socket at a time. A node that lags behind the others would spend
   * all its time on their entries, and starve the clients of the logs that it leads itself.
   */
  #shareTurn(): void {
    this.#unsharedBytes = 0;
    if (this.#turnSinceMs === undefined) {
      this.#turnSinceMs = performance.now();
      setImmediate(() => {
        this.#turnSinceMs = undefined;
        if (!this.#isPaused) this.#socket.resume();
      });
    } else if (performance.now() - this.#turnSinceMs > turnMsMax) this.#socket.pause();
  }

  /** Copies the received bytes into headers and frames. */
  #take(chunk: Buffer, onFrame: (frame: Buffer) => void): void {
    for (let at = 0; at < chunk.length && !this.#isOver;) {
      const wanted = this.#header === undefined ? headerBytes : this.#header % errorFlag;
      const part = chunk.subarray(at, at + wanted - this.#filled);
      const whole = this.#partial ?? Buffer.allocUnsafe(wanted);
      whole.set(part, this.#filled);
      at += part.length;
      this.#filled += part.length;
      this.#partial = whole;
      if (this.#filled < wanted) return;
      this.#partial = undefined;
      this.#filled = 0;
      const header = this.#header;
      this.#header = header === undefined ? this.#checked(whole.readUInt32BE()) : undefined;
      if (header === undefined) continue;
      if (header > errorFlag) throw errorIn(whole);
      onFrame(whole);
    }
  }

  /** @returns `undefined` for an empty frame */
  #checked(header: number): number | undefined {
    const [bytes, limit] = [header % errorFlag, header < errorFlag ? this.#frameBytesMax : errorBytesMax];
    this.#isPinged ||= bytes === 0;
    if (bytes <= limit) return bytes === 0 ? undefined : header;
    throw new ApiError('MESSAGE_TOO_LARGE', `expected a frame of at most ${limit} bytes, got ${bytes}`, {
      metadata: { limit },
    });
  }

  #check(): void {
    if (this.#isOver) return;
    // A paused connection receives nothing, so only writes that get stuck show a silent peer.
    const sentBytes = this.#socket.bytesWritten - this.unsentBytes;
    const isSending = this.unsentBytes === 0 || sentBytes > this.#sentBytes;
    this.#sentBytes = sentBytes;
    this.#silentChecks = this.#isPaused && isSending ? 0 : this.#silentChecks + 1;
    this.#idleChecks += 1;
    if (this.#silentChecks > checksPerSilence) {
      this.#end(new ApiError('UNAVAILABLE', 'the other side of the connection is silent'));
      this.#socket.destroy();
    } else if (this.#idleChecks >= idleChecksMax) this.#write([], 0);
  }
}

function errorIn(frame: Buffer): ApiError {
  const status = decodeStatus(frame);
  return status === undefined ? new ApiError('MALFORMED_MESSAGE', 'cannot decode an error') : fromStatus(status);
}
