import { ApiError, encodeProgress, groupsV1, keptJobsMax, type Principal } from '@commitlog/api';
import type { Session } from '@commitlog/broker';
import { encodeBatch } from '@commitlog/record';
import { expect, test, vi } from 'vitest';
import { JobAdministration } from '../../src/administration/job-administration.js';
import { TestGroups } from '../groups.js';

const isAllowed = ({ subject }: Principal & { subject?: string }, action: string, _name?: string, kind?: string) =>
  subject === 'worker' || (kind === 'group' && action === (subject === 'monitor' ? 'describe' : 'admin'));
const security = {
  authenticator: { authenticate: () => ({ refused: 'unused' }) },
  authorizer: { isAllowed, onChange: () => () => {} },
};
const retry = { attempts: 2, dueAtMs: 5000, isPostponed: false };

/** A member with two logs. In each, the offsets 0 and 1 wait, and 2 runs. */
async function waiting({ takesNotes = true, progressFormat = 'record/1' } = {}) {
  const groups = await TestGroups.open(['orders/0', 'orders/1'], security);
  const { system, coordinator } = groups;
  const member = groups.member({ progressFormat, takesNotes });
  const lanes = [0, 1, 2].map((offset) => ({ hash: offset, offset, retry: offset < 2 ? retry : undefined }));
  const progress = { ...encodeProgress({ front: 9, lanes }), front: 9n, sequence: 1 };
  const retryErrors = [{ offset: 0n, error: 'x'.repeat(9000) }];
  const { logs } = await member.sync();
  const held = logs.map(({ logId, epoch }) => groupsV1.HeldLog.fromPartial({ logId, epoch, progress, retryErrors }));
  await groups.ask({ ...member.request, held });
  const read = vi.fn<() => unknown>(() => [
    { bytes: encodeBatch([{ key: Buffer.alloc(2000), value: Buffer.alloc(1) }]) },
  ]);
  const jobs = new JobAdministration({
    ...coordinator.parts,
    broker: { session: () => ({ read, close() {} }) as unknown as Session },
    principal: { kind: 'client', subject: 'node' },
    clock: system.clock,
    features: { has: (feature) => feature !== 'orderedConcurrency' },
  });
  const { signal } = new AbortController();
  const as = (subject: string) => ({
    principal: { kind: 'client', subject } as const,
    signal,
    deadlineMs: system.clock.wallMs() + 2000,
  });
  return {
    read,
    group: coordinator.parts.rounds.current('billing')!,
    list: (request: Partial<groupsV1.ListJobsRequest> = {}, subject = 'worker') =>
      system.result(jobs.list({ group: 'billing', logs: [], after: '', limit: 0, ...request }, as(subject))),
    decide: (verb: 'retry' | 'skip', job: Partial<groupsV1.SkipJobRequest> = {}, subject = 'worker') =>
      system.result(jobs[verb]({ group: 'billing', log: 'orders/0', offset: 0n, ...job }, as(subject))),
  };
}

test('lists the waiting jobs in pages', async () => {
  const { list } = await waiting();
  const first = await list({ limit: 3 });
  expect(first.jobs.map(({ log, offset }) => `${log} ${offset}`)).toEqual(['orders/0 0', 'orders/0 1', 'orders/1 0']);
  const last = { log: 'orders/1', offset: 1n, attempts: 2, dueAtMs: 5000n };
  expect(await list({ after: first.next, limit: 1 })).toMatchObject({ jobs: [last], next: '' });
  expect((await list({ logs: ['orders/1'] })).jobs).toMatchObject([{ log: 'orders/1' }, last]);
});

test('cuts keys and errors, and shows them only to callers that may consume the log', async () => {
  const { list } = await waiting();
  expect((await list()).jobs[0]).toMatchObject({ key: Buffer.alloc(1024), error: `${'x'.repeat(499)}…` });
  for (const subject of ['operator', 'monitor']) {
    expect((await list({}, subject)).jobs[0]).toMatchObject({ attempts: 2, key: undefined, error: undefined });
  }
});

test('lists jobs without keys if their logs fail or hang', async () => {
  const { list, read } = await waiting();
  read.mockImplementationOnce(() => [Promise.reject(new ApiError('NO_LEADER', 'the log has no leader'))]);
  read.mockImplementationOnce(() => [new Promise(() => {})]);
  expect((await list()).jobs).toMatchObject(Array(4).fill({ key: undefined }));
});

test.each(['retry', 'skip'] as const)('%s needs admin for the group, and consume for the log', async (verb) => {
  const { decide } = await waiting();
  await expect(decide(verb, {}, 'monitor')).rejects.toThrow('may not admin on group "billing"');
  await expect(decide(verb, {}, 'operator')).rejects.toThrow('may not consume on log "orders/0"');
});

test('refuses a job that does not wait', async () => {
  const { decide } = await waiting();
  for (const offset of [2n, 3n, 99n])
    await expect(decide('skip', { offset })).rejects.toThrow('expected a job that waits');
  await expect(decide('skip', { log: 'orders' })).rejects.toThrow('expected a log or a single partition');
  await decide('skip');
  await expect(decide('retry')).rejects.toThrow('found a skipped one');
});

test.each([
  [{ takesNotes: false }, 'cannot retry or skip single jobs'],
  [{ progressFormat: 'key-or-record/1' }, '`commitlog cluster finalize`'],
])('lists jobs, but refuses decisions with %o', async (release, message) => {
  const { list, decide } = await waiting(release);
  expect((await list()).jobs).toHaveLength(4);
  await expect(decide('retry')).rejects.toThrow(message);
});

test('refuses a group of Kafka clients', async () => {
  const { group, decide } = await waiting();
  group.record = { ...group.record, kafkaUsedMs: 1 };
  await expect(decide('skip')).rejects.toThrow('is used by Kafka clients');
});

test('refuses a decision if the log has no room for its note', async () => {
  const { group, decide } = await waiting();
  for (const log of group.cursors.keys()) {
    for (let offset = 1; offset <= keptJobsMax; offset += 1)
      group.decide(log, { offset, lane: 0 }, { kind: 'handled', attempts: 0 });
  }
  await expect(decide('skip')).rejects.toMatchObject({ code: 'RESOURCE_EXHAUSTED' });
});
