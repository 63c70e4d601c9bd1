import type { LogHandle } from '@commitlog/client';
import { baseOffsetOf, type CompactionView, encodeBatch } from '@commitlog/record';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import type { CopySummary } from '../src/compacted-copy.js';
import { DirectoryChange } from '../src/directory/directory-change.js';
import { DirectoryPlace } from '../src/directory/directory-place.js';
import { copyInBackup } from '../src/log-copy.js';
import { CompactedBackup, Superseded } from '../src/run/compacted-backup.js';
import { scratch } from './scratch.js';

/** What a read returns: offsets of records, and what changes before the next ones. */
type Script = readonly (number | (Partial<CompactionView> & { term?: number }))[];

/** Answers each read with the next script. */
function logWith(scripts: Script[]): LogHandle {
  const read = () => {
    const reading = {
      compaction: { generation: 1, firstOffset: 0, historyEnd: 0, purgedOffset: 0, term: 1 },
      async *batches() {
        for (const step of scripts.shift()!) {
          if (typeof step !== 'number') reading.compaction = { ...reading.compaction, ...step };
          else {
            const bytes = encodeBatch([{ key: Buffer.from('k'), value: Buffer.from('v') }]);
            yield { bytes, firstOffset: step, nextOffset: step + 1, term: reading.compaction.term, timeMs: 5 };
          }
        }
      },
    };
    return reading;
  };
  return { read } as unknown as LogHandle;
}

async function newBackup() {
  const { dir } = await scratch();
  const world = { files: nodeFiles, clock: nodeClock };
  const [place, change] = [new DirectoryPlace(dir, world), new DirectoryChange(dir, world)];
  const update = async (scripts: Script[], others: { untilOffset?: number; logId?: string } = {}): Promise<void> => {
    const { signal } = new AbortController();
    const options = { logId: 'a', repairs: false, endsAtStableEnd: true, signal, onBatch() {}, ...others };
    const updateIn = async (copy: string, former?: CopySummary): Promise<void> => {
      const backup = await CompactedBackup.open(copy, { place, change });
      await backup.update(logWith(scripts), { ...options, former }).finally(() => backup.close());
    };
    await updateIn('logs/a').catch((error: unknown) => {
      if (!(error instanceof Superseded)) throw error;
      return updateIn('logs/a.2', error.summary);
    });
    expect(scripts).toEqual([]);
  };
  const offsets = async (): Promise<number[]> => {
    const found: number[] = [];
    for await (const { batches } of (await copyInBackup((await place.read('logs/a'))!, dir)).history!.parts) {
      found.push(...batches.map((batch) => baseOffsetOf(batch)));
    }
    return found;
  };
  return { update, offsets };
}

const overtaken: Script = [0, { generation: 2, purgedOffset: 3 }, 4];

it('begins again if a tombstone expires before it is read, and gives up at the third time', async () => {
  const { update, offsets } = await newBackup();
  await expect(update([overtaken, overtaken, overtaken])).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  await update([overtaken, [{ generation: 2, purgedOffset: 3 }, 4]]);
  expect(await offsets()).toEqual([4]);
});

it('reads to the end of each compaction that it meets', async () => {
  const { update, offsets } = await newBackup();
  const script: Script = [0, { generation: 2, historyEnd: 6 }, 2];
  await update([script, [...script, 5, 6]], { untilOffset: 2 });
  expect(await offsets()).toEqual([0, 2, 5]);
});

it('adds no record after a gap that a later compaction has left', async () => {
  const { update, offsets } = await newBackup();
  await update([[0, 1]]);
  await expect(update([[1, 2, { generation: 2 }, 5], overtaken, overtaken, overtaken])).rejects.toThrow(
    'during 3 attempts',
  );
  expect(await offsets()).toEqual([0, 1, 2]);
});

it.each<[string, Script[], string, string]>([
  ['is shorter', [[]], 'a', 'other-records'],
  ['has another last record', [[{ term: 1001 }, 1]], 'a', 'other-records'],
  ['has replaced a record at an earlier offset', [[3], [{ term: 1001 }, 0, 3]], 'a', 'other-records'],
  ['has another id, and no record to compare', [[3]], 'b', 'gap'],
])('keeps its copy if the log %s', async (_, scripts, logId, reason) => {
  const { update, offsets } = await newBackup();
  await update([[0, 1]]);
  await expect(update(scripts, { logId })).rejects.toMatchObject({ reason });
  expect(await offsets()).toEqual([0, 1]);
});
