import { childController } from '@commitlog/runtime';

/** Starts to watch a read, which it may end. Returns a function that stops watching. */
export type ReadWatch = (abort: (reason: unknown) => void) => () => void;

/** Shared, because a new error for each read would capture a stack. */
const closed = new Error('the read has ended');

/** The signal of a read that its caller or a watch can end. Do not use it after `close`. */
export class ReadScope {
  readonly signal: AbortSignal;
  readonly #stops: (() => void)[] = [];
  #interruption: unknown;

  /** Without a watch, it uses the caller's signal: a new one takes long to create. */
  constructor(ofCaller: AbortSignal, ...watches: readonly (ReadWatch | undefined)[]) {
    ofCaller.throwIfAborted();
    this.signal = ofCaller;
    if (watches.every((watch) => watch === undefined)) return;
    const ended = childController(ofCaller);
    this.signal = ended.signal;
    this.#stops.push(() => ended.abort(closed));
    const interrupt = (reason: unknown): void => {
      if (!ended.signal.aborted) this.#interruption = reason;
      ended.abort(reason);
    };
    for (const watch of watches) if (watch !== undefined) this.#stops.push(watch(interrupt));
  }

  /** Why a watch has ended the read. A call to another node only reports that it was cancelled. */
  get interruption(): unknown {
    return this.#interruption;
  }

  close(): void {
    for (const stop of this.#stops) stop();
  }
}
