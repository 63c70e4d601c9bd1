import type { RetentionPolicy } from '@commitlog/log';
import { expect, test, vi } from 'vitest';
import type { CarriedLog } from '../../src/index.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

/** About 18 of the batches below fill a segment. */
const settings = { carriesLogs: true, carriedRangeBytes: 2048, retention: { bytesMax: 10_000, checkMs: 1000 } };

async function fill(logs: Logs, id: string, count: number): Promise<void> {
  for (let at = 0; at < count; at += 1) {
    const log = (await logs.leading()).carried(id);
    await logs.settled(log.append(batchOf([`${at}`.padEnd(300, '.')])));
  }
}

function sizes(logs: Logs): number[] {
  return logs.logs.map((log) => log?.describe().bytes ?? 0);
}

async function untilSmall(logs: Logs): Promise<void> {
  await logs.until('segments are removed', () => Math.max(...sizes(logs)) < 25_000);
}

/** Damages the record with this text on one member. */
function damage(logs: Logs, at: number, text: string): void {
  const disk = logs.disks[at]!;
  const placeIn = (path: string): number => Buffer.from(disk.bytesOf(path)).indexOf(text);
  const segment = disk.paths().find((path) => path.endsWith('.log') && placeIn(path) >= 0)!;
  disk.flipBit(segment, 8 * placeIn(segment));
}

async function numbersIn(log: CarriedLog): Promise<string[]> {
  return (await valuesIn(log)).map((value) => value.replace(/\.*$/, ''));
}

