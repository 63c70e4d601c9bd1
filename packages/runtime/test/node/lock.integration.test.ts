import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs, { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, onTestFinished, type TestContext, test, vi } from 'vitest';
import { type Lock, LockedError } from '../../src/index.js';
import { nodeFiles } from '../../src/node/index.js';
import { kernelLock } from '../../src/node/kernel-lock.js';
import { requireUnlocked } from '../../src/node/lock.js';

let directory: string;
const children: ChildProcess[] = [];
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'commitlog-lock-'));
});
afterEach(async () => {
  for (const child of children.splice(0)) await kill(child);
  await rm(directory, { recursive: true });
});

type Command = 'take' | 'check' | 'keep checking' | 'release' | 'starve' | 'starve wholly' | 'feed' | 'drop root';

interface Owner {
  readonly child: ChildProcess;
  tell(command: Command): Promise<string>;
  /** What it has printed on standard error. */
  errors(): string;
}

/** Runs a command with its own process ids, network and host name. */
const inContainer = [
  ...['unshare', '--pid', '--net', '--uts', '--fork', '--kill-child', '--mount-proc'],
  ...['sh', '-c', 'echo box >/proc/sys/kernel/hostname && exec "$0" "$@"'],
];

/** Another process with a limit of 256 descriptors, and its answers to commands. */
async function startOwner({
  dir = directory,
  wrapper = [] as string[],
  options = [] as string[],
} = {}): Promise<Owner> {
  const script = fileURLToPath(new URL('./lock-owner.ts', import.meta.url));
  const node = [process.execPath, '--conditions=@commitlog/source', '--import', 'tsx', ...options, script, dir];
  const child = spawn('sh', ['-c', 'ulimit -n 256 && exec "$0" "$@"', ...wrapper, ...node]);
  children.push(child);
  let errors = '';
  child.stderr.on('data', (chunk) => (errors += chunk));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  expect((await lines.next()).value).toBe('ready');
  return {
    child,
    async tell(command) {
      child.stdin.write(`${command}\n`);
      return String((await lines.next()).value);
    },
    errors: () => errors,
  };
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'close');
  child.kill('SIGKILL');
  await exited;
}

/** The lock file. */
async function lockFile(dir = directory): Promise<string> {
  const names = (await readdir(dir)).filter((name) => /^LOCK-\d+$/.test(name));
  return join(dir, names.sort().at(-1)!);
}

/** Leaves the lock file of release 0.5.0, which names this process, without a kernel lock. */
async function lockLikeOlderRelease(changes: object = {}, dir = directory): Promise<void> {
  const lock = await nodeFiles.lock(dir);
  const path = await lockFile(dir);
  const { boot, pid, started, directory: id } = JSON.parse(await readFile(path, 'utf8'));
  await lock.release();
  await writeFile(path, `${JSON.stringify({ boot, pid, started, directory: id, path: dir, ...changes })}\n`);
}

/** The results of several attempts, each of which must be a lock or a refusal. */
async function settle(attempts: readonly Promise<Lock>[]): Promise<{ locks: Lock[]; refusals: LockedError[] }> {
  const locks: Lock[] = [];
  const refusals: LockedError[] = [];
  for (const attempt of await Promise.allSettled(attempts)) {
    if (attempt.status === 'fulfilled') locks.push(attempt.value);
    else if (attempt.reason instanceof LockedError) refusals.push(attempt.reason);
    else throw attempt.reason;
  }
  return { locks, refusals };
}

