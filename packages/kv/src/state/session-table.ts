import type { RequestId } from '../types.js';
import { refused, type TransactionAnswer, type TransactionOf } from './command.js';
import { sizeOf } from './entry.js';
import { newTree, type Tree } from './tree.js';

/** An answer that a retry of the same write gets again. */
export interface KeptAnswer {
  readonly sequence: number;
  readonly answer: TransactionAnswer;
  /** Estimated memory. */
  readonly bytes: number;
}

export function keptAnswer(sequence: number, answer: TransactionAnswer): KeptAnswer {
  return { sequence, answer, bytes: answerSize(answer) };
}

/** A client that numbers its writes. Never changed in place, because snapshots share it. */
export interface SessionState {
  readonly ttlMs: number;
  /** When it last wrote something, by the time of the log. */
  readonly usedMs: number;
  /** The client has the answers to all writes below this number. */
  readonly firstOpen: number;
  readonly answers: readonly KeptAnswer[];
}

/** Estimated memory for a session, and for an answer without the values that it contains. */
export const sessionBytes = 160;
const answerBytes = 128;
/** Estimated memory for the result of an operation without the value that it contains. */
const resultBytes = 48;

/** Maximum size of the answer to a transaction, without the values that it contains. */
export function answerBytesOf(transaction: TransactionOf<unknown>): number {
  return answerBytes + Math.max(transaction.do?.length ?? 0, transaction.else?.length ?? 0) * resultBytes;
}

/** Interval at which expired sessions are removed, by the time of the log. */
const sweepMs = 60_000;

/** The sessions, with the answers that their clients may ask for again. */
export class SessionTable {
  readonly #sessions: Tree<number, SessionState>;
  #bytes = 0;
  #sweepAtMs: number;

  constructor(sweepAtMs = 0, sessions: Tree<number, SessionState> = newTree()) {
    this.#sweepAtMs = sweepAtMs;
    this.#sessions = sessions;
  }

  get size(): number {
    return this.#sessions.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** When expired sessions are removed next. Part of the state, because it decides its size. */
  get sweepAtMs(): number {
    return this.#sweepAtMs;
  }

  add(id: number, session: SessionState): void {
    this.#sessions.set(id, session);
    this.#bytes += sessionSize(session);
  }

  /** Returns the answer if this write must not run: it ran before, or its session has ended. */
  answerOf({ session: id, sequence }: RequestId, nowMs: number): TransactionAnswer | undefined {
    const session = this.#sessions.get(id);
    if (session === undefined || isExpired(session, nowMs)) return refused('session-expired');
    if (sequence < session.firstOpen) return refused('already-answered');
    return session.answers.find((kept) => kept.sequence === sequence)?.answer;
  }

  /** Whether a write with an answer of `bytes` may leave its session larger than it is now. */
  mayGrow({ session: id, sequence, firstOpen }: Required<RequestId>, bytes: number): boolean {
    const session = this.#sessions.get(id);
    if (session === undefined || sequence < session.firstOpen) return false;
    if (session.answers.some((kept) => kept.sequence === sequence)) return false;
    // Several writes in flight may acknowledge the same answers, which are freed only once. That is
    // harmless if each write also discards the answers to all writes before it.
    if (firstOpen < sequence) return true;
    return bytes > session.answers.reduce((sum, kept) => sum + (kept.sequence < firstOpen ? kept.bytes : 0), 0);
  }

  /** Keeps the answer to a write, and forgets those that the client has. */
  answered(
    { session: id, sequence, firstOpen: given }: Required<RequestId>,
    answer: TransactionAnswer,
    nowMs: number,
  ): void {
    const before = this.#sessions.get(id)!;
    const firstOpen = Math.max(before.firstOpen, given);
    const answers = before.answers.filter((kept) => kept.sequence >= firstOpen);
    answers.push(keptAnswer(sequence, answer));
    this.#bytes -= sessionSize(before);
    this.add(id, { ttlMs: before.ttlMs, usedMs: nowMs, firstOpen, answers });
  }

  /** Removes expired sessions from time to time. */
  sweep(nowMs: number): void {
    if (nowMs < this.#sweepAtMs) return;
    this.#sweepAtMs = nowMs + sweepMs;
    const expired: number[] = [];
    this.#sessions.forEachPair((id, session) => {
      if (isExpired(session, nowMs)) expired.push(id);
    });
    for (const id of expired) {
      this.#bytes -= sessionSize(this.#sessions.get(id)!);
      this.#sessions.delete(id);
    }
  }

  /** A copy of the sessions at this moment, in constant time. */
  copy(): Tree<number, SessionState> {
    return this.#sessions.clone();
  }
}

function isExpired({ usedMs, ttlMs }: SessionState, nowMs: number): boolean {
  return usedMs + ttlMs < nowMs;
}

function sessionSize({ answers }: SessionState): number {
  return answers.reduce((sum, { bytes }) => sum + bytes, sessionBytes);
}

function answerSize(answer: TransactionAnswer): number {
  if (answer.kind !== 'done') return answerBytes;
  return answer.results.reduce(
    (bytes, result) => bytes + ('found' in result && result.found !== undefined ? sizeOf(result.found) : 0),
    answerBytes + answer.results.length * resultBytes,
  );
}
