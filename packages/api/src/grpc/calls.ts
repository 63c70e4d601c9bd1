import {
  type Metadata,
  ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  type ServerInterceptor,
} from '@grpc/grpc-js';
import { ApiError } from '../errors.js';
import type { GrpcCodeName } from '../grpc-code.js';
import type { Requirement } from '../service.js';
import { type BaseCall, boundLargeMessages, takeBaseCall } from './base-call.js';
import type { CallContext } from './call-context.js';
import type { Failures } from './failures.js';
import { forwardedOf } from './forwarded.js';
import { Guard } from './guard.js';
import type { LargeMessages } from './large-messages.js';
import { type CallObserver, Observation } from './observer.js';
import { type Recheckable, Rechecks } from './rechecks.js';
import type { Security } from './security.js';
import type { Workload } from './workload.js';

export interface CallsInit {
  readonly security: Security;
  readonly observers: readonly CallObserver[];
  /** Deadline of unary calls that set none, in milliseconds. */
  readonly deadlineMs: number;
  /** Time limit for the first message of a client's call, in milliseconds. See `Limits`. */
  readonly firstMessageMs: number;
  /** The methods that the server serves. Others are refused. */
  readonly requirements: ReadonlyMap<string, Requirement>;
  readonly failures: Failures;
  readonly workload: Workload;
  readonly largeMessages: LargeMessages;
}

/** A connection is busy if it receives this much while a call waits for its first message. */
const busyConnectionBytes = 65_536;

/** All open calls of a server. Admits, observes and limits them, and can end them. */
export class Calls {
  readonly #init: CallsInit;
  readonly #open = new Set<OpenCall>();
  readonly #rechecks = new Rechecks(this.#open);
  readonly #admitted = new WeakMap<Metadata, OpenCall>();
  #isStopping = false;

  constructor(init: CallsInit) {
    this.#init = init;
  }

