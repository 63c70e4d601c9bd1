import { type Clock, sleep } from '@commitlog/runtime';

const itemsPerTurn = 1000;

/** Like `Array.from`, with pauses. A visit of all logs at once would delay Raft's heartbeats. */
export async function collectInTurns<T>(items: Iterable<T>, clock: Clock): Promise<T[]> {
  const collected: T[] = [];
  for (const item of items) if (collected.push(item) % itemsPerTurn === 0) await sleep(0, clock);
  return collected;
}
