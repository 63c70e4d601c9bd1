import { abandonMs } from './member.js';

/** The worker of a log, or of its replay. */
interface Worker {
  /** When the oldest running handler has started; `undefined` if none runs. */
  readonly busySinceMs: number | undefined;
  readonly isReady: boolean;
  readonly isEnding: boolean;
  /** Whether it has records, and waits for no retry. */
  readonly hasDueRecords: boolean;
  touch(): void;
}

/** The handlers of a log and of its replay never run at the same time. The replay goes first. */
export class ReplayTurns {
  readonly #worker: Worker;
  readonly #isReplay: boolean;
  readonly #createdMs: number;
  readonly #partners = new Set<ReplayTurns>();
  #wasRefused = false;

  constructor({ isReplay, createdMs }: { readonly isReplay: boolean; readonly createdMs: number }, worker: Worker) {
    this.#isReplay = isReplay;
    this.#createdMs = createdMs;
    this.#worker = worker;
  }

  /** A log moves after its replay, so that the next owner does not overlap with that handler. */
  get awaitsReplayEnd(): boolean {
    return !this.#isReplay && [...this.#partners].some((other) => other.#worker.isEnding);
  }

  join(other: ReplayTurns): void {
    this.#partners.add(other);
    other.#partners.add(this);
  }

  leave(): void {
    for (const other of this.#partners) other.#partners.delete(this);
    this.touchPartners();
  }

  /** Whether the worker may start a handler now. */
  admits(nowMs: number): boolean {
    this.#wasRefused = this.#partners.size > 0 && [...this.#partners].some((other) => this.#waitsFor(other, nowMs));
    return !this.#wasRefused;
  }

  touchPartners(): void {
    if (this.#partners.size > 0) for (const other of this.#partners) other.#worker.touch();
  }

  #waitsFor(other: ReplayTurns, nowMs: number): boolean {
    const worker = other.#worker;
    const { busySinceMs } = worker;
    if (this.#isReplay) return busySinceMs !== undefined;
    if (busySinceMs === undefined) return (worker.hasDueRecords || other.#wasRefused) && worker.isReady;
    // A reset starts a new worker, and also leaves a hanging handler of the replay behind.
    return busySinceMs >= this.#createdMs || nowMs < this.#createdMs + abandonMs;
  }
}
