import { type Clock, sleep } from './clock.js';

const itemsPerTurn = 1000;

/** Visits many items with pauses, so that timers and sockets are served meanwhile. */
export async function visitInTurns<T>(items: Iterable<T>, clock: Clock, visit: (item: T) => void): Promise<void> {
  let visited = 0;
  for (const item of items) {
    visit(item);
    visited += 1;
    if (visited % itemsPerTurn === 0) await sleep(0, clock);
  }
}

/** Like `Array.from`, with the pauses of {@link visitInTurns}. */
export async function collectInTurns<T>(items: Iterable<T>, clock: Clock): Promise<T[]> {
  const collected: T[] = [];
  await visitInTurns(items, clock, (item) => collected.push(item));
  return collected;
}
