import type { PeerCertificate } from 'node:tls';
import type { Metadata } from '@grpc/grpc-js';
import { ApiError } from '../errors.js';
import type { GrpcCodeName } from '../grpc-code.js';
import type { Requirement } from '../service.js';
import type { CallContext } from './call-context.js';
import type { Failures } from './failures.js';
import { forwardedOf } from './forwarded.js';
import { Guard } from './guard.js';
import { type CallObserver, Observation } from './observer.js';
import { callIsOver } from './outgoing.js';
import { type Recheckable, Rechecks } from './rechecks.js';
import type { Security } from './security.js';
import type { ErrorTrailer } from './trailer.js';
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
}

/** The way on which a call has arrived: gRPC, or a framed connection. */
export interface CallTransport {
  readonly isFramed: boolean;
  /** The same object for all calls of a connection. */
  connection(): object;
  /** Bytes that the connection has received, for all of its calls. */
  bytesReceived(): number;
  peer(): string;
  certificate(): PeerCertificate | undefined;
  /** In milliseconds since 1970; `Infinity` without a deadline. */
  deadlineMs(): number;
  /** Sends the error, and calls {@link OpenCall.finish}. */
  fail(trailer: ErrorTrailer): void;
  /** Called when the call has ended, and its handler has settled. */
  release(): void;
}

/** A connection is busy if it receives this much while a call waits for its first message. */
const busyConnectionBytes = 65_536;

/** All open calls of a server. Admits, observes and limits them, and can end them. */
export class Calls {
  readonly #init: CallsInit;
  readonly #open = new Set<OpenCall>();
  readonly #rechecks = new Rechecks(this.#open);
  #isStopping = false;

  constructor(init: CallsInit) {
    this.#init = init;
  }

  /** @param method its path, such as `/log.v1.Log/Produce` */
  open(method: string, isStream: boolean, transport: CallTransport): OpenCall {
    const kind = { method, isStream, requirement: this.#init.requirements.get(method) };
    return new OpenCall(this.#init, kind, transport, (call) => this.#admit(call));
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

  #admit(call: OpenCall): () => void {
    if (this.#isStopping) throw stopping();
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

/** Registers a call. Returns a function that removes it. */
type Admit = (call: OpenCall) => () => void;

/** One call. Its transport reports each event, and continues only in the callback `forward`. */
export class OpenCall implements Recheckable {
  readonly isStream: boolean;
  /** Whether only nodes may call its method. */
  readonly isOfNodes: boolean;
  readonly #init: CallsInit;
  readonly #method: string;
  readonly #admit: Admit;
  readonly #requirement: Requirement | undefined;
  readonly #transport: CallTransport;
  readonly #abort = new AbortController();
  #guard: Guard | undefined;
  #observation: Observation | undefined;
  #context: CallContext | undefined;
  #deadline: NodeJS.Timeout | undefined;
  #firstMessage: NodeJS.Timeout | undefined;
  #unlist = (): void => {};
  #leaveWork = (): void => {};
  #isStale = false;
  #isHandled = false;
  #isOver = false;

  constructor(init: CallsInit, kind: CallKind, transport: CallTransport, admit: Admit) {
    this.#init = init;
    this.#method = kind.method;
    this.isStream = kind.isStream;
    this.isOfNodes = kind.requirement?.kind === 'node';
    this.#requirement = kind.requirement;
    this.#transport = transport;
    this.#admit = admit;
  }

  end(error: ApiError): void {
    if (!this.#isOver) this.#transport.fail(this.#init.failures.trailerOf(this.#method, error));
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

  send(forward: () => void): void {
    this.#checkBeforeSending();
    if (this.#isOver) return;
    if (this.#observation !== undefined) this.#observation.messagesSent += 1;
    forward();
  }

  /** A large message has a time limit of its own. */
  beginLargeMessage(): void {
    clearTimeout(this.#firstMessage);
  }

  /** Runs the handler with its context. The call counts as open until the handler has settled. */
  async handle(handler: (context: CallContext) => Promise<void>): Promise<void> {
    this.#isHandled = true;
    try {
      await handler(this.#context!);
    } finally {
      this.#isHandled = false;
      if (this.#isOver) this.#leave();
    }
  }

  begin(metadata: Metadata, forward: () => void): void {
    const method = this.#method;
    const { isStream } = this;
    const transport = this.#transport;
    const onDefect = (error: unknown): void => this.#init.failures.report({ method, error });
    this.#ifOpen(() => {
      const peer = transport.peer();
      const start = { side: 'server', method, isStream, isFramed: transport.isFramed, peer, metadata } as const;
      this.#observation = new Observation(this.#init.observers, start, onDefect);
      const requirement = this.#requirement;
      if (requirement === undefined) throw new ApiError('UNIMPLEMENTED', `${method} is not served here`);
      const certificate = transport.certificate();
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
      this.#leaveWork = this.#init.workload.enter(transport.connection(), caller);
      this.#unlist = this.#admit(this);
      this.#run(forward);
    });
  }

  receive(message: object, forward: () => void): void {
    this.#ifOpen(() => {
      clearTimeout(this.#firstMessage);
      this.#observation!.messagesReceived += 1;
      this.#guard!.admitMessage(message);
      this.#run(forward);
    });
  }

  /** Sets a deadline for a unary call without one. */
  #bound(): number {
    const own = this.#transport.deadlineMs();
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
    let received = this.#transport.bytesReceived();
    this.#firstMessage = setInterval(() => {
      const before = received;
      received = this.#transport.bytesReceived();
      if (received - before < busyConnectionBytes) this.end(new ApiError('DEADLINE_EXCEEDED', text));
    }, firstMessageMs).unref();
  }

  endOfMessages(forward: () => void): void {
    this.#ifOpen(() => {
      clearTimeout(this.#firstMessage);
      this.#run(forward);
    });
  }

  #leave(): void {
    this.#transport.release();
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

  finish(code: GrpcCodeName, error: ApiError | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#deadline);
    clearTimeout(this.#firstMessage);
    this.#unlist();
    if (!this.#isHandled) this.#leave();
    this.#abort.abort(error ?? callIsOver);
    this.#observation?.end(code, error);
  }
}
