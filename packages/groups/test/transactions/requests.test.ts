import { ApiError } from '@commitlog/api';
import type { Caller, Session } from '@commitlog/broker';
import { KvError } from '@commitlog/kv';
import { expect, it, vi } from 'vitest';
import type { GroupCoordinatorComponents } from '../../src/coordinator.js';
import { AtomicAppends } from '../../src/transactions/atomic-appends.js';
import type { ProducerClaim, StartedAttempt } from '../../src/transactions/transaction-calls.js';
import { TestTransactions } from './transactions.js';

const results = [{ baseOffset: 7, term: 1, appendTime: 1000 }];

async function withId(components: Partial<GroupCoordinatorComponents> = {}) {
  const test = await TestTransactions.open(components);
  const createId = (subject = 'alice'): Promise<string> => test.result(test.calls.createId(subject));
  const sender = { id: await createId(), subject: 'alice' };
  const start = (number: number, attempt: number, subject = 'alice') =>
    test.calls.start({ ...sender, subject, number, attempt, logs: [test.a] });
  const begin = async (number: number, attempt: number): Promise<ProducerClaim> => {
    const { added, ...producer } = (await test.result(start(number, attempt))) as StartedAttempt;
    const claim = { ...sender, ...producer };
    if (added === undefined) await test.result(test.calls.addLogs(claim, [test.a]));
    return claim;
  };
  const commit = (claim: ProducerClaim): Promise<string> => test.codeOf(test.calls.commit(claim, results));
  const ids = async (): Promise<string[]> => (await test.result(test.calls.list())).map(({ id }) => id);
  const jump = (ms: number): void => {
    const { clock } = test.groups.system;
    vi.spyOn(clock, 'wallMs').mockReturnValue(clock.wallMs() + ms);
  };
  return { test, ...sender, createId, start, begin, commit, ids, jump };
}

it('answers the retry of a committed request with its results, also on a successor', async () => {
  const { test, start, begin, commit } = await withId();
  expect(await commit(await begin(1, 1))).toBe('ok');
  test.elect();
  expect(await test.result(start(1, 2))).toEqual({ results });
  expect(test.marked.filter((marker) => marker.includes('begin'))).toEqual(['a begin 1']);
});

it('begins a transaction in its logs with the start, unless an earlier one must end first', async () => {
  const { test, start } = await withId();
  expect(await test.result(start(1, 1))).toMatchObject({ added: { refused: [] } });
  expect(test.marked).toEqual(['a begin 1']);
  expect(await test.result(start(1, 2))).not.toHaveProperty('added');
  expect(test.marked).not.toContain('a begin 2');
});

it('aborts and fences an undecided attempt when the request is repeated', async () => {
  const { test, begin, commit } = await withId();
  const [first, second] = [await begin(1, 1), await begin(1, 2)];
  expect([await commit(first), await commit(second)]).toEqual(['fenced', 'ok']);
  expect(test.marked).toEqual(['a begin 1', 'a abort 1', 'a begin 2', 'a commit 2']);
});

it('refuses an attempt that arrives after a later one', async () => {
  const { test, start, begin } = await withId();
  await test.end(await begin(2, 2), 'abort');
  const late = [start(1, 9), start(2, 1), start(2, 2)].map((call) => call.catch(({ code }) => code));
  expect(await test.result(Promise.all(late))).toEqual(['fenced', 'fenced', 'fenced']);
});

/** Sends the first attempt again, as a proxy may. @returns the response or the error */
function copyOfFirst({ test, id }: Awaited<ReturnType<typeof withId>>, refusal?: ApiError): Promise<unknown> {
  const session = {
    ...{ locate: async () => [refusal], close() {} },
    names: { requireProducer: async () => 'a', ownerOf: async () => test.a },
  } as unknown as Session;
  const broker = { session: () => session };
  const { clock } = test.groups.system;
  const appends = new AtomicAppends({ broker, clock, coordinator: () => test.calls, batchBytesMax: () => 1000 });
  const copy = { transactionalId: id, number: 1n, attempt: 1, appends: [{ log: 'a', batch: Buffer.alloc(0) }] };
  const caller = { principal: { kind: 'client', subject: 'alice' } } as unknown as Caller;
  return test.result(appends.append(copy, caller).catch(({ code, metadata }) => ({ code, metadata })));
}

it.each([
  ['valid', undefined],
  ['refused', new ApiError('LOG_NOT_FOUND', 'deleted')],
])('does not call a %s copy of the first attempt aborted if that can commit', async (_, refusal) => {
  const rig = await withId();
  const claim = await rig.begin(1, 1);
  expect(await copyOfFirst(rig, refusal)).toEqual({ code: 'UNAVAILABLE', metadata: {} });
  await rig.commit(claim);
  expect(await copyOfFirst(rig, refusal)).toMatchObject({ appended: [{ baseOffset: 7n }] });
});

