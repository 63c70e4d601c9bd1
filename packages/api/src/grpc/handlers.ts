import type {
  MethodDefinition as GrpcMethod,
  ServiceDefinition as GrpcService,
  Metadata,
  ServerDuplexStream,
  ServerUnaryCall,
  ServerWritableStream,
  sendUnaryData,
  UntypedServiceImplementation,
} from '@grpc/grpc-js';
import type { ApiError } from '../errors.js';
import { type MethodDefinition, pathOf, type RequestOf, type ResponseOf, type ServiceDefinition } from '../service.js';
import type { CallContext } from './call-context.js';
import { decode, encode } from './codec.js';
import { incoming, once } from './incoming.js';
import { Outgoing } from './outgoing.js';
import type { ErrorTrailer } from './trailer.js';

/**
 * Handles one method. An {@link ApiError} that it throws is sent to the client. Other exceptions
 * are logged with an id, and the client receives only that id. A stream ends successfully when its
 * handler returns.
 *
 * The end of the requests does not mean that the client succeeded: a client on Node.js that cancels
 * sends a normal end before the reset. Exceptions after the end of the call are ignored.
 */
export type Handler<M extends MethodDefinition> = M['responseStream'] extends true
  ? M['requestStream'] extends true
    ? (requests: AsyncIterable<RequestOf<M>>, context: CallContext, responses: Outgoing<ResponseOf<M>>) => Promise<void>
    : (request: RequestOf<M>, context: CallContext, responses: Outgoing<ResponseOf<M>>) => Promise<void>
  : (request: RequestOf<M>, context: CallContext) => Promise<ResponseOf<M>> | ResponseOf<M>;

/** A handler for each method of a service. */
export type Handlers<S extends ServiceDefinition> = {
  readonly [K in keyof S['methods']]: Handler<S['methods'][K]>;
};

/** Adds a service to a server. */
export type Serve = <S extends ServiceDefinition>(service: S, handlers: Handlers<S>) => void;

/** The part of the server that runs handlers. */
export interface HandlerHost {
  /** Runs a handler. The call counts as open until the handler has settled. */
  handle(call: { readonly metadata: Metadata }, handler: (context: CallContext) => Promise<void>): Promise<void>;
  /** Converts an exception of a handler for the client. Does not throw. */
  explain(context: CallContext, thrown: unknown): ErrorTrailer;
}

// biome-ignore lint/suspicious/noExplicitAny: `Handlers` checks the types of all messages
export type AnyHandler = (...args: any[]) => unknown;

/**
 * The definition of a service for grpc-js. Handlers encode responses themselves, so that the number
 * of unsent bytes is known.
 */
export function grpcService(service: ServiceDefinition): GrpcService {
  const entries = Object.entries(service.methods).map(([key, method]): [string, GrpcMethod<unknown, Buffer>] => {
    if (method.requestStream && !method.responseStream) {
      throw new TypeError(`${pathOf(service, method)} streams requests only: that is not supported, stream both ways`);
    }
    return [
      key,
      {
        path: pathOf(service, method),
        originalName: key,
        requestStream: method.requestStream,
        responseStream: method.responseStream,
        requestDeserialize: (bytes) => decode(method.requestType, bytes),
        responseSerialize: (bytes) => bytes,
        requestSerialize: () => Buffer.alloc(0),
        responseDeserialize: (bytes) => bytes,
      },
    ];
  });
  return Object.fromEntries(entries);
}

/** A method with its handler. */
export interface ServedMethod {
  readonly key: string;
  readonly method: MethodDefinition;
  readonly handler: AnyHandler;
}

/** @throws TypeError if a method has no handler */
export function servedMethods<S extends ServiceDefinition>(service: S, handlers: Handlers<S>): ServedMethod[] {
  const byKey = handlers as Readonly<Record<string, AnyHandler | undefined>>;
  return Object.entries(service.methods).map(([key, method]) => {
    const handler = byKey[key];
    if (handler === undefined) throw new TypeError(`no handler for ${pathOf(service, method)}`);
    return { key, method, handler: handler.bind(handlers) };
  });
}

export function grpcHandlers(served: readonly ServedMethod[], host: HandlerHost): UntypedServiceImplementation {
  const entries = served.map(({ key, method, handler }) => {
    if (!method.responseStream) return [key, unary(method, handler, host)];
    return [key, method.requestStream ? bidirectional(method, handler, host) : serverStream(method, handler, host)];
  });
  return Object.fromEntries(entries);
}

function unary(method: MethodDefinition, handler: AnyHandler, host: HandlerHost) {
  return (call: ServerUnaryCall<unknown, Buffer>, callback: sendUnaryData<Buffer>): Promise<void> =>
    host.handle(call, async (context) => {
      try {
        const response = await handler(call.request, context);
        if (context.signal.aborted) return;
        callback(null, encode(method.responseType, response));
      } catch (thrown) {
        if (!context.signal.aborted) callback(host.explain(context, thrown));
      }
    });
}

function serverStream(method: MethodDefinition, handler: AnyHandler, host: HandlerHost) {
  return (call: ServerWritableStream<unknown, Buffer>): Promise<void> =>
    stream(call, method, host, (context, responses) => handler(call.request, context, responses));
}

function bidirectional(method: MethodDefinition, handler: AnyHandler, host: HandlerHost) {
  return (call: ServerDuplexStream<unknown, Buffer>): Promise<void> => {
    const requestsOf = ({ signal }: CallContext) =>
      once(() => incoming(call, () => signal.reason as ApiError | undefined));
    return stream(call, method, host, (context, responses) => handler(requestsOf(context), context, responses));
  };
}

function stream(
  call: ServerWritableStream<unknown, Buffer> | ServerDuplexStream<unknown, Buffer>,
  method: MethodDefinition,
  host: HandlerHost,
  handler: (context: CallContext, responses: Outgoing<unknown>) => unknown,
): Promise<void> {
  const responses = new Outgoing(call, method.responseType);
  // grpc-js also listens for errors, and answers with them. Without a listener they would end the
  // process.
  call.on('error', () => responses.close());
  return host.handle(call, (context) =>
    respond(context, responses, () => handler(context, responses), {
      succeed: () => call.end(),
      fail: (thrown) => call.emit('error', host.explain(context, thrown)),
    }),
  );
}

/** Runs the handler of a stream. Then it ends the call, unless that has ended already. */
export async function respond(
  { signal }: CallContext,
  responses: Outgoing<unknown>,
  handler: () => unknown,
  call: { succeed(): void; fail(thrown: unknown): void },
): Promise<void> {
  signal.addEventListener('abort', () => responses.close(signal.reason), { once: true });
  try {
    await handler();
    if (!signal.aborted) call.succeed();
  } catch (thrown) {
    if (!signal.aborted) call.fail(thrown);
  } finally {
    responses.close();
  }
}