  /** The first interceptor for grpc-js, so that it sees every call. */
  readonly interceptor: ServerInterceptor = (method, call) => {
    const isStream = method.requestStream || method.responseStream;
    const kind = { method: method.path, isStream, requirement: this.#init.requirements.get(method.path) };
    return new OpenCall(this.#init, kind, call, (metadata, opened) => this.#admit(metadata, opened));
  };

  /**
   * Runs the handler of a call with its context. The call counts as open until the handler has
   * settled.
   */
  async handle(call: { readonly metadata: Metadata }, handler: (context: CallContext) => Promise<void>): Promise<void> {
    const admitted = this.#admitted.get(call.metadata);
    if (admitted === undefined) throw new TypeError('this call did not come through the interceptor');
    await admitted.handle(handler);
  }

  get size(): number {
    return this.#open.size;
  }

  /** Call this after a change of the policy. Ends the calls that are no longer allowed. */
  recheck(): void {
    this.#rechecks.begin();
  }

  /** Refuses new calls. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Ends all calls, or only the streams. */
  endAll(error: ApiError, which: 'all' | 'streams'): void {
    for (const call of this.#open) if (which === 'all' || call.isStream) call.end(error);
  }

  #admit(metadata: Metadata, call: OpenCall): () => void {
    if (this.#isStopping) throw stopping();
    this.#admitted.set(metadata, call);
    this.#open.add(call);
    return () => this.#open.delete(call);
  }
}

/** The error for callers of a server that stops. */
export function stopping(): ApiError {
  return new ApiError('STOPPING', 'this node is stopping: ask another');
}

interface CallKind {
  readonly method: string;
  readonly isStream: boolean;
  /** Absent for an unknown method. */
  readonly requirement: Requirement | undefined;
}

/**
 * Registers a call under the metadata that its handler receives. Returns a function that removes
 * it.
 */
type Admit = (metadata: Metadata, call: OpenCall) => () => void;

class OpenCall extends ServerInterceptingCall implements Recheckable {
  readonly isStream: boolean;
  readonly #init: CallsInit;
  readonly #method: string;
  readonly #admit: Admit;
  readonly #requirement: Requirement | undefined;
  readonly #base: BaseCall;
  readonly #abort = new AbortController();
  #guard: Guard | undefined;
  #observation: Observation | undefined;
  #context: CallContext | undefined;
  #deadline: NodeJS.Timeout | undefined;
  #firstMessage: NodeJS.Timeout | undefined;
  #unlist = (): void => {};
  #leaveWork = (): void => {};
  /** Releases the space of the last large message, when the handler has finished with it. */
  #releaseMessage: (isOver: boolean) => void = () => {};
  #isStale = false;
  #isHandled = false;
  #isOver = false;

  constructor(init: CallsInit, kind: CallKind, call: ServerInterceptingCallInterface, admit: Admit) {
    super(call, {
      start: (next) =>
        next({
          onReceiveMetadata: (metadata, forward) => this.#begin(metadata, () => forward(metadata)),
          onReceiveMessage: (message, forward) => this.#receive(message, () => forward(message)),
          onReceiveHalfClose: (forward) => this.#endOfMessages(forward),
          onCancel: () => this.#finish('CANCELLED', undefined),
        }),
      sendMessage: (message, forward) => {
        // grpc-js delays the status while a message is being sent, so sending more messages could
        // delay it without end.
        this.#checkBeforeSending();
        if (this.#isOver) return;
        if (this.#observation !== undefined) this.#observation.messagesSent += 1;
        forward(message);
      },
    });
    this.#init = init;
    this.#method = kind.method;
    this.isStream = kind.isStream;
    this.#requirement = kind.requirement;
    this.#admit = admit;
    // Nodes send only what the receiver has space for, and must not wait for clients.
    if (kind.requirement?.kind !== 'node') {
      this.#releaseMessage = boundLargeMessages(call, init.largeMessages, () => clearTimeout(this.#firstMessage));
    }
    // A message first waits for its handler, and then for its turn among all that are decompressed.
    this.#base = takeBaseCall(call, (code, error) => this.#finish(code, error));
  }

  override startRead(): void {
    // For unary calls, grpc-js looks for a second message at once.
    if (this.isStream) this.#releaseMessage(false);
    this.#base.allowMessage();
    super.startRead();
  }

  end(error: ApiError): void {
    if (!this.#isOver) this.#base.end(this.#init.failures.trailerOf(this.#method, error));
  }

  get isStale(): boolean {
    return this.#isStale;
  }

  markStale(): void {
    this.#isStale = true;
  }

  *recheck(): Generator<undefined> {
    // Another change of the policy during these steps sets it again.
    this.#isStale = false;
    const steps = this.#guard!.recheck();
    let isDone = false;
    while (!isDone) {
      isDone = true;
      this.#ifOpen(() => {
        isDone = steps.next().done === true;
      });
      if (!isDone) yield;
    }
  }

  /**
   * No response may violate the current policy, even if this call's turn to be checked has not
   * come. A call with several logs waits for its turn: only streams of requests have several, and
   * each of their requests is checked. A handler with checks of its own also checks its responses.
   */
  #checkBeforeSending(): void {
    if (!this.#isStale || this.#guard!.decisions > 1) return;
    const steps = this.recheck();
    while (!steps.next().done);
  }

  async handle(handler: (context: CallContext) => Promise<void>): Promise<void> {
    this.#isHandled = true;
    try {
      await handler(this.#context!);
    } finally {
      this.#isHandled = false;
      if (this.#isOver) this.#leave();
    }
  }

  #begin(metadata: Metadata, forward: () => void): void {
    const method = this.#method;
    const { isStream } = this;
    const onDefect = (error: unknown): void => this.#init.failures.report({ method, error });
    this.#ifOpen(() => {
      const peer = this.getPeer();
      const start = { side: 'server', method, isStream, peer, metadata } as const;
      this.#observation = new Observation(this.#init.observers, start, onDefect);
      const requirement = this.#requirement;
      if (requirement === undefined) throw new ApiError('UNIMPLEMENTED', `${method} is not served here`);
      const certificate = this.getAuthContext().sslPeerCertificate;
      const forwarded = forwardedOf(metadata);
      this.#guard = new Guard(this.#init.security, { method, requirement, peer, certificate, forwarded });
      this.#guard.admitCall();
      const principal = this.#guard.principal!;
      this.#observation.principal = principal;
      const deadlineMs = this.#bound();
      this.#awaitMessage(requirement);
      const guard = this.#guard;
      const mayUse: CallContext['mayUse'] = (...asked) => guard.mayUse(...asked);
      const timesForwarded = forwarded?.times ?? 0;
      const onPolicyChange = (check: () => void) => guard.addCheck(check);
      const { signal } = this.#abort;
      this.#context = { method, principal, peer, deadlineMs, signal, mayUse, onPolicyChange, timesForwarded };
      // The first node has counted the calls that it passes on.
      const caller = forwarded === undefined ? principal.kind : 'node';
      this.#leaveWork = this.#init.workload.enter(this.#base.connection, caller);
      this.#unlist = this.#admit(metadata, this);
      this.#run(forward);
    });
  }

  #receive(message: object, forward: () => void): void {
    this.#ifOpen(() => {
      clearTimeout(this.#firstMessage);
      this.#observation!.messagesReceived += 1;
      this.#guard!.admitMessage(message);
      this.#run(forward);
    });
  }

  /** Sets a deadline for a unary call without one. */
  #bound(): number {
    const own = Number(this.getDeadline());
    if (this.isStream || own !== Number.POSITIVE_INFINITY) return own;
    const { deadlineMs } = this.#init;
    const text = `the call had no deadline of its own, and took longer than ${deadlineMs} ms`;
    this.#deadline = setTimeout(() => this.end(new ApiError('DEADLINE_EXCEEDED', text)), deadlineMs).unref();
    return Date.now() + deadlineMs;
  }

