import { directBlockBytes, type Files, hasErrorCode, LockedError, type OpenFile } from '@commitlog/runtime';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

/** An empty directory of the file system under test. */
export interface TestDirectory {
  readonly files: Files;
  readonly directory: string;
  dispose(): Promise<void>;
}

/** The contract of `Files`, for every implementation. */
export function describeFiles(implementation: string, openTestDirectory: () => Promise<TestDirectory>): void {
  describe(`the contract of Files, kept by ${implementation}`, () => {
    let tested: TestDirectory;
    let files: Files;
    const at = (name: string): string => `${tested.directory}/${name}`;

    beforeEach(async () => {
      tested = await openTestDirectory();
      files = tested.files;
    });
    afterEach(() => tested.dispose());

    async function put(name: string, text: string): Promise<void> {
      const file = await files.open(at(name), 'create');
      file.write([bytes(text)], 0);
      await file.close();
    }

    async function get(name: string): Promise<string> {
      const file = await files.open(at(name), 'read');
      const text = await contentOf(file);
      await file.close();
      return text;
    }

    test('`create` requires a new name, `read` and `write` an existing file', async () => {
      await expectCode(files.open(at('a'), 'read'), 'ENOENT');
      await expectCode(files.open(at('a'), 'write'), 'ENOENT');
      await put('a', 'first');
      await expectCode(files.open(at('a'), 'create'), 'EEXIST');
      const file = await files.open(at('a'), 'write');
      file.write([bytes('F')], 0);
      await file.close();
      expect(await get('a')).toBe('First');
    });

    test('`absolute` returns the path of the same file, and keeps an absolute path', async () => {
      await put('a', 'text');
      const path = files.absolute(`${tested.directory}/./missing/../a`);
      expect(path).toBe(at('a'));
      expect(files.absolute('a')).toMatch(/^\/.*a$/);
      expect(files.absolute(path)).toBe(path);
    });

    test('a new file has the given permissions, and opening it does not change them', async () => {
      const secret = await files.open(at('secret'), 'create', 0o600);
      expect(await secret.permissions()).toBe(0o600);
      await secret.close();
      await put('usual', '');
      const usual = await files.open(at('usual'), 'read', 0o400);
      expect(await usual.permissions()).toBe(0o600);
      await usual.close();
    });

    test('a file that was opened for reading cannot be changed', async () => {
      await put('a', 'text');
      const file = await files.open(at('a'), 'read');
      expect(codeOf(() => file.write([bytes('x')], 0))).toBe('EBADF');
      await expectCode(file.resize(0), 'EINVAL', 'EBADF');
      await file.close();
      expect(await get('a')).toBe('text');
    });

    test('refuses a path through a missing directory or a file', async () => {
      await put('file', '');
      await expectCode(files.open(at('missing/a'), 'create'), 'ENOENT');
      await expectCode(files.open(at('file/a'), 'create'), 'ENOTDIR');
      await expectCode(files.list(at('missing')), 'ENOENT');
      await expectCode(files.list(at('file')), 'ENOTDIR');
      await expectCode(files.syncDirectory(at('missing')), 'ENOENT');
      await expectCode(files.open(tested.directory, 'write'), 'EISDIR');
    });

    test('writes buffers one after the other, and does not use them after it returns', async () => {
      const file = await files.open(at('a'), 'create');
      const reused = bytes('cd');
      file.write([bytes('ab'), new Uint8Array(0), reused], 0);
      reused.fill(0);
      file.write([], 1);
      file.write([new Uint8Array(0)], 100);
      expect(await contentOf(file)).toBe('abcd');
      await file.close();
    });

    test('a write can overlap data, append, or leave a gap of zeros', async () => {
      const file = await files.open(at('a'), 'create');
      file.write([bytes('abcdef')], 0);
      file.write([bytes('XYZ')], 4);
      expect(await contentOf(file)).toBe('abcdXYZ');
      file.write([bytes('!')], 10_000);
      expect(await file.size()).toBe(10_001);
      const hole = new Uint8Array(9_993).fill(1);
      expect(await file.read(hole, 7)).toBe(9_993);
      expect(hole.every((byte) => byte === 0)).toBe(true);
      await file.close();
    });

    test('a direct write needs whole blocks, and a file that is open for writing', async () => {
      await put('a', 'text');
      const block = new Uint8Array(directBlockBytes);
      const [reading, writing] = [await files.open(at('a'), 'read'), await files.open(at('a'), 'write')];
      expect(await reading.writeDirect!([block], 0)).toBe(false);
      expect(await writing.writeDirect!([block], 1)).toBe(false);
      expect(await writing.writeDirect!([block.subarray(1)], 0)).toBe(false);
      await Promise.all([reading.close(), writing.close()]);
      await expectCode(writing.writeDirect!([block], 0), 'EBADF');
      expect(await get('a')).toBe('text');
    });

    test('a read returns fewer bytes at the end of the file, and none after it', async () => {
      await put('a', '0123456789');
      const file = await files.open(at('a'), 'read');
      const into = bytes('........');
      expect(await file.read(into.subarray(0, 4), 3)).toBe(4);
      expect(text(into)).toBe('3456....');
      expect(await file.read(into, 8)).toBe(2);
      expect(text(into)).toBe('8956....');
      expect(await file.read(into, 10)).toBe(0);
      expect(await file.read(into, 1_000)).toBe(0);
      expect(await file.read(new Uint8Array(0), 0)).toBe(0);
      await file.close();
    });

    test('`resize` truncates a file, and extends it with zeros', async () => {
      const file = await files.open(at('a'), 'create');
      file.write([new Uint8Array(9_000).fill(7)], 0);
      await file.resize(5_000);
      await file.resize(9_000);
      const into = new Uint8Array(9_000);
      expect(await file.read(into, 0)).toBe(9_000);
      expect(into.subarray(0, 5_000).every((byte) => byte === 7)).toBe(true);
      expect(into.subarray(5_000).every((byte) => byte === 0)).toBe(true);
      await file.resize(0);
      expect(await file.size()).toBe(0);
      await file.close();
    });

    test('`list` sorts files and directories by code unit', async () => {
      for (const name of ['b', 'a', 'Z', '10', '9', 'ä', '\u{1f600}']) await put(name, '');
      await files.makeDirectory(at('dir'));
      expect(await files.list(tested.directory)).toEqual(['10', '9', 'Z', 'a', 'b', 'dir', 'ä', '\u{1f600}']);
    });

    test('`makeDirectory` creates missing parents, and keeps an existing directory', async () => {
      await files.makeDirectory(at('x/y/z'));
      await put('x/y/file', 'kept');
      await files.makeDirectory(at('x/y/z'));
      await files.makeDirectory(at('x/y'));
      expect(await files.list(at('x/y'))).toEqual(['file', 'z']);
      await expectCode(files.makeDirectory(at('x/y/file')), 'EEXIST');
      await expectCode(files.makeDirectory(at('x/y/file/below')), 'ENOTDIR');
    });

    test('`removeDirectory` removes only an empty directory', async () => {
      await files.makeDirectory(at('x/y'));
      await put('x/file', 'text');
      await expectCode(files.removeDirectory!(at('x')), 'ENOTEMPTY');
      await expectCode(files.removeDirectory!(at('x/file')), 'ENOTDIR');
      await files.removeDirectory!(at('x/y'));
      await files.remove(at('x/file'));
      await files.removeDirectory!(at('x'));
      expect(await files.list(tested.directory)).toEqual([]);
      await expectCode(files.removeDirectory!(at('x')), 'ENOENT');
    });

    test('`rename` replaces an existing file, and moves between directories', async () => {
      await put('new', 'new');
      await put('old', 'old');
      await files.rename(at('new'), at('old'));
      expect(await files.list(tested.directory)).toEqual(['old']);
      expect(await get('old')).toBe('new');
      await files.rename(at('old'), at('old'));
      await files.makeDirectory(at('sub'));
      await files.rename(at('old'), at('sub/moved'));
      expect(await get('sub/moved')).toBe('new');
      await expectCode(files.rename(at('old'), at('other')), 'ENOENT');
      await expectCode(files.rename(at('sub/moved'), at('missing/x')), 'ENOENT');
      await files.makeDirectory(at('taken'));
      await expectCode(files.rename(at('sub/moved'), at('taken')), 'EISDIR');
    });

    test('an open file remains usable after its removal, next to a new file with its name', async () => {
      await put('a', 'old');
      const open = await files.open(at('a'), 'write');
      await files.remove(at('a'));
      await expectCode(files.remove(at('a')), 'ENOENT');
      await put('a', 'new');
      open.write([bytes('er')], 3);
      await open.sync();
      expect(await contentOf(open)).toBe('older');
      expect(await get('a')).toBe('new');
      await open.close();
    });

    test('an open file remains usable after a rename', async () => {
      const file = await files.open(at('a'), 'create');
      await files.rename(at('a'), at('b'));
      file.write([bytes('followed')], 0);
      await file.close();
      expect(await get('b')).toBe('followed');
    });

    test('a closed file refuses every operation, and can be closed again', async () => {
      const file = await files.open(at('a'), 'create');
      await file.close();
      await file.close();
      // Descriptor numbers are reused: an operation on this handle would affect another file.
      const other = await files.open(at('other'), 'create');
      expect(codeOf(() => file.write([bytes('x')], 0))).toBe('EBADF');
      await expectCode(file.read(new Uint8Array(1), 0), 'EBADF');
      await expectCode(file.size(), 'EBADF');
      await expectCode(file.resize(1), 'EBADF');
      await expectCode(file.sync(), 'EBADF');
      expect(await other.size()).toBe(0);
      await other.close();
    });

    test('refuses invalid positions', async () => {
      await put('a', 'text');
      const file = await files.open(at('a'), 'write');
      for (const position of [-1, 0.5, Number.NaN, 2 ** 53]) {
        expect(codeOf(() => file.write([bytes('x')], position))).toBe('EINVAL');
        await expectCode(file.read(new Uint8Array(1), position), 'EINVAL');
        await expectCode(file.resize(position), 'EINVAL');
      }
      expect(await contentOf(file)).toBe('text');
      await file.close();
    });

    test('a sync does not change what readers see', async () => {
      const file = await files.open(at('a'), 'create');
      file.write([bytes('text')], 0);
      await file.sync();
      await files.syncDirectory(tested.directory);
      expect(await contentOf(file)).toBe('text');
      expect(await files.list(tested.directory)).toEqual(['a']);
      await file.close();
    });

    test('a directory can be locked once at a time', async () => {
      const lock = await files.lock(tested.directory);
      await expect(files.lock(tested.directory)).rejects.toThrow(LockedError);
      await files.makeDirectory(at('other'));
      const other = await files.lock(at('other'));
      await lock.release();
      await lock.release();
      const next = await files.lock(tested.directory);
      // A release that comes twice must not take the lock from the next owner.
      await lock.release();
      await expect(files.lock(tested.directory)).rejects.toThrow(tested.directory);
      await next.release();
      await other.release();
      await expectCode(files.lock(at('missing')), 'ENOENT');
    });
  });
}

const bytes = (content: string): Uint8Array => new TextEncoder().encode(content);
const text = (content: Uint8Array): string => new TextDecoder().decode(content);

async function contentOf(file: OpenFile): Promise<string> {
  const into = new Uint8Array(await file.size());
  await file.read(into, 0);
  return text(into);
}

async function expectCode(promise: Promise<unknown>, ...codes: readonly string[]): Promise<void> {
  const error = await promise.then(
    () => 'no error',
    (thrown: unknown) => thrown,
  );
  expect(hasErrorCode(error, ...codes), `expected ${codes.join(' or ')}, got ${error}`).toBe(true);
}

function codeOf(action: () => void): unknown {
  try {
    action();
  } catch (error) {
    return error instanceof Error && 'code' in error ? error.code : error;
  }
  return undefined;
}
