import type { TaskLimit } from '@commitlog/runtime';
import {
  type CallOptions,
  type Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import { ApiError } from '../errors.js';
import { grpcCodeName, grpcCodes } from '../grpc-code.js';
import { type MethodDefinition, pathOf, type RequestOf, type ResponseOf, type ServiceDefinition } from '../service.js';
import { decode, encode } from './codec.js';
import { warn } from './failures.js';
import type { ClientCall } from './framed-calls/client-call.js';
import type { ClientConnection } from './framed-calls/client-connection.js';
import type { ClientConnections } from './framed-calls/client-connections.js';
import { incoming, once } from './incoming.js';
import { timerMsMax } from './limits.js';
import { type CallObserver, type CallStart, Observation } from './observer.js';
import { Outgoing } from './outgoing.js';
import { fromTrailer, type Trailer } from './trailer.js';

/** Options of a call. */
export interface CallSettings {
  /**
   * Time limit in milliseconds, at most 2^31−1. Default: the channel's deadline for unary calls,
   * and no limit for streams.
   */
  readonly timeoutMs?: number;
  /** Cancels the call. Its error is `CANCELLED`, with the signal's reason as `cause`. */
  readonly signal?: AbortSignal;
  /** Sent before the first message. */
  readonly metadata?: Readonly<Record<string, string>>;
  /**
   * The `host:port` that the call goes to. A unary or bidirectional call then uses the connection
   * of `ApiChannel.connectFrames` if that can take it, and otherwise gRPC. The calls on it share
   * one window. So a call that is not read holds up the others. Empty: always gRPC.
   */
  readonly framedTo?: string;
  /** Any name. Each lane has a framed connection of its own, so its calls hold up no other lane. */
  readonly lane?: string;
}

/** The framed connection that a call prefers. */
export type FramedRoute = Pick<CallSettings, 'framedTo' | 'lane'>;

/** Chooses the route of a unary call without `framedTo`. @param method its path */
export type FramedRouter = (method: string, metadata: CallSettings['metadata']) => FramedRoute | undefined;

/**
 * The messages that a server streams. They can be iterated once. Leaving the loop early cancels the
 * call.
 */
export interface Responses<T> extends AsyncIterable<T> {
  /** Cancels the call. The loop throws an {@link ApiError} `CANCELLED`. */
  cancel(): void;
}

/** A bidirectional stream. */
export interface Duplex<Req, Res> extends Responses<Res> {
  /** See {@link Outgoing.write}. */
  write(request: Req): Promise<void>;
  /** Ends the requests. Responses continue. */
  end(): void;
  /** Bytes that were written but not sent yet. */
  readonly unsentBytes: number;
}

/**
 * A method of a service. Errors of the call are thrown as {@link ApiError}. A request that cannot
 * be encoded is not sent.
 */
export type Method<M extends MethodDefinition> = M['requestStream'] extends true
  ? (settings?: CallSettings) => Duplex<RequestOf<M>, ResponseOf<M>>
  : M['responseStream'] extends true
    ? (request: RequestOf<M>, settings?: CallSettings) => Responses<ResponseOf<M>>
    : (request: RequestOf<M>, settings?: CallSettings) => Promise<ResponseOf<M>>;

export type ServiceClient<S extends ServiceDefinition> = {
  readonly [K in keyof S['methods']]: Method<S['methods'][K]>;
};

/** Shared by all clients of a channel. */
export interface Caller {
  readonly grpc: Client;
  readonly framed: ClientConnections;
  readonly routeOf: FramedRouter | undefined;
  readonly observers: readonly CallObserver[];
  readonly target: string;
  readonly deadlineMs: number;
  /** Shared by the channels that share connections. */
  readonly unaryCalls: TaskLimit;
  isClosed: boolean;
}

export function clientOf<S extends ServiceDefinition>(service: S, caller: Caller): ServiceClient<S> {
  const entries = Object.entries(service.methods).map(([key, method]) => {
    const path = pathOf(service, method);
    if (method.requestStream) return [key, (settings?: CallSettings) => duplex(caller, path, method, settings)];
    const call = method.responseStream ? serverStream : unary;
    return [key, (request: unknown, settings?: CallSettings) => call(caller, path, method, request, settings)];
  });
  return Object.fromEntries(entries);
}

async function unary(
  caller: Caller,
  path: string,
  method: MethodDefinition,
  request: unknown,
  settings: CallSettings = {},
): Promise<unknown> {
  const bytes = encode(method.requestType, request);
  const route = settings.framedTo === undefined ? caller.routeOf?.(path, settings.metadata) : settings;
  const connection = route && framedConnection(caller, route, true);
  if (connection?.hasRoomFor(bytes.length)) {
    const { call, observation } = beginFramed(connection, caller, path, { ...settings, ...route, isStream: false });
    observation.messagesSent += 1;
    call.write(bytes, () => {});
    const [response] = await Array.fromAsync(call.responses((each) => decode(method.responseType, each)));
    if (response === undefined) throw new ApiError('INTERNAL', 'the server has ended the call without a response');
    return response;
  }
  const { metadata, options, observation } = begin(caller, path, { isStream: false }, settings);
  const send = () =>
    new Promise((resolve, reject) => {
      requireOpen(caller, observation);
      const answered = (error: ServiceError | null, response?: unknown): void => {
        unlink();
        if (error === null) resolve(response);
        else reject(errorOf(error, settings.signal));
        end(observation, error, addressOf(call, caller));
      };
      const call = observation.run(() =>
        caller.grpc.makeUnaryRequest(path, same, decoder(method, observation), bytes, metadata, options, answered),
      );
      observation.messagesSent += 1;
      const unlink = linkSignal(settings.signal, call);
    });
  return await new Promise((resolve, reject) => {
    let isWaiting = true;
    let unwatch: (() => void) | undefined;
    const endWait = (): void => {
      isWaiting = false;
      unwatch?.();
    };
    void caller.unaryCalls.run(async () => {
      if (!isWaiting) return;
      endWait();
      await send().then(resolve, reject);
    });
    if (!isWaiting) return;
    unwatch = watchUnsent(settings, caller, (error) => {
      endWait();
      observation.end(grpcCodeName(error.status), error);
      reject(error);
    });
  });
}

/** Ends a call that waits for room at its deadline or by its signal, until the result is called. */
function watchUnsent(
  { signal, timeoutMs }: CallSettings,
  { deadlineMs }: Caller,
  fail: (error: ApiError) => void,
): () => void {
  const late = (): void => fail(new ApiError('DEADLINE_EXCEEDED', 'the call waited behind others until its deadline'));
  const timer = setTimeout(late, Math.max(0, Math.min(timeoutMs ?? deadlineMs, timerMsMax)));
  const unlink = linkSignal(signal, { cancel: () => fail(cancelled(signal)) });
  return () => {
    clearTimeout(timer);
    unlink();
  };
}

function serverStream(
  caller: Caller,
  path: string,
  method: MethodDefinition,
  request: unknown,
  settings: CallSettings = {},
): Responses<unknown> {
  const bytes = encode(method.requestType, request);
  const { metadata, options, observation } = begin(caller, path, { isStream: true }, settings);
  const call = observation.run(() =>
    caller.grpc.makeServerStreamRequest(path, same, decoder(method, observation), bytes, metadata, options),
  );
  observation.messagesSent += 1;
  return responsesOf(call, caller, observation, settings);
}

function duplex(
  caller: Caller,
  path: string,
  method: MethodDefinition,
  settings: CallSettings = {},
): Duplex<unknown, unknown> {
  const connection = framedConnection(caller, settings, settings.timeoutMs !== undefined);
  return connection === undefined
    ? grpcDuplex(caller, path, method, settings)
    : framedDuplex(connection, caller, path, method, settings);
}

function framedDuplex(
  connection: ClientConnection,
  caller: Caller,
  path: string,
  method: MethodDefinition,
  settings: CallSettings,
): Duplex<unknown, unknown> {
  const onEnd = (error: ApiError | undefined): void => requests.close(error ?? endedByServer());
  const { call, observation } = beginFramed(connection, caller, path, { ...settings, isStream: true, onEnd });
  const requests = new Outgoing<unknown>(call, method.requestType);
  const responses = once(() => call.responses((bytes) => decode(method.responseType, bytes)));
  return duplexOf(requests, { cancel: () => call.cancel(cancelled(settings.signal)), ...responses }, observation);
}

function framedConnection(
  { framed }: Caller,
  { framedTo, lane }: FramedRoute,
  isTimed: boolean,
): ClientConnection | undefined {
  const connection = framedTo === undefined ? undefined : framed.to(framedTo, lane);
  return !isTimed || connection?.takesTimedCall ? connection : undefined;
}

/** Opens a call that ends with its signal and its time limit. */
function beginFramed(
  connection: ClientConnection,
  caller: Caller,
  path: string,
  settings: CallSettings & { readonly isStream: boolean; readonly onEnd?: (error: ApiError | undefined) => void },
): { readonly call: ClientCall; readonly observation: Observation } {
  const { signal, framedTo, isStream, onEnd } = settings;
  const { metadata, timeoutMs, observation } = begin(caller, path, { isStream, isFramed: true }, settings);
  observation.serverAddress = framedTo;
  const call = connection.open({ path, metadata, timeoutMs }, (error) => {
    unlink();
    clearTimeout(timer);
    onEnd?.(error);
    observation.messagesReceived = call.responseCount;
    observation.end(grpcCodeName(error?.status ?? 0), error);
  });
  const timer = timeoutMs === undefined ? undefined : setTimeout(() => call.cancel(noResponse(framedTo)), timeoutMs);
  const unlink = linkSignal(signal, { cancel: () => call.cancel(cancelled(signal)) });
  return { call, observation };
}

function grpcDuplex(
  caller: Caller,
  path: string,
  method: MethodDefinition,
  settings: CallSettings,
): Duplex<unknown, unknown> {
  const { metadata, options, observation } = begin(caller, path, { isStream: true }, settings);
  const call = observation.run(() =>
    caller.grpc.makeBidiStreamRequest<Buffer, unknown>(path, same, decoder(method, observation), metadata, options),
  );
  const requests = new Outgoing<unknown>(call, method.requestType);
  const responses = responsesOf(call, caller, observation, settings, (reason) => requests.close(reason));
  return duplexOf(requests, responses, observation);
}

function duplexOf(
  requests: Outgoing<unknown>,
  responses: Responses<unknown>,
  observation: Observation,
): Duplex<unknown, unknown> {
  return {
    ...responses,
    write: (request) => {
      observation.messagesSent += 1;
      return requests.write(request);
    },
    end: () => requests.end(),
    get unsentBytes() {
      return requests.unsentBytes;
    },
  };
}

type ResponseStream = ClientReadableStream<unknown> | ClientDuplexStream<Buffer, unknown>;

function responsesOf(
  call: ResponseStream,
  caller: Caller,
  observation: Observation,
  { signal }: CallSettings,
  onOver: (reason: ApiError) => void = () => {},
): Responses<unknown> {
  let failure: ApiError | undefined;
  // Without this listener, an error would end the process if no loop reads the stream.
  call.on('error', (error) => {
    failure ??= errorOf(error as ServiceError, signal);
  });
  call.on('status', (status) => {
    unlink();
    if (status.code !== 0) failure ??= errorOf(status, signal);
    onOver(failure ?? endedByServer());
    end(observation, status.code === 0 ? null : status, addressOf(call, caller));
  });
  const unlink = linkSignal(signal, call);
  const received = once(async function* () {
    try {
      yield* incoming(call, () => failure);
      if (failure !== undefined) throw failure;
    } finally {
      // Has no effect after the end of the call.
      call.cancel();
    }
  });
  return { cancel: () => call.cancel(), [Symbol.asyncIterator]: () => received[Symbol.asyncIterator]() };
}

function begin(
  caller: Caller,
  method: string,
  { isStream, isFramed = false }: Pick<CallStart, 'isStream' | 'isFramed'>,
  settings: CallSettings,
) {
  const { signal } = settings;
  if (signal?.aborted) throw aborted(signal);
  const metadata = new Metadata();
  for (const [key, value] of Object.entries(settings.metadata ?? {})) metadata.set(key, value);
  const start = { side: 'client', method, isStream, isFramed, peer: caller.target, metadata } as const;
  const observation = new Observation(caller.observers, start, warn);
  requireOpen(caller, observation);
  const wantedMs = settings.timeoutMs ?? (isStream ? undefined : caller.deadlineMs);
  const timeoutMs = wantedMs && Math.max(0, Math.min(wantedMs, timerMsMax));
  const options: CallOptions = timeoutMs === undefined ? {} : { deadline: Date.now() + timeoutMs };
  return { metadata, options, timeoutMs, observation };
}

function requireOpen({ isClosed }: Caller, observation: Observation): void {
  if (!isClosed) return;
  const closed = new ApiError('CANCELLED', 'the channel was closed');
  observation.end('CANCELLED', closed);
  throw closed;
}

/** grpc-js names the channel's target for a call that has not reached a server. */
function addressOf(call: { getPeer(): string }, { grpc }: Caller): string | undefined {
  const peer = call.getPeer();
  return peer === 'unknown' || peer === grpc.getChannel().getTarget() ? undefined : peer;
}

function end(observation: Observation, failed: Trailer | null, serverAddress: string | undefined): void {
  observation.serverAddress = serverAddress;
  if (failed === null) observation.end('OK', undefined);
  else observation.end(grpcCodeName(failed.code), fromTrailer(failed));
}

/** The error of a call. If our signal has cancelled it, the signal's reason is the cause. */
function errorOf(trailer: Trailer, signal: AbortSignal | undefined): ApiError {
  return signal?.aborted && trailer.code === grpcCodes.CANCELLED ? aborted(signal) : reworded(fromTrailer(trailer));
}

/** grpc-js ends connection errors with a note of its resolver, also if that is empty. */
const emptyNote = /\s*Resolution note:\s*$/;

/** Replaces the messages of grpc-js that do not help a user. The original error is the cause. */
function reworded(cause: ApiError): ApiError {
  const { code, message } = cause;
  if (code === 'UNIMPLEMENTED' && message === 'Received HTTP status code 404') {
    const advice = 'check the port, which must be that of --listen and not that of --http-addr';
    const values = { metadata: { http_status: 404 }, cause };
    return new ApiError(code, `expected a gRPC response, got HTTP status 404: ${advice}`, values);
  }
  if (code === 'DEADLINE_EXCEEDED' && message.startsWith('Deadline exceeded')) {
    return noResponse(/remote_addr=([^,]+)/.exec(message)?.[1], cause);
  }
  // A limit of ours has details. This is the text of grpc-js for `ENHANCE_YOUR_CALM`.
  if (code === 'RESOURCE_EXHAUSTED' && message === 'Bandwidth exhausted or memory limit exceeded') {
    return new ApiError('UNAVAILABLE', 'the connection has refused the call, and is replaced', { cause });
  }
  if (code === 'INTERNAL' && message.includes('triggered by internal client error: Session closed')) {
    return new ApiError('UNAVAILABLE', 'the server has ended the connection with an error', { cause });
  }
  if (emptyNote.test(message)) return new ApiError(code, message.replace(emptyNote, ''), { cause });
  return cause;
}

function noResponse(address: string | undefined, cause?: ApiError): ApiError {
  const from = address === undefined ? '' : ` from ${address}`;
  return new ApiError('DEADLINE_EXCEEDED', `no response${from} before the deadline`, { cause });
}

function cancelled(signal: AbortSignal | undefined): ApiError {
  return signal?.aborted ? aborted(signal) : new ApiError('CANCELLED', 'the call was cancelled');
}

function endedByServer(): ApiError {
  return new ApiError('CANCELLED', 'the server ended the call');
}

function aborted({ reason }: AbortSignal): ApiError {
  return new ApiError('CANCELLED', 'the signal of the call was aborted', { cause: reason });
}

/**
 * Cancels the call when the signal is aborted. The returned function removes the listener, so that
 * a long-lived signal does not keep calls in memory.
 */
function linkSignal(signal: AbortSignal | undefined, call: { cancel(): void }): () => void {
  if (signal === undefined) return () => {};
  const cancel = (): void => call.cancel();
  signal.addEventListener('abort', cancel, { once: true });
  return () => signal.removeEventListener('abort', cancel);
}

const same = (bytes: Buffer): Buffer => bytes;

function decoder(method: MethodDefinition, observation: Observation): (bytes: Buffer) => unknown {
  return (bytes) => {
    observation.messagesReceived += 1;
    return decode(method.responseType, bytes);
  };
}