  /**
   * Limits the time until the first message. Before it, a call to a log has not been authorized,
   * and any call takes the place of one that has work to do. A message may wait behind those of
   * other calls, so the time starts again while its connection is busy. Streams of nodes may stay
   * silent.
   */
  #awaitMessage(requirement: Requirement): void {
    if (requirement.kind === 'node') return;
    const { firstMessageMs } = this.#init;
    const what = requirement.kind === 'granted' && requirement.namesLog ? 'message that names a log' : 'message';
    const text = `no ${what} within ${firstMessageMs} ms`;
    let received = this.#base.bytesReceived();
    this.#firstMessage = setInterval(() => {
      const before = received;
      received = this.#base.bytesReceived();
      if (received - before < busyConnectionBytes) this.end(new ApiError('DEADLINE_EXCEEDED', text));
    }, firstMessageMs).unref();
  }

  #endOfMessages(forward: () => void): void {
    this.#ifOpen(() => {
      clearTimeout(this.#firstMessage);
      this.#run(forward);
    });
  }

  #leave(): void {
    this.#releaseMessage(true);
    this.#leaveWork();
  }

  #run(work: () => void): void {
    if (this.#observation === undefined) work();
    else this.#observation.run(work);
  }

  /** An exception ends only the call in which it was thrown. */
  #ifOpen(work: () => void): void {
    if (this.#isOver) return;
    try {
      work();
    } catch (thrown) {
      this.end(this.#init.failures.errorOf(this.#method, thrown));
    }
  }

  #finish(code: GrpcCodeName, error: ApiError | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#deadline);
    clearTimeout(this.#firstMessage);
    this.#unlist();
    if (!this.#isHandled) this.#leave();
    this.#abort.abort(error ?? new ApiError('CANCELLED', 'the call is over'));
    this.#observation?.end(code, error);
  }
}
