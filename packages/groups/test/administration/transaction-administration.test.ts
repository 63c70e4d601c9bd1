import type { groupsV1, Principal } from '@commitlog/api';
import { expect, it } from 'vitest';
import { TransactionAdministration } from '../../src/administration/transaction-administration.js';
import type { TransactionStatus } from '../../src/transactions/transaction-calls.js';
import { TestTransactions } from '../transactions/transactions.js';

const teamGrants = ['describe group app', 'admin group own', 'join group joined', 'consume log a'];
const isAllowed = ({ subject }: Principal & { subject?: string }, action: string, name?: string, kind?: string) =>
  subject === 'root' || teamGrants.includes(`${action} ${kind} ${name}`);
const security = {
  authenticator: { authenticate: () => ({ refused: 'unused' }) },
  authorizer: { isAllowed, onChange: () => () => {} },
};
const everything = { log: '', includesFinished: false, after: '', limit: 0 };
const as = (subject: string): Principal => ({ kind: 'client', subject });

async function operated() {
  const test = await TestTransactions.open({ security });
  const components = { ...test.groups.coordinator.parts, transactions: test.calls, clock: test.groups.system.clock };
  const administration = new TransactionAdministration(components);
  const list = (fields: Partial<groupsV1.ListTransactionsRequest> = {}, subject = 'root') =>
    test.result(administration.list({ ...everything, ...fields }, as(subject)));
  const ids = async (...call: Parameters<typeof list>) => (await list(...call)).transactions.map(({ id }) => id);
  const abort = (id: string, subject = 'root') => test.result(administration.abort({ id }, as(subject)));
  return { test, components, list, ids, abort };
}

it('lists unfinished transactions with their ages, and other ids on request', async () => {
  const { test, list } = await operated();
  const { system } = test.groups;
  await test.end(await test.begin('done'), 'commit');
  await test.begin('app');
  await system.pass(2000);
  const [open, ...others] = (await list()).transactions;
  expect([open, others]).toMatchObject([{ id: 'app', subject: 'alice', state: 'open', logs: ['a', 'b'] }, []]);
  expect(open!.ageMs).toBeGreaterThanOrEqual(2000);
  expect(Number(open!.deadlineMs! + open!.ageMs!) - system.clock.wallMs()).toBeCloseTo(10_000, -3);
  const all = await list({ includesFinished: true });
  expect(all.transactions[1]).toEqual({ id: 'done', subject: 'alice', state: 'committed', logs: [] });
});

it('lists in pages, ordered by id', async () => {
  const { test, list } = await operated();
  for (const id of ['d', 'b', 'a', 'c']) await test.begin(id);
  expect(await list({ limit: 2 })).toMatchObject({ transactions: [{ id: 'a' }, { id: 'b' }], next: 'b' });
  expect(await list({ limit: 2, after: 'b' })).toMatchObject({ transactions: [{ id: 'c' }, { id: 'd' }], next: '' });
});

it('ends a page early if its transactions have very many logs', async () => {
  const { components } = await operated();
  const logs = Array.from({ length: 1024 }, (_, at) => ({ id: `${at}`, name: `${at}`.padEnd(200, 'x') }));
  const large = 'abcdefgh'
    .split('')
    .map((id) => ({ id, subject: '', state: 'open', logs }) as unknown as TransactionStatus);
  const transactions = { list: async () => large, abort: async () => large[0]! };
  const page = await new TransactionAdministration({ ...components, transactions }).list(everything, as('root'));
  expect(page.next).toBe('f');
});

it('shows only the ids and logs that the caller may see, also to a filter', async () => {
  const { test, list, ids } = await operated();
  for (const id of ['app', 'joined', 'own', 'secret']) await test.begin(id);
  expect((await list({}, 'team')).transactions).toMatchObject(
    ['app', 'joined', 'own'].map((id) => ({ id, logs: ['a'] })),
  );
  expect(await ids({ log: 'a' }, 'team')).toHaveLength(3);
  expect(await ids({ log: 'b' }, 'team')).toEqual([]);
  expect(await ids({ log: 'b' })).toHaveLength(4);
  await expect(ids({ log: 'a*' })).rejects.toMatchObject({ code: 'INVALID_LOG_NAME' });
});

it('aborts for an administrator of the id, and fences the producer', async () => {
  const { test, abort } = await operated();
  const [producer] = [await test.begin('own'), await test.begin('app')];
  for (const id of ['app', 'unknown'])
    await expect(abort(id, 'team')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  expect(await abort('own', 'team')).toEqual({ state: 'aborted' });
  expect([await test.end(producer, 'commit'), await test.stateOf('app')]).toEqual(['fenced', 'open']);
});

it('refuses to abort a decided transaction, an unknown id and an invalid one', async () => {
  const { test, abort } = await operated();
  const producer = await test.begin();
  test.stall('b');
  await test.end(producer, 'commit');
  const problems = {
    app: 'is committing: only an undecided',
    other: 'no transactional id',
    '\n': 'control characters',
  };
  for (const [id, problem] of Object.entries(problems)) {
    await expect(abort(id)).rejects.toMatchObject({
      code: 'INVALID_REQUEST',
      message: expect.stringContaining(problem),
    });
  }
});

it('lets the client retry after the coordinator has changed', async () => {
  const { test, list } = await operated();
  test.elect();
  await expect(list()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});
