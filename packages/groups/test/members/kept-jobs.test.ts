import { encodeProgress, groupsV1 } from '@commitlog/api';
import { expect, test } from 'vitest';
import { replayIdOf } from '../../src/members/replay-members.js';
import { TestGroups } from '../groups.js';

const byKey = { progressFormat: 'key/1', takesNotes: true, takesReplays: true };

/** A member that leaves while one job runs, in its log or in the replay of that log. */
async function keeping({ isInReplay = false, abilities = byKey, lane = 7 }) {
  const job = { offset: 3, lane };
  const groups = await TestGroups.open(['orders/0']);
  const { system, coordinator } = groups;
  const member = groups.member(abilities);
  const [source] = (await member.sync()).logs;
  const group = coordinator.parts.rounds.current('billing')!;
  const letters = await system.result(system.catalog.openDeadLetters(source!.logId));
  groups.logs.set(letters.name, { start: 0, end: 9 });
  if (isInReplay) group.setReplayEnd(source!.logId, letters.id, 9);
  await member.sync();
  const { logs } = await member.sync();
  const { logId, epoch } = logs.find((log) => log.logId === (isInReplay ? replayIdOf(letters.id) : source!.logId))!;
  const lanes = [{ hash: job.lane, offset: job.offset, retry: undefined }];
  const progress = { ...encodeProgress({ front: 9, lanes }), front: 9n, sequence: 1 };
  const keptJobs = [{ offset: BigInt(job.offset), lane: BigInt(job.lane) }];
  const held = logs.map((log) =>
    groupsV1.HeldLog.fromPartial({
      logId: log.logId,
      epoch: log.epoch,
      isReleased: true,
      ...(log.logId === logId && { progress, keptJobs }),
    }),
  );
  const leaving = { ...member.request, isLeaving: true, keepsReplay: isInReplay };
  await groups.ask({ ...leaving, held });
  return {
    groups,
    skip: () => group.decide(logId, job, { kind: 'dead-letter', attempts: 1 }),
    end: (kind: string) => {
      const ended = { logId, epoch, offset: BigInt(job.offset), outcome: { kind, attempts: 2 } };
      return groups.ask({ ...leaving, endedJobs: [ended] });
    },
  };
}

test.each([
  ['retry', 'dead-letter'],
  ['handled', 'handled'],
])('a skipped job whose kept attempt ends with %s has the note %s', async (outcome, kind) => {
  const { groups, skip, end } = await keeping({ isInReplay: false });
  skip();
  await end(outcome);
  const { logs } = await groups.member(byKey).sync();
  expect(logs[0]!.jobs).toMatchObject({ busyLanes: [], notes: [{ outcome: { kind } }] });
});

test.each([
  ['key/1', 7, [7n]],
  ['key-or-record/1', 2 ** 47, [2n ** 47n]],
  ['key-or-record/1', 3, []],
])('tells the next owner of a log which keys are busy in its replay: %s, %i', async (progressFormat, lane, busy) => {
  const abilities = { ...byKey, progressFormat };
  const { groups } = await keeping({ isInReplay: true, abilities, lane });
  const { logs } = await groups.member(abilities).sync();
  expect(logs[0]!.jobs?.busyLanes ?? []).toEqual(busy);
});

test.each([
  { progressFormat: 'log/1', takesNotes: true },
  { progressFormat: 'key/1', takesNotes: false },
  { progressFormat: undefined, takesNotes: false },
])('an owner with %o waits for a kept job in the replay of its log', async (abilities) => {
  const { groups, end } = await keeping({ isInReplay: true });
  const next = groups.member({ ...byKey, ...abilities });
  await next.sync();
  expect(next.logs).toEqual([]);
  await end('handled');
  await next.sync();
  expect(next.logs).toEqual(['orders/0']);
});

test('keeps the lane of a running letter busy after its replay has ended', async () => {
  const { groups, end } = await keeping({ isInReplay: true });
  const next = groups.member(byKey);
  await next.sync();
  const held = (await next.sync()).logs.map(({ logId, epoch, replay }) =>
    groupsV1.HeldLog.fromPartial({ logId, epoch, cursor: replay && 9n }),
  );
  expect(held).toHaveLength(2);
  const busyLanes = async () => {
    const { logs } = await groups.ask({ ...next.request, held });
    return logs.find(({ replay }) => replay === undefined)!.jobs?.busyLanes;
  };
  expect([await busyLanes(), await busyLanes()]).toEqual([[7n], [7n]]);
  await end('handled');
  expect(await busyLanes()).toBeUndefined();
});
