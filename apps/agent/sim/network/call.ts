import {
  ApiError,
  type CallContext,
  type CallSettings,
  type Codec,
  type Duplex,
  fromStatus,
  internalError,
  type MethodDefinition,
  toStatus,
} from '@commitlog/api';
import type { Timer } from '@commitlog/runtime';
import { describe, type World } from '@commitlog/simulation/cluster';
import { Connection, type Endpoint, type Pipe } from './connection.js';
import { FlowWindow } from './flow-window.js';

export interface CallInit extends CallSettings {
  readonly method: MethodDefinition;
  readonly caller: Pick<CallContext, 'method' | 'principal' | 'timesForwarded'>;
  /** Probability that the connection breaks after a message. */
  readonly breakRate: number;
}

export interface CallComponents {
  readonly world: World;
  readonly client: Endpoint;
  readonly server: Endpoint;
  readonly handler: (request: unknown, context: CallContext, responses: object) => unknown;
  /** The calls that the server is handling. */
  readonly served: Set<Call>;
  /** Called if the client loses the connection to a handler that has begun. */
  readonly onBroken: () => void;
}

/** One gRPC call in memory, as its client sees it. Unary calls are streams of one message. */
export class Call implements Duplex<unknown, unknown> {
  /** Size of all requests that the client has streamed. */
  writtenBytes = 0;
  readonly #init: CallInit;
  readonly #with: CallComponents;
  readonly #connection: Connection;
  readonly #requests = new Inbox();
  readonly #responses = new Inbox();
  readonly #requestWindow = new FlowWindow((update) => this.#connection.toClient.send(update));
  readonly #responseWindow = new FlowWindow((update) => this.#connection.toServer.send(update));
  readonly #handling = new AbortController();
  readonly #deadline: Timer | undefined;
  #server: 'waiting' | 'handling' | 'over' = 'waiting';
  #serverDeadline: Timer | undefined;

