import { expect, test } from 'vitest';
import { Sweeper, type SweeperComponents } from '../../src/archiving/sweeper.js';
import type { GarbageNote } from '../../src/index.js';

/** Each round has a new leader with this first offset. Garbage must wait for two rounds. */
async function deletionsWith(firstOffsets: readonly number[]): Promise<readonly string[]> {
  const deletions: string[] = [];
  const notes: GarbageNote[] = [];
  for (const [round, firstOffset] of firstOffsets.entries()) {
    const node = {
      objects: { deleteThrough: async (offset: number) => deletions.push(`${offset} in round ${round}`) > 0 },
      readNote: async () => notes.at(-1),
      async writeNote(offset: number) {
        notes.push({ offset, round });
        return notes.at(-1);
      },
      mayDelete: async (noted: number) => round - noted >= 2,
    };
    const sweeper = new Sweeper({ state: { firstOffset }, node } as unknown as SweeperComponents);
    for (let check = 0; check < 3; check += 1) await sweeper.run(new AbortController().signal);
  }
  return deletions;
}

test('a new leader continues the wait before a deletion', async () => {
  expect(await deletionsWith([10, 20, 30, 40, 50])).toEqual(['10 in round 2', '30 in round 4']);
});

test('ignores the note of a trim that the log has forgotten', async () => {
  expect(await deletionsWith([10, 10, 4, 4, 4])).toEqual(['4 in round 4']);
});
