import type { LaneKind } from '@commitlog/api/client';
import type { Plan } from '../plan.js';

/* The order that the manual promises. It is not taken from the SDK, whose bugs it must find. */

export function promisedOrderOf(concurrency: Plan['concurrency']): LaneKind {
  if (concurrency === 1) return 'log';
  if (concurrency === 'key') return 'key';
  return (typeof concurrency === 'object' ? concurrency.by : undefined) ?? 'key-or-record';
}

/** Whether a record waits for the earlier ones that have the same key, or that also have none. */
export function isOrdered(by: LaneKind, key: string | undefined): boolean {
  return by === 'key-or-record' ? key !== undefined : by !== 'record';
}
