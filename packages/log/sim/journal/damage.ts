import type { SeededRandom, SimulatedDisk } from '@commitlog/simulation';
import { blockBytes, emptiedBytes, markBlocks } from '../../src/journal/format.js';
import { journalPath } from './plan.js';

const kinds = ['missing', 'empty', 'cut', 'zeros at the end', 'zeros at the start', 'blank block', 'bad bit'] as const;

/** Damages the journal on a disk, as a copy, a repair of the file system or decay can. */
export async function damageJournal(disk: SimulatedDisk, random: SeededRandom): Promise<string> {
  const bytes = Buffer.from(disk.bytesOf(journalPath));
  const kind = random.pick(kinds);
  // The marks and the two halves take the first part of the file. The rest is never used.
  const anywhere = random.below(1 + Math.floor(bytes.length / 2));
  const block = anywhere - (anywhere % blockBytes);
  const secondHalf = Math.min(bytes.length, (bytes.length + 3 * markBlocks * blockBytes) >> 2);
  const at = anywhere === emptiedBytes ? block : random.pick([anywhere, block, secondHalf]);
  switch (kind) {
    case 'missing':
      await disk.files.remove(journalPath);
      break;
    case 'empty':
    case 'cut':
      disk.place(journalPath, bytes.subarray(0, kind === 'cut' ? at : 0));
      break;
    case 'zeros at the end':
      disk.place(journalPath, bytes.fill(0, at));
      break;
    case 'zeros at the start':
      disk.place(journalPath, bytes.fill(0, 0, at));
      break;
    case 'blank block':
      disk.place(journalPath, bytes.fill(0, block, Math.min(bytes.length, block + blockBytes)));
      break;
    case 'bad bit':
      if (bytes.length > 0) disk.flipBit(journalPath, 8 * anywhere + random.below(8));
  }
  return `${kind} (byte ${at})`;
}