  /** @param request absent if the method streams its requests */
  constructor(init: CallInit, components: CallComponents, request?: unknown) {
    const { method, timeoutMs, signal } = init;
    this.#init = init;
    this.#with = components;
    const received = method.requestStream ? this.#requests : copyOf(method.requestType, request).copy;
    this.#connection = new Connection(components, components.world, (side, error) => {
      if (side === 'server') return this.abort(error);
      if (!this.#responses.isOver && this.#server !== 'waiting') components.onBroken();
      this.#endClient(error);
    });
    this.#send(this.#connection.toServer, () => void this.#handle(received));
    if (timeoutMs !== undefined) this.#deadline = components.client.clock.after(timeoutMs, () => this.#giveUp(late()));
    signal?.addEventListener('abort', this.cancel);
  }

  get unsentBytes(): number {
    return this.#requestWindow.unsentBytes;
  }

  write(request: unknown): Promise<void> {
    if (this.#responses.isOver) return refused(this.#responses.error);
    const { copy, bytes } = copyOf(this.#init.method.requestType, request);
    this.writtenBytes += bytes;
    return this.#requestWindow.write(bytes, (onRead) =>
      this.#send(this.#connection.toServer, () => this.#requests.add(copy, onRead)),
    );
  }

  end(): void {
    void this.#requestWindow.write(0, () => this.#connection.toServer.send(() => this.#requests.end()));
  }

  break(): void {
    this.#connection.break();
  }

  readonly cancel = (): void => {
    if (!this.#responses.isOver) this.#giveUp(cancelled(this.#init.signal));
  };

  async *[Symbol.asyncIterator](): AsyncGenerator<unknown, void, undefined> {
    try {
      yield* this.#responses;
    } finally {
      this.cancel();
    }
  }

  /** Ends the call at the server, before its handler has ended. */
  abort(error: ApiError): void {
    if (this.#server === 'over') return;
    this.#endServer(error);
    this.#handling.abort(error);
  }

  async #handle(request: unknown): Promise<void> {
    const { world, client, server, handler, served } = this.#with;
    const { method, caller, timeoutMs } = this.#init;
    if (this.#server === 'over') return;
    this.#server = 'handling';
    served.add(this);
    if (timeoutMs !== undefined) this.#serverDeadline = server.clock.after(timeoutMs, () => this.abort(late()));
    const { signal } = this.#handling;
    const deadlineMs = server.clock.wallMs() + (timeoutMs ?? Number.POSITIVE_INFINITY);
    const context = { signal, deadlineMs, peer: client.node, mayUse: () => true, ...caller };
    try {
      const answer = await handler(request, context, { unsentBytes: 0, write: (each: unknown) => this.#respond(each) });
      this.#endServer(undefined, method.responseStream ? undefined : copyOf(method.responseType, answer).copy);
    } catch (error) {
      if (signal.aborted || server.isDead) return;
      if (error instanceof ApiError) return this.#endServer(error);
      world.violated('typed errors', `${caller.method} on ${server.node}: ${describe(error)}`);
      this.#endServer(internalError('0'));
    }
  }

  #respond(response: unknown): Promise<void> {
    if (this.#server === 'over') return refused(this.#requests.error);
    const { copy, bytes } = copyOf(this.#init.method.responseType, response);
    return this.#responseWindow.write(bytes, (onRead) =>
      this.#send(this.#connection.toClient, () => this.#responses.add(copy, onRead)),
    );
  }

  #send(pipe: Pipe, arrive: () => void): void {
    const { world } = this.#with;
    pipe.send(arrive);
    if (!world.isHealed && world.random.chance(this.#init.breakRate)) this.#connection.break();
  }

  #giveUp(error: ApiError): void {
    this.#connection.toServer.send(() => this.abort(cancelled()));
    this.#endClient(error);
  }

  #endServer(error: ApiError | undefined, answer?: unknown): void {
    if (this.#server === 'over') return;
    this.#server = 'over';
    this.#serverDeadline?.cancel();
    this.#with.served.delete(this);
    this.#requests.end(error);
    if (this.#responses.isOver) this.#connection.close();
    const arrive = (): void => {
      if (answer !== undefined) this.#responses.add(answer);
      this.#endClient(error && fromStatus(toStatus(error)));
    };
    void this.#responseWindow.write(0, () => this.#connection.toClient.send(arrive));
    this.#responseWindow.failWrites(error ?? cancelled());
  }

  #endClient(error: ApiError | undefined): void {
    this.#deadline?.cancel();
    this.#init.signal?.removeEventListener('abort', this.cancel);
    this.#responses.end(error);
    this.#requestWindow.failWrites(error ?? cancelled());
    if (this.#server === 'over') this.#connection.close();
  }
}

/** The messages that have arrived at one side. */
class Inbox implements AsyncIterable<unknown> {
  isOver = false;
  error: ApiError | undefined;
  readonly #messages: { readonly message: unknown; readonly onRead: () => void }[] = [];
  #wake: (() => void) | undefined;

  add(message: unknown, onRead = (): void => {}): void {
    if (this.isOver) return;
    this.#messages.push({ message, onRead });
    this.#wake?.();
  }

  end(error?: ApiError): void {
    if (this.isOver) return;
    this.isOver = true;
    this.error = error;
    this.#wake?.();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<unknown, void, undefined> {
    for (;;) {
      while (this.#messages.length > 0) {
        const { message, onRead } = this.#messages.shift()!;
        onRead();
        yield message;
      }
      if (this.error !== undefined) throw this.error;
      if (this.isOver) return;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }
}

/** Encodes and decodes a message, so that the two sides share no memory. */
function copyOf(codec: Codec<unknown>, message: unknown): { readonly copy: unknown; readonly bytes: number } {
  const encoded = Buffer.from(codec.encode(message).finish());
  // The generated code also accepts bytes instead of a reader.
  return { copy: codec.decode(encoded as never), bytes: encoded.length };
}

function refused(reason: ApiError = cancelled()): Promise<void> {
  const written = Promise.reject(reason);
  // As with `Outgoing.write`, the caller need not await it.
  written.catch(() => {});
  return written;
}

export function cancelled(signal?: AbortSignal): ApiError {
  return new ApiError('CANCELLED', 'the call was cancelled', { cause: signal?.reason });
}

function late(): ApiError {
  return new ApiError('DEADLINE_EXCEEDED', 'no response before the deadline');
}
