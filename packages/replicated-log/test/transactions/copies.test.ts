import { memberId, RaftHost } from '@commitlog/raft';
import { expect, test, vi } from 'vitest';
import { decodeState, moveLog, ReplicatedLog, SnapshotFile, storedExtent } from '../../src/index.js';
import { ArchivedLogs } from '../archiving/archived-logs.js';
import { KeyedLogs } from '../compaction/keyed-logs.js';
import { Logs } from '../logs.js';
import { served, Transactional, writePlain } from './transactional.js';

/* Everything that copies records out of Raft's log must leave the uncommitted ones behind. */

test('a compaction lets neither aborted nor open records replace a value', async () => {
  const logs = await new KeyedLogs('compacted', { pageRanges: 1 }).startAll();
  const log = await logs.leading();
  const a = new Transactional(logs, log, 'a');
  await logs.write('k=1 k=2');
  for (const text of ['k=3', 'k']) await a.run('abort', text);
  await logs.write('m=1');
  await a.begin('m=2');
  const { since } = await logs.settled(log.compact());
  await logs.pass(500);
  expect(await logs.settled(log.compact(since))).toMatchObject({ isDone: false, running: { phase: 'waiting' } });
  expect(logs.runs).toEqual(['done']);
  await a.mark('abort');
  expect(await logs.compact()).toMatchObject({ isDone: true });
  expect(await logs.served({ uncommitted: true })).toBe('1:k=2 4:m=1');
  await logs.finish();
});

test('a compaction by itself ends before an open transaction', async () => {
  const logs = new KeyedLogs('open', { compaction: { newBytesMin: 1 }, retention: { checkMs: 50 } });
  await logs.startAll();
  logs.policy = undefined;
  const log = await logs.leading();
  const a = new Transactional(logs, log, 'a');
  await logs.write('k=1 k=2');
  await a.begin('k=3');
  logs.policy = { minAgeMs: 0, tombstoneMs: 60_000 };
  await logs.until('a run has ended', () => logs.runs.length > 0);
  // A table is not current until it has reached this offset.
  const { value: slice } = await logs.settled(log.read({ from: 'start' })[Symbol.asyncIterator]().next());
  expect(slice).toMatchObject({ compaction: { historyEnd: 2 } });
  await a.mark('abort');
  expect(await logs.served()).toBe('1:k=2');
  await logs.finish();
});

test('a shortage of space waits for an open transaction, and then compacts its records', async () => {
  const logs = new KeyedLogs('short', { retention: { checkMs: 100 } });
  const isCurrent = vi.spyOn(logs, 'isCurrent');
  const a = new Transactional(logs, await (await logs.startAll()).leading(), 'a');
  await logs.write('m=1');
  await a.begin(...Array.from({ length: 20 }, () => `k=${'.'.repeat(4000)}`));
  for (const disk of logs.disks) disk.capacityBytes = disk.usedBytes + 60_000;
  await logs.until('a run has begun', () => isCurrent.mock.calls.length > 0);
  await a.write(`k=${'.'.repeat(30_000)}`);
  await logs.pass(2000);
  expect(isCurrent).toHaveBeenCalledOnce();
  await a.mark('commit');
  await logs.until('a run has ended', () => logs.runs.length > 0);
  expect(await logs.served()).toMatch(/^0:m=1 21:k=\.+$/);
  await logs.finish();
});

test('the archive gets blanks, and ends before an open transaction', async () => {
  const logs = await new ArchivedLogs('archived', { pageRanges: 1 }).startAll();
  const log = await logs.leading();
  const a = new Transactional(logs, log, 'a');
  for (const outcome of ['abort', 'commit', 'abort'] as const) await a.run(outcome, `a=${outcome}`);
  await a.begin('a=open');
  logs.policy = { afterMs: 1 };
  await logs.until('the decided records are archived', () => log.firstLocalOffset >= 3);
  await logs.pass(1000);
  expect([log.firstLocalOffset, await served(logs, log, { uncommitted: true })]).toEqual([3, '1:a=commit 3:a=open']);
  await logs.stop();
});

