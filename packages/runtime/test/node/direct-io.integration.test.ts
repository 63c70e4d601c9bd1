import fs from 'node:fs';
import { mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { hasDirectIo } from '../../../../scripts/test-setup/direct-io.mjs';
import { directBlockBytes, type OpenFile } from '../../src/index.js';
import { nodeFiles } from '../../src/node/index.js';

const isLinux = process.platform === 'linux';

afterEach(() => vi.restoreAllMocks());

async function create(parent = tmpdir()): Promise<{ readonly path: string; readonly file: OpenFile }> {
  const directory = await mkdtemp(join(parent, 'commitlog-direct-'));
  const path = join(directory, 'a');
  const file = await nodeFiles.open(path, 'create');
  onTestFinished(async () => {
    await file.close();
    await rm(directory, { recursive: true });
  });
  return { path, file };
}

const blocks = (count: number, byte: number): Buffer => Buffer.alloc(count * directBlockBytes, byte);

/** The flags of each descriptor of this process for a file. */
function flagsOf(path: string): number[] {
  const isOfFile = (name: string): boolean =>
    fs.existsSync(`/proc/self/fd/${name}`) && fs.realpathSync(path) === fs.readlinkSync(`/proc/self/fd/${name}`);
  return fs
    .readdirSync('/proc/self/fd')
    .filter(isOfFile)
    .map((name) =>
      Number.parseInt(/flags:\s+(\d+)/.exec(fs.readFileSync(`/proc/self/fdinfo/${name}`, 'utf8'))![1]!, 8),
    );
}

function failNextWrite(code: string | undefined, writtenBytes = 0): void {
  const error = code === undefined ? null : Object.assign(new Error(code), { code });
  const write = (...call: unknown[]): void => (call.at(-1) as (...result: unknown[]) => void)(error, writtenBytes);
  vi.spyOn(fs, 'write').mockImplementationOnce(write);
}

describe.runIf(hasDirectIo)('on ext4 and XFS', () => {
  test('replaces and extends what a reader has in the page cache', async () => {
    const { path, file } = await create();
    file.write([blocks(2, 1)], 0);
    expect(await readFile(path)).toEqual(blocks(2, 1));
    const written = Buffer.concat([blocks(1, 2), blocks(1, 3)]);
    const parts = [written.subarray(0, 5), Buffer.alloc(0), written.subarray(5)];
    expect(await file.writeDirect!(parts, directBlockBytes)).toBe(true);
    expect(await readFile(path)).toEqual(Buffer.concat([blocks(1, 1), written]));
  });

  test('uses one more descriptor, for direct I/O, until the file is closed', async () => {
    const { path, file } = await create();
    await Promise.all([0, 1].map((at) => file.writeDirect!([blocks(1, 1)], at * directBlockBytes)));
    const wanted = fs.constants.O_DIRECT;
    expect(flagsOf(path).map((flags) => flags & wanted)).toEqual([0, wanted]);
    await file.close();
    expect(flagsOf(path)).toEqual([]);
  });

  test('completes a write to a file that was renamed and is being closed', async () => {
    const { path, file } = await create();
    await rename(path, `${path}2`);
    const [isWritten] = await Promise.all([file.writeDirect!([blocks(1, 7)], 0), file.close()]);
    expect(isWritten).toBe(true);
    expect(await readFile(`${path}2`)).toEqual(blocks(1, 7));
    expect(flagsOf(`${path}2`)).toEqual([]);
  });

  test('keeps concurrent writes of any size apart', async () => {
    const counts = [1, 5000, 3, 1, 4000, 2, 9, 1];
    for (const round of [0, 1]) {
      const writes = counts.map(async (count, at) => {
        const { path, file } = await create();
        const content = blocks(count, 1 + at + round * counts.length);
        return (await file.writeDirect!([content], 0)) && content.equals(await readFile(path));
      });
      expect(await Promise.all(writes)).toEqual(counts.map(() => true));
    }
  });

  test('returns false for a write that is too long, refused or short', async () => {
    const { file } = await create();
    expect(await file.writeDirect!([blocks(8193, 1)], 0)).toBe(false);
    failNextWrite('EINVAL');
    expect(await file.writeDirect!([blocks(2, 1)], 0)).toBe(false);
    failNextWrite(undefined, directBlockBytes);
    expect(await file.writeDirect!([blocks(2, 1)], 0)).toBe(false);
  });

  test('throws an error of the device', async () => {
    const { file } = await create();
    failNextWrite('EIO');
    await expect(file.writeDirect!([blocks(1, 1)], 0)).rejects.toMatchObject({ code: 'EIO' });
  });
});

// Linux has a tmpfs there.
test.runIf(isLinux && fs.existsSync('/dev/shm'))('returns false on another file system', async () => {
  const { file } = await create('/dev/shm');
  expect(await file.writeDirect!([blocks(1, 1)], 0)).toBe(false);
  expect(await file.size()).toBe(0);
});
