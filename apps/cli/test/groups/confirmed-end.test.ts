import { setImmediate } from 'node:timers/promises';
import { type Commitlog, CommitlogError, type GroupLogDescription, type LogDescription } from '@commitlog/client';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { ConfirmedEnd } from '../../src/groups/confirmed-end.js';

/** A log as the catalog, the coordinator and the consumer see it. This member is `me`. */
type Log = Partial<GroupLogDescription & LogDescription> & { isPrinting?: boolean; blockedBy?: object };

/** Runs a member with a deadline of 2 s in simulated time. */
async function outcomeOf(logsAt: (ms: number) => Record<string, Log>, isClusterDown = false) {
  const clock = new SimulatedClock();
  const logs = () => Object.entries(logsAt(clock.monotonicMs())).map(([log, state]) => ({ log, name: log, ...state }));
  const down = () => Promise.reject(new CommitlogError('UNAVAILABLE', 'no server', { retryable: true }));
  const describe = isClusterDown ? down : async () => ({ logs: logs().filter(({ cursor }) => cursor !== undefined) });
  // The check of a permission aborts the read of an unavailable log before its deadline.
  const get = () => Promise.reject(new CommitlogError('ABORTED', 'aborted'));
  const read = (name: string) => ({
    blockedBy: logsAt(clock.monotonicMs())[name]?.blockedBy,
    batches: () => ({ [Symbol.asyncIterator]: () => ({ next: isClusterDown ? down : async () => ({ done: true }) }) }),
    close: async () => {},
  });
  const log = (name: string) => ({ get, read: () => read(name) });
  const client = { logs: { list: logs }, groups: { describe }, log } as unknown as Commitlog;
  const consumer = {
    memberId: 'me',
    get logs() {
      const own = logs().filter(({ memberId }) => memberId === 'me');
      return own.map(({ log, cursor = 0, lag }) => ({ log, cursor, lag, isPaused: false }));
    },
  };
  const isPrinting = (log: string) => logsAt(clock.monotonicMs())[log]?.isPrinting === true;
  const end = new ConfirmedEnd({ group: 'g', logs: ['o*'], deadlineMs: 2000 }, { client, consumer, clock, isPrinting });
  end.synced();
  const error = end.reached(new AbortController().signal).catch(({ message }: Error) => message);
  while (clock.runNext()) {
    expect(clock.monotonicMs()).toBeLessThan(60_000);
    await setImmediate();
  }
  return { ms: clock.monotonicMs(), error: await error };
}

const own = (cursor: number, end: number): Log => ({ memberId: 'me', cursor, end, lag: end - cursor });
const done = own(5, 5);
const ofOther: Log = { memberId: 'other', cursor: 0, end: 5 };

it.each<[string, number, (ms: number) => Log]>([
  ['ends when the leader has no further record', 500, () => done],
  ['ignores a dead-letter log', 500, () => ({ deadLettersOf: '1' })],
  ['ignores a log that a former member has finished', 500, () => ({ cursor: 5, end: 5 })],
  ['waits for a follower that is behind', 1500, (ms) => (ms < 1500 ? { ...done, end: 6 } : own(6, 6))],
  ['waits for a log that is assigned late', 1500, (ms) => (ms < 1500 ? {} : done)],
  ['waits for a long log', 20_000, (ms) => own(ms, 20_000)],
  ['waits for a slow output', 20_000, (ms) => (ms < 20_000 ? { ...own(0, 5), isPrinting: true } : done)],
  ['waits for the log of a dead member', 3000, (ms) => (ms < 3000 ? ofOther : done)],
  ['leaves a log to a member that is alive', 5000, () => ofOther],
  ['ends although a producer keeps appending', 1500, (ms) => own(ms, ms + 1)],
])('%s', async (_, ms, logAt) => {
  expect(await outcomeOf((nowMs) => ({ o1: done, o2: logAt(nowMs) }))).toEqual({ ms });
});

it('ends when other members have all logs', async () => {
  expect(await outcomeOf(() => ({ o1: ofOther }))).toEqual({ ms: 5000 });
});

it.each<[string, Log, string]>([
  ['is never assigned', {}, 'cannot read'],
  ['has a cursor but no owner', { cursor: 0 }, 'cannot read'],
  ['is assigned but down', { memberId: 'me', cursor: 0 }, 'cannot read'],
  ['stops before its end', own(2, 5), 'cannot read'],
  ['has no leader', { memberId: 'me', cursor: 5, lag: 0 }, 'no leader could confirm the end of'],
])('names a log that %s, while another one keeps growing', async (_, log, problem) => {
  const { ms, error } = await outcomeOf((nowMs) => ({ o1: own(nowMs, nowMs), o2: log }));
  expect(error).toContain(`${problem} 1 log ("o2")`);
  expect(ms).toBeGreaterThanOrEqual(2000);
});

it('names the transaction that holds a log back', async () => {
  const blockedBy = { id: 'pay', firstOffset: 2, deadlineMs: 0 };
  const { error } = await outcomeOf(() => ({ o1: { ...own(2, 5), blockedBy } }));
  expect(error).toContain('In "o1", the open transaction "pay" holds back the records from offset 2 on');
});

it('fails when the cluster stops answering', async () => {
  expect((await outcomeOf(() => ({ o1: own(2, 5) }), true)).error).toContain('("o1"): no server');
});
