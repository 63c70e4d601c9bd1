import {
  inspectLog,
  type JournalComponents,
  type JournalSettings,
  LogError,
  openJournal,
  openLog,
  readJournal,
} from '@commitlog/log';
import { LockedError } from '@commitlog/runtime';
import { SeededRandom } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { runSeed } from '../../sim/journal/run.js';
import { nextTurn } from '../slow-files.js';
import { batchOf, refused, valuesOf, World } from '../world.js';

const journalPath = '/node/JOURNAL';

async function node(
  settings: Partial<JournalSettings> = {},
  more: Partial<JournalComponents> = {},
  world = new World(),
) {
  const { disk, clock } = world;
  const components = { files: disk.files, clock };
  await disk.files.makeDirectory('/node');
  const journal = await openJournal({ dir: '/node', bytes: 1 << 20, ...settings }, { ...components, ...more });
  const open = (name: string) => openLog({ dir: `/node/${name}` }, { ...components, journal });
  const logs = await Promise.all(['a', 'b', 'c'].map(open));
  /** Runs the timers of this moment, and those that they set. */
  const settle = async (): Promise<void> => {
    for (await nextTurn(); clock.nextTimerMs() === clock.monotonicMs(); await nextTurn()) clock.advance(0);
  };
  const append = async (value: string, to = logs) => {
    const appends = Promise.allSettled(to.map((log) => log.append(batchOf(value))));
    await settle();
    return (await appends).map((each) => (each.status === 'fulfilled' ? 'stored' : each.reason.code));
  };
  const syncsOf = async (run: () => Promise<unknown>): Promise<string[]> => {
    const paths: string[] = [];
    disk.onOperation = ({ method, path }) => {
      if (method === 'sync') paths.push(path);
    };
    await run();
    return paths;
  };
  return { world, disk, clock, journal, logs, open, append, settle, syncsOf };
}

async function busyNode(more: Partial<JournalComponents> = {}) {
  const started = await node({ overlapsMin: 0 }, more);
  await started.append('first');
  expect(started.journal.isInUse).toBe(true);
  return started;
}

it('makes the appends of all logs durable with one fsync', async () => {
  const { disk, append, syncsOf } = await busyNode();
  expect(await syncsOf(() => append('second'))).toEqual([journalPath]);
  const after = await node({}, {}, new World(disk.crash('lost', new SeededRandom(1))));
  for (const log of after.logs) expect(await valuesOf(log)).toEqual(['first', 'second']);
});

it('begins only when logs wait for their fsyncs at the same time', async () => {
  const { disk, journal, logs, append } = await node();
  for (let count = 0; count < 50; count += 1) await append('alone', [logs[count % 3]!]);
  expect(disk.paths()).not.toContain(journalPath);
  for (let count = 0; count < 8; count += 1) await append('together');
  expect(journal.isInUse).toBe(true);
});

it('syncs the segment for a large group', async () => {
  const { logs, append, syncsOf } = await busyNode();
  const syncs = await syncsOf(() => append('x'.repeat(70_000), [logs[0]!]));
  expect(syncs).toEqual([expect.stringMatching(/^\/node\/a\/.*\.log$/)]);
});

it('has no timer left once its records are erased', async () => {
  const { disk, clock, append, settle } = await busyNode();
  await append('secret');
  const hasSecret = () => Buffer.from(disk.bytesOf(journalPath)).includes('secret');
  expect(hasSecret()).toBe(true);
  for (let seconds = 0; seconds < 60; seconds += 1) {
    clock.advance(1000);
    await settle();
  }
  expect([hasSecret(), clock.nextTimerMs()]).toEqual([false, undefined]);
});

it('goes on without the journal after a failed write, and begins again later', async () => {
  const problems: string[] = [];
  const { disk, clock, journal, append } = await busyNode({ onProblem: ({ code }) => void problems.push(code) });
  disk.inject({ method: 'write', path: journalPath, code: 'ENOSPC' });
  expect(await append('second')).toEqual(['stored', 'stored', 'stored']);
  await append('third');
  expect([problems, journal.isInUse, disk.paths().includes(journalPath)]).toEqual([['no-space'], false, false]);
  clock.advance(30_000);
  await append('fourth');
  expect(journal.isInUse).toBe(true);
});

it('says that it lacks space, and begins when there is enough', async () => {
  const problems: string[] = [];
  const onProblem = ({ message }: Error): void => void problems.push(message);
  const { disk, clock, journal, append } = await node({ overlapsMin: 0 }, { onProblem });
  disk.capacityBytes = 4 << 20;
  for (const value of ['first', 'second']) expect(await append(value)).toEqual(['stored', 'stored', 'stored']);
  expect([problems, journal.isInUse]).toEqual([[expect.stringContaining('expected 8388608 free bytes')], false]);
  disk.capacityBytes = 16 << 20;
  clock.advance(30_000);
  await append('third');
  expect(journal.isInUse).toBe(true);
});

