import type { Damage } from './damage.js';
import { LogError } from './errors.js';
import type { Log } from './log.js';

/**
 * Reads a range of indexes, both included, and continues after damage.
 *
 * @returns slices of whole batches, and the damage in between. Damage may extend beyond the range
 */
export async function* slicesAndDamage(
  log: Pick<Log, 'slices'>,
  { first, last }: { readonly first: number; readonly last: number },
): AsyncGenerator<Buffer | Damage, void, undefined> {
  for (let index = first; index <= last;) {
    try {
      for await (const { bytes } of log.slices({ from: { index }, throughIndex: last })) yield bytes;
      return;
    } catch (error) {
      const damage = damageFrom(index, error);
      yield damage;
      index = damage.lastIndex + 1;
    }
  }
}

/** The damage that has ended a read from an index. Throws other errors again. */
export function damageFrom(index: number, error: unknown): Damage {
  if (error instanceof LogError && error.damage !== undefined && error.damage.lastIndex >= index) return error.damage;
  throw error;
}
