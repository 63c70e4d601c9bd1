import type { MemberSync } from '@commitlog/raft';
import { expect, it, vi } from 'vitest';
import { type ThrottleAlarmsComponents, throttleAlarms } from '../../src/health/throttle-alarms.js';
import type { NamedLog } from '../../src/members/clock-alarms.js';

/** A group that node a leads, and that these nodes throttle. */
function group(id: string, ...slow: string[]): { id: string; sync: MemberSync[] } {
  const sync = ['a', 'b', 'c'].map((node): MemberSync => {
    const member: MemberSync = { member: `${node}@1`, isVoter: true, state: 'in-sync' };
    return slow.includes(node) ? { ...member, isThrottling: true } : member;
  });
  return { id, sync };
}

const log = (name: string, id: string, lastAppendTimeMs?: number): NamedLog =>
  [{ name }, { member: { id }, describe: () => ({ lastAppendTimeMs }) }] as unknown as NamedLog;

const messagesOf = (groups: ThrottleAlarmsComponents['groups'], logs: NamedLog[]): string[] =>
  throttleAlarms({ groups, logs: () => logs, liveness: { isRunning: () => true } }).map(({ message }) => message);

it('names the follower, the log and the setting', () => {
  const logs = () => [log('orders', 'g1'), log('clicks', 'g2')];
  expect(
    throttleAlarms({ groups: [group('g1', 'c'), group('g2')], logs, liveness: { isRunning: () => true } }),
  ).toEqual([
    {
      kind: 'slow-follower',
      message: expect.stringMatching(/the log "orders", because the follower c .* raft\.wait-for-followers to false/),
      isWarning: true,
    },
  ]);
});

it('has one warning for each follower', () => {
  const groups = [group('g1', 'c'), group('g2', 'c'), group('system', 'b')];
  expect(messagesOf(groups, [log('orders', 'g1'), log('clicks', 'g2')])).toEqual([
    expect.stringContaining('to the system group, because the follower b'),
    expect.stringContaining('to the logs "clicks", "orders", because the follower c'),
  ]);
});

it('names the small logs with the newest appends, and counts the others', () => {
  const logs = [undefined, 5, 1, 9, 7].map((atMs, at) => log(`chat/${at}`, 'carrier', atMs));
  expect(messagesOf([group('carrier', 'c')], logs)).toEqual([
    expect.stringContaining('the logs "chat/1", "chat/3", "chat/4" and 2 more,'),
  ]);
});

it('ignores a follower that is down, and reads no logs without a warning', () => {
  const logs = vi.fn<() => NamedLog[]>(() => []);
  expect(
    throttleAlarms({ groups: [group('g1', 'c'), group('g2')], logs, liveness: { isRunning: (node) => node !== 'c' } }),
  ).toEqual([]);
  expect(logs).not.toHaveBeenCalled();
});

it('ignores the group of a deleted log', () => {
  expect(messagesOf([group('g1', 'c')], [])).toEqual([]);
});
