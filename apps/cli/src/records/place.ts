import type { ReadFrom } from '@commitlog/client';
import { InvalidArgumentError } from 'commander';
import { duration } from '../kinds.js';
import { timeOf } from '../time.js';

/** Where to begin: a place that the SDK knows, or a number of ms ago. */
export type Place = Exclude<ReadFrom, { readonly last: number }> | { readonly agoMs: number };

/** Names that other programs use for the two ends. */
const ends: ReadonlyMap<string, 'start' | 'end'> = new Map([
  ...(['start', 'beginning', 'earliest', 'first'] as const).map((name) => [name, 'start'] as const),
  ...(['end', 'latest', 'now'] as const).map((name) => [name, 'end'] as const),
]);

/** `start`, `end`, an offset, a time (ISO 8601), or a duration before now: `15min`. */
export function place(text: string): Place {
  const trimmed = text.trim();
  const end = ends.get(trimmed);
  if (end !== undefined) return end;
  if (/^\d+$/.test(trimmed) && Number.isSafeInteger(Number(trimmed))) return { offset: Number(trimmed) };
  const time = timeOf(trimmed);
  if (time !== undefined) return { time };
  try {
    // Also `-15min` and `15min ago`.
    const [, ago] = /^-?(\d.*?[a-z])( ago)?$/i.exec(trimmed) ?? [];
    if (ago !== undefined) return { agoMs: duration(ago) };
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
  }
  throw new InvalidArgumentError(
    'Expected start, end, an offset, a time such as "2026-01-31 12:00" or 2026-01-31T12:00:00Z, or a duration before now such as 15min.',
  );
}

export function readFrom(where: Place, wallMs: number): Exclude<ReadFrom, { readonly last: number }> {
  return typeof where === 'object' && 'agoMs' in where ? { time: wallMs - where.agoMs } : where;
}
