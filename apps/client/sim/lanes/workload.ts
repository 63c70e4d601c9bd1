import type { RecordInput } from '@commitlog/record';
import type { SeededRandom } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { LogRecord } from '../../src/public/record.js';
import type { Plan } from '../plan.js';

/** How an attempt ends. */
export type Outcome = 'handled' | 'failed' | 'given up' | 'crashed' | { readonly afterMs: number };

/** Their lanes have the same hash. */
export const collidingKeys: readonly string[] = ['gpjaafkbaajd', 'eocdbkmaimik'];

/** Just below the time limit of handlers. */
export const longJobMs = 7700;

const keylessPrefix = 'no key: ';

/** In place of a key: the record gets none, but its handler behaves as it does for this one. */
export function keyless(key: string): string {
  return `${keylessPrefix}${key}`;
}

export function fieldsOf(key: string): Pick<RecordInput, 'key' | 'headers'> {
  if (!key.startsWith(keylessPrefix)) return { key: Buffer.from(key) };
  return { headers: [{ key: 'behaviour', value: Buffer.from(key.slice(keylessPrefix.length)) }] };
}

/** The key that says how long a record's handler takes, and how it ends. */
export function behaviourOf({ key, headers }: LogRecord<string>): string {
  return `${key ?? headers.find((header) => header.key === 'behaviour')?.value}`;
}

/** The key of the next record while there are faults. */
export function drawKey(random: SeededRandom): string {
  if (random.chance(0.2)) return keyless(drawKey(random).replace(keylessPrefix, ''));
  if (random.chance(0.4)) return `key ${random.below(12)}`;
  return random.pick(['busy', 'busy', 'busy', 'failing', 'postponed', `slow ${random.below(6)}`, ...collidingKeys]);
}

/** The least time that a handler takes, in ms. */
export function leastMsOf(key: string): number {
  if (key === 'long') return longJobMs;
  if (key.startsWith('slow')) return 1500;
  return key.startsWith('restless') ? 200 : 0;
}

/** A key says how the handlers of its records end. */
export function outcomeOf(key: string, attempt: number, { random, plan, isHealed }: World<Plan>): Outcome {
  if (key === 'stuck') return { afterMs: 3_600_000 };
  if (key.startsWith('restless')) return { afterMs: 1 };
  if (key === 'flaky' && attempt === 1) return 'failed';
  if (key === 'refused') return 'given up';
  if (key === 'fatal') return 'crashed';
  if (key.startsWith('down')) return 'failed';
  if (isHealed) return 'handled';
  if (key === 'postponed' && random.chance(0.5)) return { afterMs: random.pick([1, 500, 5000, 20_000]) };
  if (key === 'failing' && !plan.hasSeeks && random.chance(0.1)) return 'given up';
  return (key === 'failing' || key === 'slow 0' || key === collidingKeys[0]) && random.chance(0.6)
    ? 'failed'
    : 'handled';
}
