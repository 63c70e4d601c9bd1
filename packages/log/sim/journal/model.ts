import { batches, encodeBatch, recordsFrom } from '@commitlog/record';
import { dir } from './plan.js';

/** What the user of one log knows of it. */
export interface KnownLog {
  readonly path: string;
  readonly storageId: string;
  /**
   * The lists of values that the log may have, one for each batch: the acknowledged ones, and those
   * with a change whose outcome is unknown. Empty while the log is created or deleted.
   */
  readonly allowed: readonly (readonly string[])[];
  /** Number of its first values that are known to be synced in their segments. */
  readonly syncedCount: number;
  /** Number of its first values that are synced, or were acknowledged over a second ago. */
  readonly oldCount: number;
}

export function unknownLog(number: number, storage: number): KnownLog {
  return {
    path: `${dir}/logs/${number}`,
    storageId: String(storage).padStart(32, '0'),
    allowed: [],
    syncedCount: 0,
    oldCount: 0,
  };
}

/** The log may also have lost its end, except for this many values. */
export function withEarlierEnds(known: KnownLog, keptCount: number): KnownLog {
  const prefixesOf = (values: readonly string[]) => values.map((_, end) => values.slice(0, end)).slice(keptCount);
  return { ...known, allowed: [...known.allowed, ...known.allowed.flatMap(prefixesOf)] };
}

/** A value is a unique word. Its record repeats it, so that any part can be searched for. */
export function batchOf(value: string, bytes: number): Buffer {
  return encodeBatch([{ value: Buffer.alloc(Math.max(bytes, value.length), value) }]);
}

export function wordOf(number: number): string {
  return `<value ${number}>`;
}

/** @param slices whole batches from the first one on */
export async function valuesIn(slices: AsyncIterable<Buffer>): Promise<string[]> {
  const values: string[] = [];
  for await (const bytes of slices) {
    for (const batch of batches(bytes)) {
      for (const { value } of recordsFrom(batch, 0)) values.push(value.toString('latin1', 0, value.indexOf('>') + 1));
    }
  }
  return values;
}

/** @returns how the values of a log differ from all that it may have; `undefined` if they do not */
export function differenceOf({ path, allowed }: KnownLog, values: readonly string[]): string | undefined {
  const found = values.join('');
  if (allowed.some((each) => each.join('') === found)) return undefined;
  const [expected = []] = allowed;
  const at = [...expected, ''].findIndex((value, index) => values[index] !== value);
  const what = `expected ${expected[at] ?? 'the end'} at index ${at + 1}, found ${values[at] ?? 'the end'}`;
  return `${path}: ${what}`;
}
