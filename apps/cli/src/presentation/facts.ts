import { visible } from './invisible.js';

/** A list of names and descriptions, one per line. */
export function facts(pairs: readonly (readonly [name: string, value: string])[]): string {
  const width = Math.max(...pairs.map(([name]) => name.length));
  return pairs.map(([name, value]) => `  ${name.padEnd(width)}  ${visible(value)}\n`).join('');
}