describe('an owner in this process', () => {
  test.runIf(process.platform === 'linux')('needs one descriptor for each lock inside of its directory', async () => {
    const outer = await nodeFiles.lock(directory);
    const path = join(directory, 'logs', 'orders');
    await fs.mkdir(path, { recursive: true });
    const before = await readdir('/proc/self/fd');
    const inner = await nodeFiles.lock(path);
    expect(await readdir('/proc/self/fd')).toHaveLength(before.length + 1);
    await outer.release();
    await expect(nodeFiles.lock(path)).rejects.toThrow(LockedError);
    await inner.release();
    await (await nodeFiles.lock(path)).release();
  });

  test('keeps a second one out until it releases the lock, and is named in the error', async () => {
    const lock = await nodeFiles.lock(directory);
    await expect(nodeFiles.lock(directory)).rejects.toMatchObject({ directory, holder: `process ${process.pid}` });
    await lock.release();
    const next = await nodeFiles.lock(directory);
    await lock.release();
    await expect(nodeFiles.lock(directory)).rejects.toThrow(LockedError);
    await next.release();
  });

  test('holds its directory under any name, but not a copy of it', async () => {
    const [first, copy, moved] = ['first', 'copy', 'moved'].map((name) => join(directory, name)) as [
      string,
      string,
      string,
    ];
    await fs.mkdir(first);
    const lock = await nodeFiles.lock(first);
    await fs.cp(first, copy, { recursive: true });
    await requireUnlocked(copy);
    await (await nodeFiles.lock(copy)).release();
    await fs.rename(first, moved);
    await expect(nodeFiles.lock(moved)).rejects.toThrow(LockedError);
    await lock.release();
  });

  test('keeps the lock when its file is deleted', async () => {
    const lock = await nodeFiles.lock(directory);
    await rm(await lockFile());
    await expect(nodeFiles.lock(directory)).rejects.toMatchObject({ holder: 'another process' });
    await expect(requireUnlocked(directory)).rejects.toThrow(LockedError);
    await lock.release();
  });

  // On NFS, another machine sees the lock of the file, but not that of the directory.
  test('keeps out a contender that shares only the file with it', async () => {
    const lock = await nodeFiles.lock(directory);
    const remote = join(directory, 'remote');
    await fs.mkdir(remote);
    await fs.link(await lockFile(), join(remote, 'LOCK-1'));
    await expect(nodeFiles.lock(remote)).rejects.toThrow(LockedError);
    await expect(requireUnlocked(remote)).rejects.toThrow(LockedError);
    await lock.release();
    await (await nodeFiles.lock(remote)).release();
  });

  test('leaves one small file after locking and releasing a hundred times', async () => {
    for (let count = 0; count < 100; count++) await (await nodeFiles.lock(directory)).release();
    expect(await readdir(directory)).toEqual(['LOCK-100']);
  });
});

