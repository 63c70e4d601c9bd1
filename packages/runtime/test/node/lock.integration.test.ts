import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs, { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { type Lock, LockedError } from '../../src/index.js';
import { nodeFiles } from '../../src/node/index.js';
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

type Command = 'take' | 'release' | 'starve' | 'starve wholly' | 'feed';

/** Another process with a limit of 256 descriptors, and its answers to commands. */
async function startOwner(
  system?: 'without /proc',
): Promise<{ child: ChildProcess; tell(command: Command): Promise<string> }> {
  const script = fileURLToPath(new URL('./lock-owner.ts', import.meta.url));
  const args = ['--conditions=@commitlog/source', '--import', 'tsx', script, directory, system ?? ''];
  const limited = ['-c', 'ulimit -n 256 && exec "$0" "$@"', process.execPath, ...args];
  const child = spawn('sh', limited, { stdio: ['pipe', 'pipe', 'inherit'] });
  children.push(child);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  expect((await lines.next()).value).toBe('ready');
  return {
    child,
    async tell(command) {
      child.stdin.write(`${command}\n`);
      return String((await lines.next()).value);
    },
  };
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'exit');
  child.kill('SIGKILL');
  await exited;
}

/** The lock file. */
async function lockFile(): Promise<string> {
  const names = (await readdir(directory)).filter((name) => /^LOCK-\d+$/.test(name));
  return join(directory, names.sort().at(-1)!);
}

interface Holder {
  boot: string;
  pid: number;
  started: string;
}

/** Edits the owner in the lock file. */
async function editHolder(edit: (holder: Holder) => Holder): Promise<void> {
  const path = await lockFile();
  await writeFile(path, `${JSON.stringify(edit(JSON.parse(await readFile(path, 'utf8')) as Holder))}\n`);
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

  test('holds its directory also under a mount with another device number', async () => {
    const lock = await nodeFiles.lock(directory);
    await editHolder((holder) => ({ ...holder, directory: '0:0' }));
    await fs.symlink(directory, join(directory, 'mounted'));
    await expect(nodeFiles.lock(join(directory, 'mounted'))).rejects.toThrow(LockedError);
    await lock.release();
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
      const { pid } = JSON.parse(await readFile(await lockFile(), 'utf8')) as Holder;
      process.kill(pid, 'SIGKILL');
      await expect.poll(() => readFile(`/proc/${pid}/stat`, 'utf8')).toMatch(/ Z /);
      await (await nodeFiles.lock(directory)).release();
    } finally {
      process.kill(-parent.pid!, 'SIGKILL');
      await once(parent, 'exit');
    }
  });
});

describe('an owner without /proc', () => {
  test('keeps others out while it is suspended, but not once its id is reused', async () => {
    const [owner, next] = await Promise.all([startOwner('without /proc'), startOwner('without /proc')]);
    expect(await owner.tell('take')).toBe('taken');
    expect(await owner.tell('take')).toContain(`process ${owner.child.pid}`);
    owner.child.kill('SIGSTOP');
    expect(await next.tell('take')).toContain(`process ${owner.child.pid}`);
    await kill(owner.child);
    await editHolder((holder) => ({ ...holder, pid: process.pid }));
    // A node opens many logs at once, whose locks all name the same port.
    await Promise.all(Array.from({ length: 20 }, () => requireUnlocked(directory)));
    expect(await next.tell('take')).toBe('taken');
  });

  test('never shares a directory with an owner that has /proc, or that names no port', async () => {
    const owner = await startOwner('without /proc');
    const lock = await nodeFiles.lock(directory);
    expect(await owner.tell('take')).toContain(`process ${process.pid}`);
    await lock.release();
    expect(await owner.tell('take')).toBe('taken');
    await expect(nodeFiles.lock(directory)).rejects.toThrow(LockedError);
    await editHolder(({ boot, pid, started }) => ({ boot, pid, started }));
    await expect(nodeFiles.lock(directory)).rejects.toThrow(`remove ${await lockFile()}`);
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
    // The one free descriptor is used by the lock file. None is left to look for other owners.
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

describe('an owner that has ended', () => {
  test.runIf(process.platform === 'linux')('a new process with the same id does not hold the lock', async () => {
    await nodeFiles.lock(directory);
    await editHolder((holder) => ({ ...holder, started: `${Number(holder.started) - 1}` }));
    await (await nodeFiles.lock(directory)).release();
  });

  test('a lock from before a reboot is void', async () => {
    await nodeFiles.lock(directory);
    await editHolder((holder) => ({ ...holder, boot: '00000000-0000-4000-8000-000000000000' }));
    await (await nodeFiles.lock(directory)).release();
  });

  test('of twenty contenders in a process, one gets the lock and the others are refused', async () => {
    for (let round = 0; round < 10; round++) {
      const { locks, refusals } = await settle(Array.from({ length: 20 }, () => nodeFiles.lock(directory)));
      expect(locks.length).toBe(1);
      expect(refusals.length).toBe(19);
      // The winner's file must be complete: contenders with a common draft used to truncate it.
      await expect(nodeFiles.lock(directory)).rejects.toMatchObject({ holder: `process ${process.pid}` });
      await editHolder((holder) => ({ ...holder, started: '1' }));
    }
    expect((await readdir(directory)).length).toBe(1);
  });

  test('of several contending processes, one gets the lock and the others are refused', async () => {
    const owners = await Promise.all(Array.from({ length: 6 }, () => startOwner()));
    await nodeFiles.lock(directory);
    await editHolder((holder) => ({ ...holder, started: '1' }));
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

describe('a damaged lock file', () => {
  test.each(['', '\0\0\0\0', '{"boot":', 'null', '{"boot":1,"pid":2,"started":"3"}', 'release'])(
    'with %j: refuses the lock, names the file and changes nothing',
    async (content) => {
      const path = join(directory, 'LOCK-3');
      await writeFile(path, content);
      await expect(nodeFiles.lock(directory)).rejects.toThrow(`${path} is damaged`);
      expect(await readFile(path, 'utf8')).toBe(content);
      await rm(path);
      await (await nodeFiles.lock(directory)).release();
    },
  );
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