test('a log that moves keeps its pages and its open transaction', async () => {
  const logs = await new Logs('moved', { pageRanges: 2 }).startAll();
  const tea = (await logs.leading()).carried('tea');
  let log: ReplicatedLog | undefined;
  const a = new Transactional(logs, () => log ?? tea, 'a');
  for (const outcome of ['abort', 'abort', 'abort', 'commit'] as const) await a.run(outcome, `a=${outcome}`);
  await a.begin();
  await writePlain(logs, tea, 'p=1');
  await a.write('a=open');
  const prepared = await logs.settled(tea.prepareMove(new AbortController().signal));
  await logs.settled(tea.freeze());
  const { clock, random } = logs;
  const host = new RaftHost({}, { clock, transport: logs.network.transport('d') });
  const components = { files: logs.disks[3]!.files, clock, random, host };
  const place = { dir: '/moved', storageId: '1'.repeat(32) };
  const voters = [memberId('d', place.storageId)];
  await logs.settled(moveLog({ ...place, voters, source: prepared.frozen() }, components));
  log = await logs.settled(ReplicatedLog.open({ ...place, id: 'tea', node: 'd' }, components));
  host.start();
  await logs.until('it leads', () => log.member.isLeader);
  expect(await served(logs, log)).toBe('3:a=commit 4:p=1');
  await a.write('a=moved');
  await a.mark('commit');
  expect(await served(logs, log)).toBe('3:a=commit 4:p=1 5:a=open 6:a=moved');
  await log.close();
  expect(logs.disks[3]!.paths()).toContain('/moved/TRANSACTIONS');
  await logs.stop();
});

test('a member does not start without the snapshot that knows its transactions', async () => {
  const logs = await new Logs('lost').startAll();
  const log = await logs.leading();
  const a = new Transactional(logs, log, 'a');
  await a.begin('a=1', 'a=2');
  await a.mark('abort');
  await logs.settled(log.trim(1));
  await logs.settle();
  await logs.pass(500);
  await logs.cutPower(0, 'kept');
  const { files } = logs.disks[0]!;
  const { newest } = await logs.settled(SnapshotFile.open('/member', files));
  expect(decodeState(newest!.data).transactions).toMatchObject({ ranges: [{ firstOffset: 0, endOffset: 2 }] });
  await files.remove('/member/SNAPSHOT');
  await expect(logs.start(0)).rejects.toThrow(/which records of the log are aborted/);
  await expect(storedExtent({ dir: '/member' }, { files, clock: logs.clock })).rejects.toMatchObject({
    code: 'damaged',
  });
  await logs.stop();
});

test('full disks refuse the beginning of a transaction, but not its end', async () => {
  const logs = await new Logs('full').startAll();
  const log = await logs.leading();
  const [a, b] = [new Transactional(logs, log, 'a'), new Transactional(logs, log, 'b')];
  await a.begin('a=1');
  for (const disk of logs.disks) disk.capacityBytes = disk.usedBytes;
  const isFull = (): Promise<boolean> =>
    writePlain(logs, logs.logs.find((each) => each!.member.isLeader) ?? log, `p=${'.'.repeat(4000)}`).then(
      () => false,
      ({ code }) => code === 'no-space',
    );
  for (let tries = 0; !(await isFull()); tries += 1) {
    expect(tries).toBeLessThan(100);
    await logs.pass(50);
  }
  const leader = await logs.leading();
  await expect(logs.settled(leader.mark(b.marker('begin', 1)))).rejects.toMatchObject({ code: 'no-space' });
  await logs.settled(leader.mark(a.marker('commit')));
  expect(await served(logs, leader)).toMatch(/^0:a=1/);
  await logs.stop();
});