it('does not call a first attempt aborted if the coordinator has not answered', async () => {
  const rig = await withId();
  vi.spyOn(rig.test.calls, 'start').mockRejectedValue(new ApiError('NO_LEADER', 'no quorum'));
  expect(await copyOfFirst(rig, undefined)).toEqual({ code: 'NO_LEADER', metadata: {} });
});

it('calls an attempt aborted if the names of its logs are too long to store', async () => {
  const rig = await withId();
  const answer = await copyOfFirst({
    ...rig,
    test: Object.assign(rig.test, { a: { name: 'a', id: 'f'.repeat(300_000) } }),
  });
  expect(answer).toEqual({ code: 'MESSAGE_TOO_LARGE', metadata: { aborted: 'true' } });
});

it('tells a refused attempt its cause if the id has no unfinished transaction', async () => {
  const answer = await copyOfFirst(await withId(), new ApiError('LOG_NOT_FOUND', 'deleted'));
  expect(answer).toEqual({ code: 'LOG_NOT_FOUND', metadata: { aborted: 'true' } });
});

it('keeps the ids of the SDK from other subjects, and apart from those of Kafka', async () => {
  const { test, id, start } = await withId();
  expect(await test.codeOf(start(1, 1, 'mallory'))).toBe('unknown-id');
  expect(await test.codeOf(test.init(id))).toBe('invalid-id');
  await test.init('app');
  const attempt = { id: 'app', subject: 'alice', number: 1, attempt: 1, logs: [] };
  expect(await test.codeOf(test.calls.start(attempt))).toBe('unknown-id');
});

it('forgets an id of the SDK after an idle hour', async () => {
  const { test, createId, ids, jump } = await withId();
  await test.init('app');
  jump(3_600_001);
  const next = await createId();
  expect(await ids()).toEqual(['app', next]);
});

it('makes room with an idle id of the SDK first, but not with one that is in use', async () => {
  const { test, id, ids, jump } = await withId({ tableLimits: { ids: 3 } });
  for (const other of ['a', 'b', 'c']) await test.init(other, { subject: 'bob' });
  expect(await ids()).toEqual([id, 'b', 'c']);
  jump(60_001);
  await test.init('d', { subject: 'bob' });
  expect(await ids()).toEqual(['b', 'c', 'd']);
});

/** An open request, and the cursor of a member that has the log `a`. */
async function withOwner(components?: Partial<GroupCoordinatorComponents>) {
  const rig = await withId(components);
  const { test } = rig;
  await test.groups.createLog('input', 10);
  const member = test.groups.member({ logs: ['input'] });
  await member.sync();
  const { id: logId, epoch } = member.held.get('input')!;
  const cursor = { group: 'billing', memberId: member.id, logId, epoch, nextOffset: 5 };
  const stored = async (): Promise<number | undefined> =>
    (await test.result(test.groups.coordinator.kafka.committed('billing'))).get(logId)?.offset;
  return { ...rig, member, cursor, stored, claim: await rig.begin(1, 1) };
}

it('moves a cursor with the commit, and a late sync does not take it back', async () => {
  const { test, member, cursor, stored, claim } = await withOwner();
  const committing = test.calls.commit(claim, results, cursor);
  await member.sync();
  await test.result(committing);
  await member.sync();
  expect([await stored(), member.logs]).toEqual([5, ['input']]);
});

it('decides nothing for a member that has lost the log', async () => {
  const { test, id, member, cursor, stored, claim } = await withOwner();
  await member.leave();
  expect(await test.codeOf(test.calls.commit(claim, results, cursor))).toBe('PRODUCER_FENCED');
  expect([await stored(), await test.stateOf(id)]).toEqual([0, 'open']);
});

it.each([0, 1, 2])('commits with the cursor or not at all if part %i of a split write is lost', async (lost) => {
  const { test, id, cursor, stored, claim } = await withOwner({ writeOperationsMax: 1 });
  let count = 0;
  test.beforeWrite = () => {
    count += 1;
    if (count !== lost + 1) return;
    test.leader = '';
    throw new KvError('unknown', 'lost');
  };
  expect(await test.codeOf(test.calls.commit(claim, results, cursor))).toBe('not-coordinator');
  test.elect();
  expect([await stored(), (await test.stateOf(id)) === 'open']).toEqual(lost === 0 ? [0, true] : [5, false]);
});
