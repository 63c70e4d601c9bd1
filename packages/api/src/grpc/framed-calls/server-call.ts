import type { Socket } from 'node:net';
import type { PeerCertificate } from 'node:tls';
import type { Metadata } from '@grpc/grpc-js';
import { ApiError } from '../../errors.js';
import { grpcCodeName } from '../../grpc-code.js';
import type { CallContext } from '../call-context.js';
import type { Calls, OpenCall } from '../calls.js';
import { decode } from '../codec.js';
import type { Connections } from '../connections.js';
import type { Failures } from '../failures.js';
import { respond, type ServedMethod } from '../handlers.js';
import { once } from '../incoming.js';
import { type LargeMessages, largeMessageMs, noSpace, smallBytesMax, tooSlow } from '../large-messages.js';
import { type MessageSink, Outgoing } from '../outgoing.js';
import { type ErrorTrailer, fromTrailer, statusBytesOf } from '../trailer.js';
import { type CallFrames, frameKinds, framesOf, malformed } from './call-frames.js';
import { Inbox, requireSize } from './inbox.js';

/** As in a stream of grpc-js. A small message takes far more memory than its bytes. */
const unsentMessagesMax = 16;

/** What the calls of one connection share. */
export interface ServerConnection {
  readonly socket: Socket;
  readonly frames: CallFrames;
  readonly peer: string;
  readonly certificate: PeerCertificate | undefined;
  /** Its open calls, by their numbers. */
  readonly open: Map<number, ServerCall>;
  /** Number of ended unary calls whose status has not been passed to the network. */
  unsentAnswers: number;
  /** Call this when one of the two counts has fallen. */
  readonly onCallEnd: () => void;
}

export interface ServerCallInit {
  readonly number: number;
  readonly path: string;
  readonly served: ServedMethod;
  readonly messageBytesMax: number;
  readonly timeoutMs: number | undefined;
}

export interface ServerCallComponents {
  readonly calls: Calls;
  readonly connections: Pick<Connections, 'keep'>;
  readonly failures: Failures;
  readonly largeMessages: LargeMessages;
}

/** Passes a call on a framed connection through the checks of {@link Calls}, to its handler. */
export class ServerCall implements MessageSink {
  readonly #init: ServerCallInit;
  readonly #connection: ServerConnection;
  readonly #with: ServerCallComponents;
  readonly #call: OpenCall;
  readonly #requests: Inbox;
  #unsentMessages = 0;
  #timeout: NodeJS.Timeout | undefined;