test('removes the segments that no log needs, and keeps old records of the others', async () => {
  const logs = await new Logs('compaction', settings).startAll();
  await logs.settled((await logs.leading()).carried('old').append(batchOf(['a', 'b'])));
  await fill(logs, 'busy', 50);
  const away = ((await logs.leader()) + 1) % 3;
  await logs.settle();
  await logs.cutPower(away);
  await fill(logs, 'busy', 50);
  expect(Math.max(...sizes(logs))).toBeGreaterThan(40_000);
  await logs.settled((await logs.leading()).carried('busy').trim(97));
  await untilSmall(logs);
  // This member receives a snapshot, because the others have removed what it lacks.
  await logs.startAll();
  await logs.settle();
  const expectAll = async (): Promise<void> => {
    for (const log of logs.logs) {
      expect(await valuesIn(log!.carried('old'))).toEqual(['0 a', '1 b']);
      expect(await numbersIn(log!.carried('busy'))).toEqual(['97 47', '98 48', '99 49']);
    }
  };
  await expectAll();
  for (const at of logs.logs.keys()) await logs.cutPower(at);
  await logs.startAll();
  await logs.settled((await logs.leading()).confirm());
  await logs.settle();
  await expectAll();
  const appended = await logs.settled((await logs.leading()).carried('old').append(batchOf(['c'])));
  expect(appended.baseOffset).toBe(2);
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('applies the retention settings of each log', async () => {
  const policies: Readonly<Record<string, RetentionPolicy>> = {
    short: { ageMsMax: 60_000 },
    small: { bytesMax: 2000 },
  };
  const carriedRetention = (id: string): RetentionPolicy => policies[id] ?? {};
  const logs = await new Logs('retention', { ...settings, carriedRetention }).startAll();
  for (const id of ['short', 'small', 'all']) await fill(logs, id, 10);
  await logs.until('the small log is trimmed', () => logs.logs.every((log) => log!.carried('small').firstOffset > 0));
  const group = await logs.leading();
  expect(group.carried('small').describe().bytes).toBeLessThan(2500);
  expect([group.carried('short').firstOffset, group.carried('all').firstOffset]).toEqual([0, 0]);
  await logs.pass(60_000);
  const isEmpty = (): boolean => logs.logs.every((log) => log!.carried('short').firstOffset === 10);
  await logs.until('the old records are removed', isEmpty);
  expect(logs.logs.map((log) => log!.carried('all').firstOffset)).toEqual([0, 0, 0]);
  // A log without records is left alone.
  await logs.settle();
  const { lastIndex } = (await logs.leading()).member.status;
  await logs.pass(5000);
  expect((await logs.leading()).member.status.lastIndex).toBe(lastIndex);
  await logs.stop();
});

test('applies the retention settings of other logs while that fails for one log', async () => {
  const carriedRetention = (): RetentionPolicy => ({ bytesMax: 2000 });
  const logs = await new Logs('failed retention', { ...settings, carriedRetention }).startAll();
  const group = await logs.leading();
  const retain = vi.spyOn(group.carried('old'), 'retain').mockRejectedValue(new Error('a batch is damaged'));
  for (const id of ['old', 'busy']) await fill(logs, id, 20);
  await logs.until('the other log is trimmed', () => group.carried('busy').firstOffset > 0);
  expect(retain).toHaveBeenCalled();
  await logs.stop();
});

test('repairs a damaged batch that a move reads', async () => {
  const logs = await new Logs('damaged move', { carriesLogs: true }).startAll();
  await logs.settled((await logs.leading()).carried('old').append(batchOf(['precious'])));
  await fill(logs, 'busy', 40);
  await logs.settle();
  const at = ((await logs.leader()) + 1) % 3;
  damage(logs, at, 'precious');
  const prepare = () => logs.settled(logs.logs[at]!.carried('old').prepareMove(new AbortController().signal));
  await expect(prepare()).rejects.toMatchObject({ code: 'damaged' });
  await logs.pass(2000);
  await expect(prepare()).resolves.toBeDefined();
  await logs.stop();
});

test('repairs a damaged batch that compaction reads, and then frees the segments', async () => {
  const logs = await new Logs('damaged copy', settings).startAll();
  await logs.settled((await logs.leading()).carried('old').append(batchOf(['precious'])));
  await fill(logs, 'busy', 100);
  await logs.settle();
  damage(logs, await logs.leader(), 'precious');
  await logs.settled((await logs.leading()).carried('busy').trim(100));
  await untilSmall(logs);
  for (const log of logs.logs) expect(await valuesIn(log!.carried('old'))).toEqual(['0 precious']);
  await logs.stop();
});

test('removes a log, ends its readers, and frees its segments', async () => {
  const logs = await new Logs('removal', settings).startAll();
  await logs.settled((await logs.leading()).carried('old').append(batchOf(['a'])));
  await fill(logs, 'busy', 100);
  const group = await logs.leading();
  const reading = group.carried('busy').records({ from: 'end', follow: true }).next();
  const ended = reading.catch((error: unknown) => error);
  await logs.pass(10);
  await logs.settled(group.carried('busy').remove());
  expect(await ended).toMatchObject({ code: 'closed' });
  await untilSmall(logs);
  await logs.settle();
  for (const log of logs.logs) {
    expect(log!.carried('busy').endOffset).toBe(0);
    expect(await valuesIn(log!.carried('old'))).toEqual(['0 a']);
  }
  await logs.stop();
});

test('ends a slow reader of a removed log whose segments are gone', async () => {
  const logs = await new Logs('slow reader', settings).startAll();
  await fill(logs, 'busy', 100);
  const busy = (await logs.leading()).carried('busy');
  const records = busy.records({ from: 'start', maxBytes: 1 });
  await logs.settled(records.next());
  await logs.settled(busy.remove());
  await untilSmall(logs);
  await expect(logs.settled(records.next())).rejects.toMatchObject({ code: 'closed' });
  await logs.stop();
});

test('does not trim the log of a group that carries others', async () => {
  const logs = await new Logs('own', settings).startAll();
  const group = await logs.leading();
  await logs.settled(group.append(batchOf(['own'])));
  await logs.settled(group.carried('tea').append(batchOf(['a'])));
  await expect(group.trim(1)).rejects.toMatchObject({ code: 'invalid' });
  await logs.stop();
});

test('does not trim the log of a group before its carried batches are applied', async () => {
  const logs = await new Logs('own, restarted', settings).startAll();
  const first = await logs.leading();
  await logs.settled(first.append(batchOf(['own'])));
  await logs.settled(first.carried('tea').append(batchOf(['a'])));
  for (const at of logs.logs.keys()) await logs.cutPower(at);
  await logs.startAll();
  let trimmed: Promise<unknown> | undefined;
  logs.network.onPacket = () => {
    trimmed ??= logs.logs
      .find((log) => log!.member.isLeader)
      ?.trim(1)
      .catch((error: unknown) => error);
  };
  await logs.until('a leader trims', () => trimmed !== undefined);
  await logs.settled(trimmed!);
  await logs.settle();
  for (const log of logs.logs) expect(await logs.settled(valuesIn(log!.carried('tea')))).toEqual(['0 a']);
  expect(await trimmed).toMatchObject({ code: 'invalid' });
  await logs.stop();
});

test('refuses to start without the state of the logs', async () => {
  const logs = await new Logs('lost', settings).startAll();
  await logs.settled((await logs.leading()).carried('old').append(batchOf(['a'])));
  await fill(logs, 'busy', 100);
  await logs.settled((await logs.leading()).carried('busy').trim(100));
  await untilSmall(logs);
  await logs.settle();
  await logs.cutPower(0, 'kept');
  const { files } = logs.disks[0]!;
  await files.remove('/member/SNAPSHOT');
  for (const name of await files.list('/member/log')) {
    if (name.startsWith('CHECKPOINT')) await files.remove(`/member/log/${name}`);
  }
  await expect(logs.start(0)).rejects.toMatchObject({ code: 'ERR_RAFT_STORAGE' });
  await logs.stop();
});
