import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeFiles } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, onTestFinished, test, vi } from 'vitest';
import { WatchedFiles } from '../src/watched-files.js';

test('an unchanged file is not read again, and a change of the same size is noticed', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-versions-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const path = join(dir, 'policy');
  await writeFile(path, 'one');
  // The file was written long ago.
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 60_000);
  onTestFinished(() => now.mockRestore());
  const clock = new SimulatedClock();
  const applied: string[] = [];
  const files = { ...nodeFiles };
  const [open, versionOf] = [vi.spyOn(files, 'open'), vi.spyOn(files, 'versionOf')];
  const watched = new WatchedFiles(
    { watched: [{ path, bytesMax: 100 }], pollMs: 1000 },
    {
      files,
      clock,
      apply: async ([content]) => void applied.push(`${content}`),
      onRefused: () => {},
    },
  );
  await watched.load();
  watched.start();
  const until = (isDone: () => boolean): Promise<boolean> =>
    vi.waitUntil(
      () => {
        clock.advance(1000);
        return isDone();
      },
      { timeout: 30_000, interval: 5 },
    );
  await until(() => versionOf.mock.calls.length > 5);
  expect(open).toHaveBeenCalledTimes(1);
  now.mockRestore();
  await writeFile(path, 'two');
  await until(() => applied.length === 2);
  expect(applied).toEqual(['one', 'two']);
  await watched.stop();
});
