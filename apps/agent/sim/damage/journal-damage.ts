import type { SeededRandom, SimulatedDisk } from '@commitlog/simulation';
import { dataPath } from '../node-service.js';

export const damageKinds = ['missing', 'empty', 'cut', 'zeros', 'bit'] as const;
export type DamageKind = (typeof damageKinds)[number];

const journalPath = `${dataPath}/JOURNAL`;

/** The content of a node's journal; `undefined` if it has none. */
export function journalOn(disk: SimulatedDisk): Buffer | undefined {
  return disk.paths().includes(journalPath) ? Buffer.from(disk.bytesOf(journalPath)) : undefined;
}

/** Damages the journal of a node that is down. @returns false if it has no journal */
export async function damageJournal(disk: SimulatedDisk, kind: DamageKind, random: SeededRandom): Promise<boolean> {
  const bytes = journalOn(disk);
  if (bytes === undefined) return false;
  // Most of the file is unused.
  const position = random.below(Math.max(1, bytes.findLastIndex(Boolean)));
  if (kind === 'missing') {
    await disk.files.remove(journalPath);
    await disk.files.syncDirectory(dataPath);
  } else if (kind === 'bit') disk.flipBit(journalPath, 8 * position + random.below(8));
  else if (kind === 'zeros') disk.place(journalPath, bytes.fill(0, position));
  else disk.place(journalPath, bytes.subarray(0, kind === 'cut' ? position : 0));
  return true;
}

/** Whether `set-aside/` has a journal with this content. */
export function isSetAside(disk: SimulatedDisk, journal: Buffer): boolean {
  return disk.paths().some((path) => path.startsWith(`${dataPath}/set-aside/`) && journal.equals(disk.bytesOf(path)));
}
