import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, test } from 'vitest';

test('a long run of small reads returns the right bytes, and lets other work run', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'cached-reads-'));
  const path = join(directory.path, 'file');
  const content = Buffer.from(Array.from({ length: 3000 }, (_, at) => at % 251));
  await writeFile(path, content);
  const file = await nodeFiles.open(path, 'read');
  let hasRun = false;
  setImmediate(() => {
    hasRun = true;
  });
  const read = Buffer.alloc(content.length + 1);
  for (let at = 0; at < content.length; at += 2) await file.read(read.subarray(at, at + 2), at);
  expect(hasRun).toBe(true);
  expect(read.subarray(0, -1).equals(content)).toBe(true);
  expect(await file.read(read, 2990)).toBe(10);
  await file.close();
});
