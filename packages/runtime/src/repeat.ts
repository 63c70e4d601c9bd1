import type { Clock, Timer } from './clock.js';

export interface RepeatSettings {
  /** The pause between the end of one run and the start of the next. */
  readonly everyMs: number;
  /** Whether the first run begins before `repeat` returns, instead of after a pause. */
  readonly runsAtOnce?: boolean;
  /** Whether the pause begins with the start of a run, so that a slow run delays no other. */
  readonly mayOverlap?: boolean;
  /** Gets the error of each run that rejects. Without it, the rejection is unhandled. */
  readonly onError?: (error: unknown) => void;
}

export interface Repetition extends Timer {
  /** Resolves when the run in progress has ended. It does not wait for runs that may overlap. */
  untilIdle(): Promise<void>;
}

/** Runs work at intervals until cancelled. The clock decides if this keeps the process alive. */
export function repeat(
  { everyMs, runsAtOnce, mayOverlap, onError }: RepeatSettings,
  clock: Pick<Clock, 'after'>,
  work: () => Promise<void> | void,
): Repetition {
  let isCancelled = false;
  let timer: Timer | undefined;
  let running: Promise<void> | undefined;
  const pause = (): void => {
    if (!isCancelled) timer = clock.after(everyMs, run);
  };
  const run = (): void => {
    const result = work();
    const ended = result instanceof Promise ? result.catch(onError) : undefined;
    if (ended === undefined || mayOverlap) pause();
    else running = ended.finally(pause);
  };
  const cancel = (): void => {
    isCancelled = true;
    timer?.cancel();
  };
  if (runsAtOnce) run();
  else pause();
  return { cancel, untilIdle: async () => await running };
}