describe('an owner in another process', () => {
  test('keeps others out while it is alive, and loses the lock when it is killed', async () => {
    const owner = await startOwner();
    expect(await owner.tell('take')).toBe('taken');
    await expect(nodeFiles.lock(directory)).rejects.toMatchObject({ holder: `process ${owner.child.pid}` });
    await kill(owner.child);
    await (await nodeFiles.lock(directory)).release();
  });

  test('can lock a released directory, and then keeps the first owner out', async () => {
    const owner = await startOwner();
    expect(await owner.tell('take')).toBe('taken');
    expect(await owner.tell('release')).toBe('released');
    const lock = await nodeFiles.lock(directory);
    expect(await owner.tell('take')).toContain(`process ${process.pid}`);
    await lock.release();
    expect(await owner.tell('take')).toBe('taken');
  });

  test('stays out after the owner has copied and checked its directory', async () => {
    const other = await startOwner();
    const lock = await nodeFiles.lock(directory);
    await readFile(await lockFile());
    await expect(requireUnlocked(directory)).rejects.toThrow(LockedError);
    expect(await other.tell('take')).toContain('LockedError');
    await lock.release();
  });

  test('is not mistaken for one that only checks the lock', async () => {
    const other = await startOwner();
    expect(await other.tell('keep checking')).toBe('checking');
    let refusals = 0;
    for (let attempt = 0; attempt < 2000; attempt += 1) {
      const lock = await kernelLock().take(directory);
      if (lock === undefined) refusals += 1;
      await lock?.release();
    }
    expect(refusals).toBe(0);
  });

  test('prints no warning, and needs no addon', async () => {
    const owner = await startOwner({ options: ['--no-addons'] });
    expect(await owner.tell('take')).toBe('taken');
    expect(await owner.tell('release')).toBe('released');
    await kill(owner.child);
    expect(owner.errors()).toBe('');
  });

  test('fails if Node.js cannot ask the kernel', async () => {
    const owner = await startOwner({ options: ['--no-experimental-ffi'] });
    expect(await owner.tell('take')).toContain('needs the module node:ffi');
  });

  test('excludes, and is excluded by, an owner in another container', async ({ skip }) => {
    skip(spawnSync(inContainer[0]!, [...inContainer.slice(1), 'true']).status !== 0, 'this process may not unshare');
    const owner = await startOwner({ wrapper: inContainer });
    const lock = await nodeFiles.lock(directory);
    expect(await owner.tell('take')).toContain('LockedError');
    await lock.release();
    expect(await owner.tell('take')).toBe('taken');
    await expect(nodeFiles.lock(directory)).rejects.toMatchObject({ holder: 'process 1 on box' });
    await kill(owner.child);
    await expect.poll(() => requireUnlocked(directory)).toBeUndefined();
    await (await nodeFiles.lock(directory)).release();
  });

  test.runIf(process.platform === 'linux')('keeps others out under the rules of Windows', async () => {
    const options = [
      '--import',
      fileURLToPath(new URL('../../../../scripts/test-setup/like-windows.mjs', import.meta.url)),
    ];
    const [owner, next] = await Promise.all([startOwner({ options }), startOwner({ options })]);
    expect(await owner.tell('take')).toBe('taken');
    for (const command of ['take', 'check'] as const)
      expect(await next.tell(command)).toContain(`process ${owner.child.pid}`);
    expect(await owner.tell('release')).toBe('released');
    expect(await owner.tell('take')).toBe('taken');
    await kill(owner.child);
    expect(await next.tell('check')).toBe('free');
    expect(await next.tell('take')).toBe('taken');
  });

  test.runIf(process.platform === 'linux')('holds no lock as a zombie', async () => {
    // `sh` starts the owner, kills it and never waits for it, so that it stays a zombie.
    const script = fileURLToPath(new URL('./lock-owner.ts', import.meta.url));
    const command = `echo take | (cat; sleep 600) | "$0" --conditions=@commitlog/source --import tsx "$1" "$2" & exec sleep 600`;
    const parent = spawn('sh', ['-c', command, process.execPath, script, directory], {
      stdio: ['ignore', 'pipe', 'inherit'],
      detached: true,
    });
    try {
      for await (const line of createInterface({ input: parent.stdout })) if (line === 'taken') break;
      const { pid } = JSON.parse(await readFile(await lockFile(), 'utf8')) as { pid: number };
      process.kill(pid, 'SIGKILL');
      // The kernel closes its files when its last thread has ended.
      await expect.poll(() => requireUnlocked(directory)).toBeUndefined();
      expect(await readFile(`/proc/${pid}/stat`, 'utf8')).toMatch(/ Z /);
      await (await nodeFiles.lock(directory)).release();
    } finally {
      process.kill(-parent.pid!, 'SIGKILL');
      await once(parent, 'exit');
    }
  });
});

describe.runIf(process.getuid?.() === 0)('root in the directory of another user', () => {
  const user = 12_345;

  test('keeps that user out of a directory inside of its locked one', async () => {
    const dir = join(directory, 'orders');
    await fs.mkdir(dir);
    for (const path of [directory, dir]) await fs.chown(path, user, user);
    const owner = await startOwner({ dir });
    expect(await owner.tell('drop root')).toBe('dropped');
    const locks = [await nodeFiles.lock(directory), await nodeFiles.lock(dir)];
    for (const command of ['check', 'take'] as const) expect(await owner.tell(command)).toContain('LockedError');
    for (const lock of locks) await lock.release();
    expect(await owner.tell('take')).toBe('taken');
  });

  test('leaves a file that release 0.5.0 can read as that user', async () => {
    await fs.chown(directory, user, user);
    await (await nodeFiles.lock(directory)).release();
    expect(await fs.stat(await lockFile())).toMatchObject({ uid: user, gid: user, mode: 0o100600 });
  });
});

