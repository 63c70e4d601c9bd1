import type { Metadata } from '@grpc/grpc-js';
import type { ApiError } from '../errors.js';
import type { GrpcCodeName } from '../grpc-code.js';
import type { Principal } from './security.js';

/** The start of a call. */
export interface CallStart {
  readonly side: 'server' | 'client';
  /** For example `/log.v1.Log/Produce`. */
  readonly method: string;
  readonly isStream: boolean;
  /** Whether the call uses a framed connection instead of gRPC. */
  readonly isFramed?: boolean;
  /** At a server: the client's address and port. At a client: the target of the channel. */
  readonly peer: string;
  /** The client's metadata. At a client, observers may add to it. */
  readonly metadata: Metadata;
}

/** The result of a call. */
export interface CallOutcome {
  readonly code: GrpcCodeName;
  /** Absent on success. */
  readonly error?: ApiError | undefined;
  /** At a server: the caller. Absent if it was not authenticated. */
  readonly principal?: Principal | undefined;
  /** At a client: the address and port that the call went to. Absent if it had no connection. */
  readonly serverAddress?: string | undefined;
  readonly durationMs: number;
  readonly messagesSent: number;
  readonly messagesReceived: number;
}

/** Observes one call. */
export interface ObservedCall {
  /** Runs the call's work, for example within a tracing context. */
  run?<T>(work: () => T): T;
  /** Called once, at the end of the call. */
  ended(outcome: CallOutcome): void;
}

/**
 * Observes calls, for example for metrics, logs or traces. It is called once per call, not per
 * message. Calls of unknown methods are not observed. An exception ends the call, and is reported
 * as a defect.
 */
export type CallObserver = (call: CallStart) => ObservedCall;

/** Counts the messages of a call, and notifies its observers at the end. */
export class Observation {
  readonly #observed: readonly ObservedCall[];
  readonly #onDefect: (error: unknown) => void;
  readonly #startMs = performance.now();
  #isOver = false;
  messagesSent = 0;
  messagesReceived = 0;
  principal: Principal | undefined;
  serverAddress: string | undefined;

  /** @param onDefect receives exceptions of observers at the end of the call */
  constructor(observers: readonly CallObserver[], call: CallStart, onDefect: (error: unknown) => void) {
    this.#onDefect = onDefect;
    this.#observed = observers.map((observer) => observer(call));
  }

  run<T>(work: () => T): T {
    let wrapped = work;
    for (const observed of this.#observed) {
      const inner = wrapped;
      if (observed.run !== undefined) wrapped = () => observed.run!(inner);
    }
    return wrapped();
  }

  end(code: GrpcCodeName, error: ApiError | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const { principal, serverAddress, messagesSent, messagesReceived } = this;
    const durationMs = performance.now() - this.#startMs;
    for (const observed of this.#observed) {
      try {
        observed.ended({ code, error, principal, serverAddress, durationMs, messagesSent, messagesReceived });
      } catch (thrown) {
        this.#onDefect(thrown);
      }
    }
  }
}
