import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { keepContents } from '../src/directory/list-files.js';
import { scratch } from './scratch.js';

it.each([
  ['past', 5],
  ['future', 1e14],
])('keeps the oldest list and the last nine, with earlier times in the %s', async (_, firstMs) => {
  const { dir } = await scratch();
  const earlier = Array.from({ length: 11 }, (_, at) => `BACKUP-${firstMs + at}.json`);
  const others = ['BACKUP.json', 'BACKUP-6.json.saved', 'BACKUP-mine.json'];
  for (const name of [...earlier, ...others]) await writeFile(join(dir, name), '');

  const kept = await keepContents(dir, { logs: [], groups: [] }, { files: nodeFiles, clock: nodeClock });

  expect(new Set(await readdir(dir))).toEqual(new Set([earlier[0], ...earlier.slice(-8), kept, ...others]));
});
