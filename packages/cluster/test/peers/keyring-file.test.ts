import { mkdtemp, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { nodeFiles } from '@commitlog/runtime/node';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { KeyringFile, keyIdOf } from '../../src/peers/keyring-file.js';

const [one, two] = ['11'.repeat(32), '22'.repeat(32)];
const path = '/keys/ring';

async function write(disk: SimulatedDisk, content: string, mode = 0o600): Promise<void> {
  await disk.files.makeDirectory('/keys');
  await disk.files.remove(path).catch(() => {});
  const file = await disk.files.open(path, 'create', mode);
  file.write([Buffer.from(content)], 0);
  await file.close();
}

const secretOf = (file: KeyringFile): string => Buffer.from(file.keyring.primary.secret).toString('hex');

describe('a gossip keyring', () => {
  it('uses the keys in the file after each step of a rotation', async () => {
    const disk = new SimulatedDisk();
    await write(disk, `# of 2026\n${one}\n`);
    const file = await KeyringFile.open(path, disk);
    for (const [content, primary, size] of [
      [`${one}\n${two}\n`, one, 2],
      [`${two}\n${one}\n`, two, 2],
      [`${two} # the only one\n`, two, 1],
    ] as const) {
      await write(disk, content);
      await file.reload();
      expect([secretOf(file), file.keyring.size]).toEqual([primary, size]);
    }
  });

  it('uses a refused file once its permissions are corrected', async () => {
    const [disk, clock, onRefused] = [new SimulatedDisk(), new SimulatedClock(), vi.fn<(reason: string) => void>()];
    const poll = async (): Promise<void> => {
      for (let second = 0; second < 3; second += 1) {
        clock.advance(1000);
        await setImmediate();
      }
    };
    await write(disk, one);
    const file = await KeyringFile.open(path, disk);
    onTestFinished(file.watch(clock, onRefused));

    await write(disk, two, 0o644);
    await poll();
    expect(onRefused.mock.calls).toEqual([[expect.stringContaining('chmod')]]);
    expect(secretOf(file)).toBe(one);

    await write(disk, two, 0o600);
    await poll();
    expect(secretOf(file)).toBe(two);
  });

  it.each([
    ['no key', '# nothing\n', 0o600],
    ['a key that is too short', `${one.slice(2)}\n`, 0o600],
    ['something else', `${one}\nkey two\n`, 0o600],
    ['a file that all users can access', one, 0o644],
  ])('refuses %s, and keeps the previous keys', async (_, content, mode) => {
    const disk = new SimulatedDisk();
    await write(disk, one);
    const file = await KeyringFile.open(path, disk);
    await write(disk, content, mode);
    await expect(file.reload()).rejects.toMatchObject({ code: 'settings' });
    await expect(KeyringFile.open(path, disk)).rejects.toMatchObject({ code: 'settings' });
    expect(secretOf(file)).toBe(one);
  });
});

describe('a gossip keyring changed by RPCs', () => {
  const keyOf = (hex: string): Buffer => Buffer.from(hex, 'hex');
  const [idOfOne, idOfTwo] = [one, two].map((key) => keyIdOf(keyOf(key))) as [string, string];

  async function contentOf(disk: SimulatedDisk): Promise<string> {
    const file = await disk.files.open(path, 'read');
    const bytes = Buffer.alloc(await file.size());
    await file.read(bytes, 0);
    expect(await file.permissions()).toBe(0o600);
    await file.close();
    return bytes.toString();
  }

  async function opened(content: string): Promise<{ readonly disk: SimulatedDisk; readonly file: KeyringFile }> {
    const disk = new SimulatedDisk();
    await write(disk, content);
    await disk.files.syncDirectory('/keys');
    return { disk, file: await KeyringFile.open(path, disk) };
  }

  it('writes each step of a rotation to the file, and keeps comments', async () => {
    const { disk, file } = await opened(`# of 2026\n${one} # old\n`);
    const steps = [
      [{ kind: 'install', key: keyOf(two) }, `# of 2026\n${one} # old\n${two}\n`, one, [idOfOne, idOfTwo]],
      [{ kind: 'use', id: idOfTwo }, `# of 2026\n${two}\n${one} # old\n`, two, [idOfTwo, idOfOne]],
      [{ kind: 'remove', id: idOfOne }, `# of 2026\n${two}\n`, two, [idOfTwo]],
    ] as const;
    for (const [change, content, primary, ids] of steps) {
      // A repeated change succeeds.
      for (const _ of [1, 2]) {
        await file.change(change);
        expect(await contentOf(disk)).toBe(content);
        for (const each of [file, await KeyringFile.open(path, disk)]) {
          expect([secretOf(each), each.keyring.size, each.keys]).toEqual([
            primary,
            ids.length,
            { ids, encrypting: keyIdOf(keyOf(primary)) },
          ]);
        }
      }
    }
    expect(await disk.files.list('/keys')).toEqual(['ring']);
  });

  it('keeps the permissions of the file that it changes', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'commitlog-keyring-'));
    onTestFinished(() => rm(dir, { recursive: true }));
    const ring = join(dir, 'ring');
    await writeFile(ring, `${one}\n`, { mode: 0o640 });
    const file = await KeyringFile.open(ring, { files: nodeFiles });
    await file.change({ kind: 'install', key: keyOf(two) });
    expect([await readFile(ring, 'utf8'), (await stat(ring)).mode & 0o777]).toEqual([`${one}\n${two}\n`, 0o640]);
  });

  it('changes the target of a symbolic link', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'commitlog-keyring-'));
    onTestFinished(() => rm(dir, { recursive: true }));
    await writeFile(join(dir, 'target'), one, { mode: 0o600 });
    await symlink('target', join(dir, 'link'));
    const file = await KeyringFile.open(join(dir, 'link'), { files: nodeFiles });
    await file.change({ kind: 'install', key: keyOf(two) });
    expect(await readFile(join(dir, 'target'), 'utf8')).toBe(`${one}\n${two}\n`);
  });

  it('loses none of several changes at once', async () => {
    const { disk, file } = await opened(one);
    const keys = ['33', '44', '55'].map((byte) => byte.repeat(32));
    await Promise.all(keys.map((key) => file.change({ kind: 'install', key: keyOf(key) })));
    expect(await contentOf(disk)).toBe(`${[one, ...keys].join('\n')}\n`);
  });

  it('rotates the keys of nodes that share one file', async () => {
    const { disk, file } = await opened(one);
    const others = [await KeyringFile.open(path, disk), await KeyringFile.open(path, disk)];
    for (const change of [
      { kind: 'install', key: keyOf(two) },
      { kind: 'use', id: idOfTwo },
      { kind: 'remove', id: idOfOne },
    ] as const) {
      // The order of GossipKeys: one node first, then all others at the same time.
      await file.change(change);
      await Promise.all(others.map((other) => other.change(change)));
      for (const other of others) expect(other.keys).toEqual(file.keys);
    }
    expect(await contentOf(disk)).toBe(`${two}\n`);
  });

  it('applies a change to a file that was edited meanwhile', async () => {
    const { disk, file } = await opened(one);
    await write(disk, `${two}\n${one}\n`);
    await file.change({ kind: 'remove', id: idOfOne });
    expect([await contentOf(disk), secretOf(file), file.keyring.size]).toEqual([`${two}\n`, two, 1]);
  });

  it.each([
    ['a key that is too short', { kind: 'install', key: new Uint8Array(31) }, 'INVALID_REQUEST'],
    ['the use of an unknown key', { kind: 'use', id: idOfTwo }, 'GOSSIP_KEY_NOT_FOUND'],
    ['the removal of the key to encrypt with', { kind: 'remove', id: idOfOne }, 'GOSSIP_KEY_IN_USE'],
  ] as const)('refuses %s, and changes nothing', async (_, change, code) => {
    const { disk, file } = await opened(one);
    await expect(file.change(change)).rejects.toMatchObject({ code });
    expect([await contentOf(disk), file.keys.ids]).toEqual([one, [idOfOne]]);
  });

  it('refuses a ninth key', async () => {
    const { disk, file } = await opened(one);
    const install = (at: number) => file.change({ kind: 'install', key: new Uint8Array(32).fill(at) });
    for (let at = 1; at < 8; at += 1) await install(at);
    await expect(install(9)).rejects.toMatchObject({ code: 'FAILED_PRECONDITION', message: /8 at most/ });
    expect((await contentOf(disk)).split('\n').length).toBe(9);
    expect(file.keyring.size).toBe(8);
  });

  it.each(['open', 'write', 'sync', 'rename'] as const)(
    'keeps file and keys when %s fails, and succeeds later',
    async (method) => {
      const { disk, file } = await opened(one);
      const failure = disk.inject({ method, code: 'EIO', path: method === 'open' ? `${path}.new` : /ring/ });
      const install = () => file.change({ kind: 'install', key: keyOf(two) });
      await expect(install()).rejects.toMatchObject({ code: 'FAILED_PRECONDITION' });
      failure.cancel();
      expect([failure.failedCount, await contentOf(disk), file.keys.ids]).toEqual([1, one, [idOfOne]]);
      await install();
      expect(file.keys.ids).toEqual([idOfOne, idOfTwo]);
    },
  );

  it('says where to change a read-only file', async () => {
    const { disk, file } = await opened(`${one}\n${two}\n`);
    disk.isReadOnly = true;
    const message = expect.stringMatching(/cannot write.*\/keys\/ring.*Kubernetes Secret.*keyring list/);
    for (const change of [
      { kind: 'install', key: keyOf('33'.repeat(32)) },
      { kind: 'use', id: idOfTwo },
      { kind: 'remove', id: idOfTwo },
    ] as const) {
      await expect(file.change(change)).rejects.toMatchObject({ code: 'FAILED_PRECONDITION', message });
    }
    expect(file.keys).toEqual({ ids: [idOfOne, idOfTwo], encrypting: idOfOne });
  });

  it('keeps a change after a power cut', async () => {
    const { disk, file } = await opened(one);
    await file.change({ kind: 'install', key: keyOf(two) });
    disk.cutPower();
    const after = disk.crash('lost', new SeededRandom('keyring'));
    expect((await KeyringFile.open(path, after)).keys.ids).toEqual([idOfOne, idOfTwo]);
  });
});