it('opens no log after a failed fsync, and keeps its file for the next start', async () => {
  const failures: string[] = [];
  const { disk, journal, logs, open, append } = await busyNode({ onFailed: ({ code }) => void failures.push(code) });
  await append('second');
  disk.inject({ method: 'sync', path: journalPath, code: 'EIO' });
  expect(await append('third')).toEqual(['fenced', 'fenced', 'fenced']);
  expect(failures).toEqual(['fenced']);
  await refused(logs[0]!.close(), 'fenced');
  await refused(open('a'), 'fenced');
  await journal.close();
  const after = await node({}, {}, new World(disk.crash('lost', new SeededRandom(1))));
  for (const log of after.logs) expect(await valuesOf(log)).toEqual(['first', 'second']);
});

it('goes on when a log is fenced for another reason than its segment', async () => {
  const { disk, journal, logs, open, append } = await busyNode();
  await append('second');
  disk.inject({ method: 'syncDirectory', path: '/node/a', code: 'EMFILE', after: 1 });
  await refused(logs[0]!.trimBefore(2), 'fenced');
  await append('third', logs.slice(1));
  disk.inject({ method: 'sync', path: '/node/b/HARDSTATE', code: 'EIO' });
  await refused(logs[1]!.saveHardState({ ...logs[1]!.hardState, term: 2 }), 'fenced');
  const closing = Promise.all([logs[0]!.close(), logs[1]!.close()]);
  expect(await append('fourth', logs.slice(2))).toEqual(['stored']);
  await closing;
  expect(journal.isInUse).toBe(true);
  expect(await valuesOf(await open('b'))).toEqual(['first', 'second', 'third']);
});

it('refuses another storage id, under which a replay would not find the log', async () => {
  const [log] = (await node()).logs;
  await refused(log!.saveHardState({ ...log!.hardState, storageId: 'f'.repeat(32) }), 'settings');
});

it('refuses to start without an expected journal, or with an unreadable one', async () => {
  expect((await refused(node({ isExpected: true }), 'corrupt')).message).toContain('JOURNAL is missing');
  const { disk, append } = await busyNode();
  await append('second');
  const killed = disk.clone();
  killed.inject({ method: 'read', path: journalPath, code: 'EIO' });
  expect((await refused(node({}, {}, new World(killed)), 'corrupt')).message).toContain('EIO');
  expect(killed.paths()).toContain(journalPath);
});

it('leaves a log alone that has taken the place of a closed one', async () => {
  const { disk, clock, logs, append, settle } = await busyNode();
  await append('second');
  const closing = logs[0]!.close();
  await settle();
  await closing;
  for (const name of await disk.files.list('/node/a')) await disk.files.remove(`/node/a/${name}`);
  const successor = await openLog({ dir: '/node/a' }, { files: disk.files, clock });
  await successor.append(batchOf('x'.repeat(500)));
  await successor.close();
  const after = await node({}, {}, new World(disk.crash('lost', new SeededRandom(1))));
  expect(await valuesOf(after.logs[0]!)).toEqual(['x'.repeat(500)]);
});

it('tells its owner not to expect an emptied file before it fills that again', async () => {
  const uses: boolean[] = [];
  const onUse = async (isInUse: boolean) => {
    if (uses.push(isInUse) === 2) throw new LogError('no-space', 'the disk is full');
  };
  const { disk, clock, append } = await busyNode({ onUse });
  disk.inject({ method: 'write', path: journalPath, code: 'ENOSPC' });
  await append('second');
  const restarted = await node({ isExpected: true }, {}, new World(disk.crash('lost', new SeededRandom(1))));
  expect(await valuesOf(restarted.logs[0]!)).toEqual(['first', 'second']);
  clock.advance(30_000);
  await append('third');
  expect(uses).toEqual([true, false, false, true]);
});

it('shows a tool where a log ends with the journal, or why that is not applied', async () => {
  const { disk, append } = await busyNode();
  await append('second');
  const { files } = disk.crash('lost', new SeededRandom(1));
  const journal = await readJournal({ dir: '/node' }, { files });
  expect((await inspectLog({ dir: '/node/a' }, { files, journal })).replayedEnd?.nextOffset).toBe(2);
  const requireUnlocked = () => Promise.reject(new LockedError('/node', 'process 7'));
  const { skipped } = await readJournal({ dir: '/node' }, { files: Object.assign(files, { requireUnlocked }) });
  expect([journal.skipped, skipped]).toEqual([undefined, expect.stringContaining('process 7')]);
});

it('reports a journal that is cut anywhere before its only round, a second later', async () => {
  const { disk, clock, append, settle } = await busyNode();
  await append('second');
  clock.advance(1000);
  await settle();
  for (const bytes of [0, 100, 4096, 8192, 12_000]) {
    const crashed = disk.crash('lost', new SeededRandom(1));
    crashed.place(journalPath, crashed.bytesOf(journalPath).subarray(0, bytes));
    await refused(node({ isExpected: true }, {}, new World(crashed)), 'corrupt');
  }
});

it('refuses a log outside its directory, and settings out of range', async () => {
  const { open } = await node();
  expect((await refused(open('../other'), 'settings')).message).toContain('below that of the journal');
  await refused(node({ bytes: 4096 }), 'settings');
});

it('loses nothing in a short simulation', async () => {
  const { violation, acknowledged, crashStates } = await runSeed('quick', { drain: nextTurn });
  expect(violation).toBeNull();
  expect(Math.min(acknowledged, crashStates)).toBeGreaterThan(20);
});
