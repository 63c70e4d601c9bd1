import { chmod, chown, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createFile, type Files, replaceFile, stageFile } from '../src/index.js';
import { nodeFiles } from '../src/node/index.js';

let directory: string;
let path: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'commitlog-replacement-'));
  path = join(directory, 'keys');
});
afterEach(() => rm(directory, { recursive: true }));

async function modeOf(file: string): Promise<number> {
  return (await stat(file)).mode & 0o777;
}

test('creates a missing file with the given permissions', async () => {
  await replaceFile(nodeFiles, { path, text: 'new', permissions: 0o600 });
  expect([await readFile(path, 'utf8'), await modeOf(path)]).toEqual(['new', 0o600]);
});

test.each([
  { before: 0o640, permissions: 0o600, after: 0o640 },
  { before: 0o440, permissions: 0o600, after: 0o440 },
  { before: 0o664, permissions: 0o600, after: 0o660 },
  { before: 0o664, permissions: 0o644, after: 0o664 },
  { before: 0o644, permissions: undefined, after: 0o644 },
])('keeps permissions: %o', async ({ before, permissions, after }) => {
  await writeFile(path, 'old');
  await chmod(path, before);
  await replaceFile(nodeFiles, { path, text: 'new', permissions });
  expect([await readFile(path, 'utf8'), await modeOf(path)]).toEqual(['new', after]);
  expect(await readdir(directory)).toEqual(['keys']);
});

test.runIf(process.getuid?.() === 0)('keeps owner and group when run as root', async () => {
  await writeFile(path, 'old', { mode: 0o640 });
  await chown(path, 1234, 5678);
  await replaceFile(nodeFiles, { path, text: 'new', permissions: 0o600 });
  const { uid, gid } = await stat(path);
  expect([uid, gid, await modeOf(path)]).toEqual([1234, 5678, 0o640]);
});

test('leaves the file unchanged when its owner cannot be kept', async () => {
  await writeFile(path, 'old', { mode: 0o640 });
  const files: Files = {
    ...nodeFiles,
    async open(...args) {
      const file = await nodeFiles.open(...args);
      file.setAccess = () => Promise.reject(Object.assign(new Error('not permitted'), { code: 'EPERM' }));
      return file;
    },
  };
  await expect(replaceFile(files, { path, text: 'new', permissions: 0o600 })).rejects.toMatchObject({
    code: 'EPERM',
    message: expect.stringMatching(/cannot keep the owner of .*keys \(user \d+, group \d+\)/),
  });
  expect([await readFile(path, 'utf8'), await readdir(directory)]).toEqual(['old', ['keys']]);
});

test('discards a staged file', async () => {
  await writeFile(path, 'old');
  const staged = await stageFile(nodeFiles, { path, text: 'new', permissions: 0o600 });
  await staged.discard();
  expect([await readFile(path, 'utf8'), await readdir(directory)]).toEqual(['old', ['keys']]);
});

test('createFile does not change a file that exists', async () => {
  await createFile(nodeFiles, { path, text: 'first', permissions: 0o600 });
  const second = createFile(nodeFiles, { path, text: 'second', permissions: 0o644 });
  await expect(second).rejects.toMatchObject({ code: 'EEXIST' });
  expect([await readFile(path, 'utf8'), await modeOf(path)]).toEqual(['first', 0o600]);
});

test.each([createFile, replaceFile])('leaves no file after a failed sync: %o', async (write) => {
  const files: Files = { ...nodeFiles, syncDirectory: () => Promise.reject(new Error('I/O error')) };
  await expect(write(files, { path, text: 'new', permissions: 0o600 })).rejects.toThrow('I/O error');
  expect(await readdir(directory)).toEqual([]);
});
