import {
  type Metadata,
  ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  type ServerInterceptor,
  type ServerMethodDefinition,
} from '@grpc/grpc-js';
import { type BaseCall, boundLargeMessages, takeBaseCall } from './base-call.js';
import type { CallContext } from './call-context.js';
import type { Calls, OpenCall } from './calls.js';
import type { LargeMessages } from './large-messages.js';

/** Passes the calls of grpc-js through the checks of {@link Calls}. */
export class GrpcCalls {
  /** The first interceptor for grpc-js, so that it sees every call. */
  readonly interceptor: ServerInterceptor;
  /** By the metadata that their handlers receive. */
  readonly #admitted = new WeakMap<Metadata, OpenCall>();

  constructor(calls: Calls, largeMessages: LargeMessages) {
    const components = { calls, largeMessages, admitted: this.#admitted };
    this.interceptor = (method, call) => new InterceptedCall(method, call, components);
  }

  /** See {@link OpenCall.handle}. */
  async handle(call: { readonly metadata: Metadata }, handler: (context: CallContext) => Promise<void>): Promise<void> {
    const admitted = this.#admitted.get(call.metadata);
    if (admitted === undefined) throw new TypeError('this call did not come through the interceptor');
    await admitted.handle(handler);
  }
}

interface InterceptedCallComponents {
  readonly calls: Calls;
  readonly largeMessages: LargeMessages;
  readonly admitted: WeakMap<Metadata, OpenCall>;
}

class InterceptedCall extends ServerInterceptingCall {
  readonly #open: OpenCall;
  readonly #base: BaseCall;
  /** Releases the space of the last large message, when the handler has finished with it. */
  readonly #releaseMessage: (isOver: boolean) => void;

  constructor(
    { path, requestStream, responseStream }: ServerMethodDefinition<unknown, unknown>,
    call: ServerInterceptingCallInterface,
    { calls, largeMessages, admitted }: InterceptedCallComponents,
  ) {
    super(call, {
      start: (next) =>
        next({
          onReceiveMetadata: (metadata, forward) =>
            this.#open.begin(metadata, () => {
              admitted.set(metadata, this.#open);
              forward(metadata);
            }),
          onReceiveMessage: (message, forward) => this.#open.receive(message, () => forward(message)),
          onReceiveHalfClose: (forward) => this.#open.endOfMessages(forward),
          onCancel: () => this.#open.finish('CANCELLED', undefined),
        }),
      // grpc-js delays the status while a message is being sent, so sending messages after the end
      // could delay it without end.
      sendMessage: (message, forward) => this.#open.send(() => forward(message)),
    });
    const open = calls.open(path, requestStream || responseStream, {
      isFramed: false,
      connection: () => this.#base.connection,
      bytesReceived: () => this.#base.bytesReceived(),
      peer: () => this.getPeer(),
      certificate: () => this.getAuthContext().sslPeerCertificate,
      deadlineMs: () => Number(this.getDeadline()),
      fail: (trailer) => this.#base.end(trailer),
      release: () => this.#releaseMessage(true),
    });
    this.#open = open;
    // Nodes send only what the receiver has space for, and must not wait for clients.
    this.#releaseMessage = open.isOfNodes
      ? () => {}
      : boundLargeMessages(call, largeMessages, () => open.beginLargeMessage());
    // A message first waits for its handler, and then for its turn among all that are decompressed.
    this.#base = takeBaseCall(call, (code, error) => open.finish(code, error));
  }

  override startRead(): void {
    // For unary calls, grpc-js looks for a second message at once.
    if (this.#open.isStream) this.#releaseMessage(false);
    this.#base.allowMessage();
    super.startRead();
  }
}