describe('an owner of release 0.5.0', () => {
  test('keeps others out, and its file stays', async () => {
    await lockLikeOlderRelease();
    const before = await readFile(await lockFile(), 'utf8');
    await expect(nodeFiles.lock(directory)).rejects.toMatchObject({ holder: `process ${process.pid}` });
    await expect(requireUnlocked(directory)).rejects.toThrow(LockedError);
    expect(await readFile(await lockFile(), 'utf8')).toBe(before);
  });

  test('holds its directory under a mount with another device number, but not a copy', async () => {
    const [first, copy] = [join(directory, 'first'), join(directory, 'copy')];
    await fs.mkdir(first);
    await lockLikeOlderRelease({ directory: '0:0' }, first);
    await expect(nodeFiles.lock(first)).rejects.toThrow(LockedError);
    await fs.cp(first, copy, { recursive: true });
    await (await nodeFiles.lock(copy)).release();
  });

  test('without /proc, holds the lock while its id is in use, and the error names the file', async () => {
    await lockLikeOlderRelease({ boot: '', started: '' });
    await expect(nodeFiles.lock(directory)).rejects.toThrow(`remove ${await lockFile()}`);
  });

  test.runIf(process.platform === 'linux').each([
    ['a new process has its id', { started: '1' }],
    ['the machine has restarted', { boot: '00000000-0000-4000-8000-000000000000' }],
  ])('holds no lock once %s', async (_, changes) => {
    await lockLikeOlderRelease(changes);
    await (await nodeFiles.lock(directory)).release();
  });
});

describe('a full disk', () => {
  /** Mounts a small file system. @returns its path, and a function that fills it */
  async function smallDisk({ skip }: TestContext): Promise<{ dir: string; fill: () => Promise<void> }> {
    const dir = await mkdtemp(join(tmpdir(), 'commitlog-full-'));
    onTestFinished(async () => {
      spawnSync('umount', ['--lazy', dir]);
      await rm(dir, { recursive: true });
    });
    skip(
      spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', dir]).status !== 0,
      'this process may not mount',
    );
    return { dir, fill: () => expect(writeFile(join(dir, 'filler'), Buffer.alloc(2 ** 17))).rejects.toThrow('ENOSPC') };
  }

  test('is locked after a kill and after a release, with a file for release 0.5.0', async (context) => {
    const { dir, fill } = await smallDisk(context);
    const owner = await startOwner({ dir });
    expect(await owner.tell('take')).toBe('taken');
    await fill();
    await expect(nodeFiles.lock(dir)).rejects.toThrow(LockedError);
    await kill(owner.child);
    await (await nodeFiles.lock(dir)).release();
    const lock = await nodeFiles.lock(dir);
    expect(await readdir(dir)).toEqual(['LOCK-3', 'filler']);
    expect(JSON.parse(await readFile(await lockFile(dir), 'utf8'))).toMatchObject({ pid: process.pid });
    await lock.release();
  });

  test('is named as the cause if there is no file to overwrite', async (context) => {
    const { dir, fill } = await smallDisk(context);
    await fill();
    await expect(nodeFiles.lock(dir)).rejects.toMatchObject({ code: 'ENOSPC' });
    await requireUnlocked(dir);
    expect(await readdir(dir)).toEqual(['filler']);
  });
});

// A process without descriptors used to keep the lock until it ended.
describe('a process without descriptors', () => {
  test('can release its lock', async () => {
    const owner = await startOwner();
    expect(await owner.tell('take')).toBe('taken');
    expect(await owner.tell('starve wholly')).toBe('starved');
    expect(await owner.tell('release')).toBe('released');
    await (await nodeFiles.lock(directory)).release();
  });

  test('keeps no lock that it failed to take, and can take it later', async () => {
    const owner = await startOwner();
    // The directory and the lock file take the free descriptors. None is left to look for others.
    expect(await owner.tell('starve')).toBe('starved');
    expect(await owner.tell('take')).toContain('EMFILE');
    await (await nodeFiles.lock(directory)).release();
    expect(await owner.tell('feed')).toBe('fed');
    expect(await owner.tell('take')).toBe('taken');
  });
});

