import type { Index } from '../core/index.js';
import { RaftError } from './errors.js';

/** The caller of a linearizable read. */
export interface Reading {
  readonly resolve: (index: Index) => void;
  readonly reject: (error: RaftError) => void;
}

interface Timed extends Reading {
  readonly deadlineMs: number;
}

/**
 * Linearizable reads in progress: first a leader confirms the index, then the state machine must
 * reach it. Both share one deadline.
 */
export class Readings {
  #tokens = 0;
  readonly #asked: Map<number, Timed> = new Map();
  #confirmed: (Timed & { readonly index: Index })[] = [];
  readonly #countMax: number;
  readonly #timeoutMs: number;

  constructor({ readsMax, readTimeoutMs }: { readonly readsMax: number; readonly readTimeoutMs: number }) {
    this.#countMax = readsMax;
    this.#timeoutMs = readTimeoutMs;
  }

  /** Returns the core's token for this read, or null if it was refused because too many wait. */
  open(reading: Reading, nowMs: number): number | null {
    if (this.#asked.size + this.#confirmed.length >= this.#countMax) {
      reading.reject(refusal('overloaded'));
      return null;
    }
    this.#tokens += 1;
    this.#asked.set(this.#tokens, { deadlineMs: nowMs + this.#timeoutMs, ...reading });
    return this.#tokens;
  }

  confirmed(token: number, index: Index, applied: Index): void {
    const reading = this.#asked.get(token);
    this.#asked.delete(token);
    if (reading === undefined) return;
    if (applied >= index) reading.resolve(index);
    else this.#confirmed.push({ index, ...reading });
  }

  refused(token: number, reason: string): void {
    const reading = this.#asked.get(token);
    this.#asked.delete(token);
    reading?.reject(refusal(reason));
  }

  /** The state machine contains everything up to `index`. */
  applied(index: Index): void {
    if (this.#confirmed.length === 0) return;
    const ready = this.#confirmed.filter((each) => each.index <= index);
    this.#confirmed = this.#confirmed.filter((each) => each.index > index);
    for (const each of ready) each.resolve(each.index);
  }

  /**
   * Refuses reads for which the state machine is too slow. The core refuses those that wait for
   * confirmation.
   */
  tick(nowMs: number): void {
    if (this.#confirmed.length === 0) return;
    const late = this.#confirmed.filter((each) => each.deadlineMs <= nowMs);
    if (late.length === 0) return;
    this.#confirmed = this.#confirmed.filter((each) => each.deadlineMs > nowMs);
    for (const { reject } of late) reject(refusal('timeout: the state machine has not applied what was committed'));
  }

  /** Whether a confirmed read waits for the state machine. */
  get isApplyAwaited(): boolean {
    return this.#confirmed.length > 0;
  }

  /** No more results will arrive. */
  end(error: RaftError): void {
    const left = [...this.#asked.values(), ...this.#confirmed.splice(0)];
    this.#asked.clear();
    for (const { reject } of left) reject(error);
  }
}

function refusal(reason: string): RaftError {
  return new RaftError('ERR_RAFT_READ_REFUSED', `this read was refused: ${reason}`);
}
