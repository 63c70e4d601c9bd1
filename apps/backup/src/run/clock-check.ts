import type { Commitlog } from '@commitlog/client';
import { type Clock, quantityText, timeUnits } from '@commitlog/runtime';

/* A clock that is ahead makes every restore point look old, so a run first compares it. */

/** The same as among the nodes. */
const toleranceMs = 60_000;

/**
 * How far this machine's clock is ahead of the cluster's.
 *
 * @returns 0 if they agree
 */
export async function clockErrorOf(client: Commitlog, clock: Clock): Promise<number> {
  const askedMs = clock.wallMs();
  const clusterMs = await client.clusterTimeMs();
  const answeredMs = clock.wallMs();
  const agrees = clusterMs >= askedMs - toleranceMs && clusterMs <= answeredMs + toleranceMs;
  return agrees ? 0 : answeredMs - clusterMs;
}

export function clockWarning(errorMs: number): string {
  const difference = `${quantityText(Math.abs(errorMs), timeUnits)} ${errorMs > 0 ? 'ahead of' : 'behind'}`;
  return `this run removes no restore points and no old records, because this machine's clock is ${difference} the cluster's: correct the one that is wrong`;
}
