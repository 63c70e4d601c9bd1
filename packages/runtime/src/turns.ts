import type { Clock } from './clock.js';
import { Pace } from './pace.js';

/**
 * Visits many items with pauses, so that timers and sockets are served meanwhile.
 *
 * @param itemsPerTurn the default suits items that take a few microseconds each
 */
export async function visitInTurns<T>(
  items: Iterable<T>,
  clock: Clock,
  visit: (item: T) => void,
  itemsPerTurn = 1000,
): Promise<void> {
  const pace = new Pace({ clock }, itemsPerTurn);
  for (const item of items) {
    visit(item);
    if (!pace.tryNext()) await pace.next();
  }
}

/** Like `Array.from`, with the pauses of {@link visitInTurns}. */
export async function collectInTurns<T>(items: Iterable<T>, clock: Clock): Promise<T[]> {
  const collected: T[] = [];
  await visitInTurns(items, clock, (item) => collected.push(item));
  return collected;
}
