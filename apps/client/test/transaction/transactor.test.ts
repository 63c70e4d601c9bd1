import { ApiError, type groupsV1 } from '@commitlog/api/client';
import { nodeClock } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { CallStarts } from '../../src/call-starts.js';
import type { ClientScope } from '../../src/connection/scopes.js';
import { type ConsumerInput, transactorOf } from '../../src/transaction/transactor.js';

/** A client whose server takes 5 s for a log in `slow`, and never answers for one in `silent`. */
function rig({ slow = '', silent = '', refusal = undefined as ApiError | undefined, valueBytes = 3 } = {}) {
  const clock = new SimulatedClock();
  const after = clock.after.bind(clock);
  // Transactions gather until the end of the turn.
  clock.after = (delayMs, callback) => (delayMs === 0 ? nodeClock.after(0, callback) : after(delayMs, callback));
  let created = 0;
  let usedId = '';
  const groups = {
    createTransactionalId: async () => ({ transactionalId: `id ${++created}` }),
    async appendAtomically({ transactionalId, appends }: groupsV1.AppendAtomicallyRequest, { timeoutMs = 0 }) {
      const has = (name: string): boolean => appends.some(({ log }) => log === name);
      usedId = transactionalId;
      if (refusal !== undefined) {
        clock.advanceTo(clock.monotonicMs() + timeoutMs);
        throw refusal;
      }
      if (has(slow)) clock.advanceTo(clock.monotonicMs() + 5000);
      if (!has(silent)) return { appended: appends.map(() => ({ baseOffset: 0n, term: 1n, appendTimeMs: 0n })) };
      await new Promise<void>((resolve) => clock.after(timeoutMs, resolve));
      throw new ApiError('DEADLINE_EXCEEDED', 'no answer');
    },
  };
  const scope = {
    ...{ groups, init: { deadlineMs: 30_000 }, components: { clock, random: { uint32: () => 0 } } },
    connections: { cluster: { batchBytesMax: 8 * 2 ** 20 }, requestStarts: new CallStarts(clock) },
    finishBeforeClose: (work: unknown) => work,
  };
  const transactor = transactorOf(scope as unknown as ClientScope);
  const run = (logs: readonly string[], input?: ConsumerInput): Promise<unknown> =>
    transactor.run(
      logs.map((log) => ({
        log,
        records: [{ value: Buffer.alloc(valueBytes), time: 0 }],
        isForSchedule: [false],
        expectedOffset: undefined,
      })),
      input === undefined ? {} : { input },
    );
  const idFor = (...logs: readonly string[]): Promise<string> => run(logs).then(() => usedId);
  return { clock, run, idFor };
}

test('keeps an id that may wait for a marker for transactions with the same logs', async () => {
  const { idFor } = rig({ slow: 'a' });
  const ids = [await idFor('a'), await idFor('b'), await idFor('a', 'b'), await idFor('b')];
  expect(ids).toEqual(['id 1', 'id 2', 'id 1', 'id 2']);
});

test('takes a limited number of ids while a log is slow', async () => {
  const { idFor } = rig({ slow: 'a' });
  const ids = new Set<string>();
  for (let at = 0; at < 100; at += 1) ids.add(await idFor('a', `other-${at}`));
  expect(ids.size).toBe(64);
});

test('does not use an id that the cluster may have forgotten', async () => {
  const { clock, idFor } = rig();
  const ids = [await idFor('a'), await idFor('a')];
  clock.advanceTo(clock.monotonicMs() + 3_000_000);
  expect([...ids, await idFor('a')]).toEqual(['id 1', 'id 1', 'id 2']);
});

test.each([
  ['NO_LEADER', {}, 'unknown'],
  ['NO_SPACE', {}, 'unknown'],
  ['NO_LEADER', { aborted: 'true' }, 'not-applied'],
] as const)('after %s with %o, the outcome is %s', async (code, metadata, outcome) => {
  const { run } = rig({ refusal: new ApiError(code, 'refused', { metadata }) });
  await expect(run(['a'])).rejects.toMatchObject({ outcome });
});

test('does not call a log missing if no time is left to ask for its partitions', async () => {
  const metadata = { aborted: 'true', log: 'a', partitions: '2' };
  const { run } = rig({ refusal: new ApiError('LOG_NOT_FOUND', 'it has partitions', { metadata }) });
  await expect(run(['a'])).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' });
});

test('does not let a transaction wait for consumers, which have no deadline', async () => {
  const { run } = rig({ silent: 'a' });
  const input = { cursor: {} as groupsV1.CommittedCursor, goesOn: async () => true };
  for (let at = 0; at < 64; at += 1) void run(['a'], input);
  let isDone = false;
  void run(['b']).then(() => {
    isDone = true;
  });
  await expect.poll(() => isDone).toBe(true);
});

test('sends no transaction whose deadline has passed while it waited for others', async () => {
  const { clock, run } = rig();
  const waiting = run(['a']);
  await Promise.resolve();
  clock.advance(30_000);
  await expect(waiting).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' });
});

test('refuses too many logs without asking a server', async () => {
  const { run } = rig({ refusal: new ApiError('MALFORMED_MESSAGE', 'too many tags') });
  await expect(run(Array.from({ length: 4097 }, (_, at) => `log-${at}`))).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    outcome: 'not-applied',
    message: expect.stringContaining('at most 4096 logs'),
  });
});

test('refuses a request that only the names of its logs make too large to send', async () => {
  const { run } = rig({ refusal: new ApiError('MESSAGE_TOO_LARGE', 'too large'), valueBytes: 8200 });
  const logs = Array.from({ length: 1000 }, (_, at) => `${'a'.repeat(249)}/${'b'.repeat(249)}/${at}`);
  await expect(run(logs)).rejects.toMatchObject({ code: 'TOO_LARGE', outcome: 'not-applied' });
});
