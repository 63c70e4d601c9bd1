import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { Metadata } from '@grpc/grpc-js';
import { ApiError } from '../../errors.js';
import { encodeStatus, toStatus } from '../../status.js';
import { stopping } from '../calls.js';
import type { Connections } from '../connections.js';
import type { ServedMethod } from '../handlers.js';
import { type Limits, pingEveryMs, timerMsMax } from '../limits.js';
import { CallFrames, callsProtocol, frameKinds, malformed, timeoutHeader, unaryRevision } from './call-frames.js';
import { ServerCall, type ServerCallComponents, type ServerConnection } from './server-call.js';

export interface FramedCallsServerComponents extends ServerCallComponents {
  readonly connections: Pick<Connections, 'takeSpare' | 'keep'>;
}

/** Serves the unary and bidirectional methods of a server on framed connections. */
export class FramedCallsServer {
  readonly #limits: Required<Limits>;
  readonly #with: FramedCallsServerComponents;
  readonly #methods = new Map<string, ServedMethod>();
  readonly #open = new Set<ServerConnection>();
  #isStopping = false;

  constructor(limits: Required<Limits>, components: FramedCallsServerComponents) {
    this.#limits = limits;
    this.#with = components;
  }

  add(path: string, served: ServedMethod): void {
    const { requestStream, responseStream } = served.method;
    if (requestStream === responseStream) this.#methods.set(path, served);
  }

  /** A client whose connection is closed before the `hello` uses gRPC instead. */
  accept(socket: Socket): void {
    if (this.#with.connections.takeSpare(socket)) void this.#serve(socket);
    else socket.destroy();
  }

  /** Closes each connection when its calls have ended. */
  stop(): void {
    this.#isStopping = true;
    for (const connection of this.#open) connection.onCallEnd();
  }

  /** Never throws. */
  async #serve(socket: Socket): Promise<void> {
    const frames = new CallFrames(socket, {
      silentMsMax: pingEveryMs + this.#limits.pingTimeoutMs,
      answersPings: true,
      unreadBytesMax: this.#limits.streamWindowBytes,
    });
    const open = new Map<number, ServerCall>();
    const connection: ServerConnection = {
      ...{ socket, frames, open, unsentAnswers: 0, peer: `${socket.remoteAddress}:${socket.remotePort}` },
      certificate: socket instanceof TLSSocket ? socket.getPeerCertificate() : undefined,
      onCallEnd: () => {
        if (this.#isStopping && open.size + connection.unsentAnswers === 0) frames.close(stopping());
      },
    };
    this.#open.add(connection);
    try {
      frames.send(frameKinds.hello, unaryRevision, Buffer.from(callsProtocol));
      await frames.receive((kind, number, body) => {
        if (kind === frameKinds.open) this.#begin(connection, number, body);
        // Frames may cross the end of their call.
        else open.get(number)?.receive(kind, body);
      });
    } catch (thrown) {
      frames.close(this.#with.failures.errorOf(callsProtocol, thrown));
    }
    this.#open.delete(connection);
    for (const call of open.values()) call.cancel();
  }

  /** @throws ApiError with which the connection must end */
  #begin(connection: ServerConnection, number: number, body: Buffer): void {
    const { messageBytesMax, sessionMemoryMb } = this.#limits;
    const { frames, open } = connection;
    if (open.has(number)) throw malformed('the number of a new call', `${number} again`);
    // The responses of ended calls stay in memory until the client reads them.
    if (frames.unsentBytes > sessionMemoryMb * 1e6) {
      throw new ApiError('OVERLOADED', `more than ${sessionMemoryMb} MB of responses wait for this client`);
    }
    const { path, metadata } = headersIn(body, this.#limits);
    const timeoutMs = timeoutIn(metadata);
    const served = this.#methods.get(path);
    if (served === undefined) {
      const error = new ApiError('UNIMPLEMENTED', `${path} is not served on framed connections`);
      frames.send(frameKinds.status, number, encodeStatus(toStatus(error)));
    } else new ServerCall({ number, path, served, messageBytesMax, timeoutMs }, connection, this.#with).begin(metadata);
  }
}

/** The body of a frame of the kind `open`. @throws ApiError `MALFORMED_MESSAGE` */
function headersIn(body: Buffer, { headerBytesMax, headersMax }: Limits): { path: string; metadata: Metadata } {
  if (body.length > headerBytesMax) throw malformed(`headers of at most ${headerBytesMax} bytes`, body.length);
  const metadata = new Metadata();
  try {
    const [path, ...pairs] = JSON.parse(body.toString());
    if (typeof path !== 'string' || pairs.length > headersMax) throw new TypeError('no path, or too many headers');
    for (const [name, value] of pairs)
      metadata.add(name, name.endsWith('-bin') ? Buffer.from(`${value}`, 'base64') : `${value}`);
    return { path, metadata };
  } catch {
    throw malformed(`a JSON array with a method's path and at most ${headersMax} headers`, 'other bytes');
  }
}

/** @throws ApiError `MALFORMED_MESSAGE` */
function timeoutIn(metadata: Metadata): number | undefined {
  const [text] = metadata.get(timeoutHeader);
  if (text === undefined) return undefined;
  if (/^\d{1,10}$/.test(`${text}`)) return Math.min(Number(text), timerMsMax);
  throw malformed(`whole milliseconds in the header ${timeoutHeader}`, 'other text');
}
