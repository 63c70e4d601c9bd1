import { PowerCutError } from '@commitlog/simulation';
import type { RunComponents } from '@commitlog/simulation/cluster';
import { type SeedResult, serveSeeds } from '@commitlog/simulation/swarm';

export interface WorkerComponents {
  readonly port: Parameters<typeof serveSeeds>[0];
  readonly thread: Pick<NodeJS.Process, 'on' | 'nextTick'>;
  readonly nextTurn: () => Promise<void>;
}

/** Only a turn of the event loop reports unhandled rejections, but it costs system calls. */
const drainsPerTurn = 64;

/** Runs a simulated cluster for each seed that a worker gets. */
export function serveClusters(
  runSeed: (seed: string, components: RunComponents) => Promise<SeedResult>,
  components: WorkerComponents,
): void {
  let unhandled = (error: unknown): void => {
    throw error;
  };
  components.thread.on('unhandledRejection', (error) => {
    if (!isOfEndedProcess(error)) unhandled(error);
  });
  const onUnhandled = (tell: (error: unknown) => void): void => {
    unhandled = tell;
  };
  serveSeeds(components.port, (seed, traced) => {
    // Faults cause many errors, whose stacks are expensive. A run with `--seed` has them.
    Error.stackTraceLimit = traced.onTrace === undefined ? 0 : 10;
    return runSeed(seed, { drain: newDrain(components), onUnhandled, ...traced });
  });
}

/** A tick that a promise callback asks for runs only when no other promise callback is pending. */
function newDrain({ thread, nextTurn }: WorkerComponents): () => Promise<void> {
  let count = 0;
  return () => (count++ % drainsPerTurn === 0 ? nextTurn() : new Promise((resolve) => thread.nextTick(resolve)));
}

/** A node that was killed has no disk any more. What it still does has no effect. */
function isOfEndedProcess(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) if (cause instanceof PowerCutError) return true;
  return false;
}