test('can be released twice at the same time, and again later', async () => {
  const lock = await nodeFiles.lock(directory);
  await Promise.all([lock.release(), lock.release()]);
  await lock.release();
  expect(await readFile(await lockFile(), 'utf8')).toBe('released\n');
});

describe('contenders', () => {
  test('of twenty contenders in a process, one gets the lock and the others are refused', async () => {
    for (let round = 0; round < 10; round++) {
      const { locks, refusals } = await settle(Array.from({ length: 20 }, () => nodeFiles.lock(directory)));
      expect(locks.length).toBe(1);
      expect(refusals.length).toBe(19);
      await expect(nodeFiles.lock(directory)).rejects.toMatchObject({ holder: `process ${process.pid}` });
      await locks[0]!.release();
    }
    expect((await readdir(directory)).length).toBe(1);
  });

  test('of several contending processes, one gets the lock and the others are refused', async () => {
    const owners = await Promise.all(Array.from({ length: 6 }, () => startOwner()));
    const answers = await Promise.all(owners.map((owner) => owner.tell('take')));
    expect(answers.filter((answer) => answer === 'taken').length).toBe(1);
    expect(answers.filter((answer) => answer.startsWith('LockedError:')).length).toBe(5);
  });

  test('owners in many processes never overlap', async () => {
    let ownerCount = 0;
    let takenCount = 0;
    const comeAndGo = async (): Promise<void> => {
      for (let attempt = 0; attempt < 50; attempt++) {
        const { locks } = await settle([nodeFiles.lock(directory)]);
        for (const lock of locks) {
          takenCount++;
          expect(++ownerCount).toBe(1);
          await readdir(directory);
          ownerCount--;
          await lock.release();
        }
      }
    };
    await Promise.all(Array.from({ length: 8 }, comeAndGo));
    expect(takenCount).toBeGreaterThan(0);
    expect(await readdir(directory)).toEqual([expect.stringMatching(/^LOCK-\d+$/)]);
  });
});

test.each(['', '\0\0\0\0', '{"boot":', 'null', '{"boot":1,"pid":2,"started":"3"}'])(
  'replaces a lock file with the damaged content %j',
  async (content) => {
    await writeFile(join(directory, 'LOCK-3'), content);
    await (await nodeFiles.lock(directory)).release();
    expect(await readdir(directory)).toEqual(['LOCK-4']);
  },
);

test.runIf(process.geteuid?.() === 0)('replaces the private lock file that root has left', async () => {
  await (await nodeFiles.lock(directory)).release();
  await fs.chown(directory, 65534, 65534);
  process.seteuid!(65534);
  try {
    await (await nodeFiles.lock(directory)).release();
  } finally {
    process.seteuid!(0);
  }
});

test('removes drafts of killed processes, and no other files', async () => {
  await writeFile(join(directory, 'LOCK-1.4711-1.new'), 'half a dra');
  await writeFile(join(directory, 'LOCKED'), '');
  await writeFile(join(directory, 'LOCK-1.txt'), '');
  await (await nodeFiles.lock(directory)).release();
  expect(await readdir(directory)).toEqual(['LOCK-1', 'LOCK-1.txt', 'LOCKED']);
});

// A directory with more files than a function call accepts arguments could not be locked.
test('locks a directory with 200,000 other files', async () => {
  const strangers = Array.from({ length: 200_000 }, (_, at) => `stranger-${at}`);
  // Creating this many files takes ten seconds.
  const list = fs.readdir as (path: string) => Promise<string[]>;
  const listing = vi
    .spyOn(fs, 'readdir')
    .mockImplementation((async (path: string) => [...strangers, ...(await list(path))]) as never);
  syncBuiltinESMExports();
  try {
    await (await nodeFiles.lock(directory)).release();
    expect(listing).toHaveBeenCalled();
  } finally {
    listing.mockRestore();
    syncBuiltinESMExports();
  }
});

test('reports a missing directory as missing, not as locked', async () => {
  await expect(nodeFiles.lock(join(directory, 'none'))).rejects.toMatchObject({ code: 'ENOENT' });
});