  constructor(init: ServerCallInit, connection: ServerConnection, components: ServerCallComponents) {
    const { socket, frames, peer, certificate } = connection;
    this.#init = init;
    this.#connection = connection;
    this.#with = components;
    const onLarge = (bytes: number): (() => void) => this.#admitLarge(bytes);
    const isStream = init.served.method.requestStream;
    // An inbox counts a large message only until it is read, but a unary handler keeps it.
    const messageBytesMax = isStream ? init.messageBytesMax : Math.min(init.messageBytesMax, smallBytesMax);
    this.#requests = new Inbox({ messageBytesMax, onLarge }, frames);
    const deadlineMs = Date.now() + (init.timeoutMs ?? Number.POSITIVE_INFINITY);
    this.#call = components.calls.open(init.path, isStream, {
      isFramed: true,
      connection: () => socket,
      bytesReceived: () => socket.bytesRead,
      peer: () => peer,
      certificate: () => certificate,
      deadlineMs: () => deadlineMs,
      fail: (trailer) => this.#finish(trailer),
      release: () => {},
    });
  }

  begin(metadata: Metadata): void {
    const { number, timeoutMs } = this.#init;
    this.#connection.open.set(number, this);
    if (timeoutMs !== undefined) {
      const late = (): void => this.#call.end(new ApiError('DEADLINE_EXCEEDED', 'no response before the deadline'));
      this.#timeout = setTimeout(late, timeoutMs).unref();
    }
    this.#call.begin(metadata, () => void this.#call.handle((context) => this.#serve(context)));
  }

  /** Takes a frame of this call. */
  receive(kind: number, body: Buffer): void {
    try {
      if (kind === frameKinds.message || kind === frameKinds.large) this.#requests.add(kind, body);
      else if (kind === frameKinds.end) this.#call.endOfMessages(() => this.#requests.end());
      else if (kind === frameKinds.cancel) this.cancel();
      else throw malformed('a frame of a client', `the kind ${kind}`);
    } catch (thrown) {
      this.#call.end(this.#with.failures.errorOf(this.#init.path, thrown));
    }
  }

  /** The client has cancelled the call, or its connection has closed. */
  cancel(): void {
    if (!this.#leave()) return;
    this.#call.finish('CANCELLED', undefined);
    this.#connection.onCallEnd();
  }

  get writableNeedDrain(): boolean {
    return this.#unsentMessages >= unsentMessagesMax;
  }

  write(response: Buffer, onSent: () => void): boolean {
    const { number, messageBytesMax } = this.#init;
    try {
      requireSize(response.length, messageBytesMax);
    } catch (error) {
      this.#call.end(error as ApiError);
    }
    this.#call.send(() => {
      this.#unsentMessages += 1;
      const frames = framesOf(response, () => {
        this.#unsentMessages -= 1;
        onSent();
      });
      for (const frame of frames) this.#connection.frames.send(frame.kind, number, frame.body, frame.onSent);
    });
    return !this.writableNeedDrain;
  }

  /** Ends the call with a success. */
  end(): void {
    this.#finish(undefined);
  }

  #serve(context: CallContext): Promise<void> {
    const { method, handler } = this.#init.served;
    const { signal, timesForwarded } = context;
    // Not every forwarded append can be repeated, so clients must not displace its connection.
    if (timesForwarded > 0) this.#with.connections.keep(this.#connection.socket);
    signal.addEventListener('abort', () => this.#requests.drop(signal.reason), { once: true });
    const requests = once(() => this.#requests.read((bytes) => this.#admitRequest(bytes, signal)));
    const responses = new Outgoing(this, method.responseType);
    const succeed = (): void => this.end();
    const fail = (thrown: unknown): void => this.#call.end(this.#with.failures.errorOfHandler(context, thrown));
    const answerFirst = async (): Promise<void> => {
      for await (const request of requests) return await responses.write(await handler(request, context));
      throw malformed('a request', 'the end');
    };
    const run = method.requestStream ? () => handler(requests, context, responses) : answerFirst;
    return respond(context, responses, run, { succeed, fail });
  }

  /** @throws the error with which the call has ended */
  #admitRequest(bytes: Buffer, signal: AbortSignal): unknown {
    let request: unknown;
    try {
      request = decode(this.#init.served.method.requestType, bytes);
    } catch (error) {
      this.#call.end(new ApiError('MALFORMED_MESSAGE', `the message cannot be decoded: ${(error as Error).message}`));
    }
    this.#call.receive(request as object, () => {});
    signal.throwIfAborted();
    return request;
  }

  #admitLarge(bytes: number): () => void {
    const release = this.#call.isOfNodes ? () => {} : this.#with.largeMessages.enter(bytes);
    if (release === undefined) throw noSpace();
    this.#call.beginLargeMessage();
    const timer = setTimeout(() => {
      if (this.#requests.isReceiving) this.#call.end(tooSlow());
    }, largeMessageMs).unref();
    return () => {
      clearTimeout(timer);
      release();
    };
  }

  /** @param trailer absent for a success */
  #finish(trailer: ErrorTrailer | undefined): void {
    if (!this.#leave()) return;
    const connection = this.#connection;
    // A stopping server waits for the answers of unary calls, but not for a stream's slow reader.
    const answers = this.#call.isStream ? 0 : 1;
    connection.unsentAnswers += answers;
    connection.frames.send(frameKinds.status, this.#init.number, trailer && statusBytesOf(trailer), () => {
      connection.unsentAnswers -= answers;
      connection.onCallEnd();
    });
    this.#call.finish(grpcCodeName(trailer?.code ?? 0), trailer && fromTrailer(trailer));
    connection.onCallEnd();
  }

  /** @returns false if the call has ended before */
  #leave(): boolean {
    const { open } = this.#connection;
    clearTimeout(this.#timeout);
    return open.get(this.#init.number) === this && open.delete(this.#init.number);
  }
}
