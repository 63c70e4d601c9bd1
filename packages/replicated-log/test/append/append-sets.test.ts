import type { RaftGroup } from '@commitlog/raft';
import { expect, it, vi } from 'vitest';
import { batchOf, Logs, valuesIn } from '../logs.js';

it('proposes the appends of one turn together', async () => {
  const logs = new Logs('sets');
  const log = logs.logs[await (await logs.startAll()).leader()]!;
  await logs.settled(log.append(batchOf(['first'])));
  const proposeAll = vi.spyOn(log.member as RaftGroup, 'proposeAll');
  await logs.settled(Promise.all(['a', 'b', 'c'].map((value) => log.append(batchOf([value])))));
  expect(proposeAll.mock.calls.map(([entries]) => entries.length)).toEqual([3]);
  expect(await valuesIn(log)).toEqual(['0 first', '1 a', '2 b', '3 c']);
  await logs.stop();
});

it('proposes a set at once when its caller says that it is complete', async () => {
  const logs = new Logs('sets');
  const log = logs.logs[await (await logs.startAll()).leader()]!;
  await logs.settled(log.append(batchOf(['first'])));
  const { lastIndex } = log.member.status;
  const appends = ['a', 'b'].map((value) => log.append(batchOf([value])));
  log.proposeAppends();
  expect(log.member.status.lastIndex).toBe(lastIndex + 2);
  await logs.settled(Promise.all(appends));
  await logs.stop();
});
