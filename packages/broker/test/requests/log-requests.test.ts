import type { CallContext } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { LogChanges } from '@commitlog/catalog';
import { type ReplicatedLog, ReplicatedLogError, type RequestResult } from '@commitlog/replicated-log';
import { Wakeup } from '@commitlog/runtime';
import { nodeClock as clock, nodeRandom as random } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { AppendScheduler } from '../../src/append/scheduler.js';
import { LogRequests } from '../../src/requests/log-requests.js';

const context = {
  deadlineMs: Number.POSITIVE_INFINITY,
  signal: new AbortController().signal,
} as CallContext;
const appended = { outcome: 'appended', end: 1, isClosed: false } as const;
const unknown = new ReplicatedLogError('unknown', 'the leader is gone');

const chat = { name: 'chat', id: 'id0' };
const log = { ...chat, settings: { replicas: 3, retention: {} } } as CatalogLog;
const request = { records: [{ value: Buffer.from('hi') }] };

function leading(replica: ReplicatedLog): ReplicatedLog {
  const watchAppends = (listener: () => void) => {
    const events = setInterval(listener);
    return () => clearInterval(events);
  };
  return Object.assign(replica, {
    member: { isLeader: true },
    watchAppends,
    askForRoom: () => true,
    proposeAppends() {},
  });
}

/** @param replica leads the log */
function requestsTo(replica: ReplicatedLog | Promise<never>): LogRequests {
  const appenderOf = async () => ({ log, replica: leading(await replica) });
  return new LogRequests({
    admission: {
      knownAppender() {},
      appenderOf,
      fenceOf() {},
      admit: (_to: unknown, _batch: unknown, _kind: unknown, append: () => unknown) => append(),
    },
    scheduler: new AppendScheduler({
      logs: { changes: new LogChanges({ clock }) },
      wakeup: new Wakeup({ clock }),
      clock,
    } as never),
    clock,
    random,
  } as never);
}

/** Appends a request without a producer. @returns the result, and the producers that the log saw */
async function append(...answers: readonly (RequestResult | Error)[]) {
  const producers: string[] = [];
  const replica = {
    appendRequest: async (batch: Buffer) => {
      const answer = answers[producers.length]!;
      producers.push(/"producer":\[(.*?)\]/.exec(batch.toString())![1]!);
      if (answer instanceof Error) throw answer;
      return answer;
    },
  } as unknown as ReplicatedLog;
  const result = await requestsTo(replica)
    .append(chat, request, context)
    .catch((error: { code: string }) => error.code);
  return { result, producers };
}

it('repeats a request whose outcome is unknown, so that it is recognised', async () => {
  const { result, producers } = await append(unknown, { ...appended, outcome: 'duplicate', sequence: 0 });
  expect(result).toEqual(appended);
  expect(producers[1]).toBe(producers[0]);
});

it('does not say that a request was refused if an earlier attempt may have been appended', async () => {
  const noSpace = new ReplicatedLogError('no-space', 'the disk is full');
  expect((await append(unknown, noSpace)).result).toBe('OUTCOME_UNKNOWN');
  expect((await append(noSpace)).result).toBe('NO_SPACE');
});

it('waits until a busy log has room', async () => {
  const overloaded = new ReplicatedLogError('overloaded', 'too many appends wait');
  expect((await append(overloaded, overloaded, appended)).result).toEqual(appended);
});

it('begins a new epoch when the log has forgotten the producer', async () => {
  const { result, producers } = await append({ outcome: 'gap', expected: 0 }, appended);
  expect(result).toEqual(appended);
  expect(producers).toEqual([expect.stringMatching(/,1,0$/), producers[0]!.replace(/,1,0$/, ',2,0')]);
});

it('does not append again with another producer if an earlier attempt may be in the log', async () => {
  const { result, producers } = await append(unknown, { outcome: 'gap', expected: 0 }, appended);
  expect(result).toBe('OUTCOME_UNKNOWN');
  expect(producers).toHaveLength(2);
});

it('does not continue a producer in a new log with the same name', async () => {
  const batches: Buffer[] = [];
  const appendRequest = async (batch: Buffer): Promise<RequestResult> => {
    batches.push(batch);
    return appended;
  };
  const requests = requestsTo({ appendRequest } as unknown as ReplicatedLog);
  for (const id of ['id0', 'id0', 'id1']) await requests.append({ ...chat, id }, request, context);
  expect(batches.map((batch) => /"producer":\[.*?,(\d+)\]/.exec(batch.toString())![1])).toEqual(['0', '1', '0']);
});

it('answers at the deadline, although the replicas of a new log are not open yet', async () => {
  const requests = requestsTo(new Promise<never>(() => {}));
  const late = requests.append(chat, { records: [{ value: Buffer.from('hi') }] }, { ...context, deadlineMs: 0 });
  await expect(late).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED' });
});

it('repeats a request that a leader on this node did not answer only if the log has its name', async () => {
  const gone = { appendRequest: () => Promise.reject(unknown) } as unknown as ReplicatedLog;
  const next = { appendRequest: async () => appended } as unknown as ReplicatedLog;
  const appendWhile = (isNamed: boolean): Promise<RequestResult> =>
    requestsTo(next).append(chat, request, context, {
      log,
      replica: leading(gone),
      expectedMetadata: '',
      isNamed: Promise.resolve(isNamed),
    });
  expect(await appendWhile(true)).toEqual(appended);
  await expect(appendWhile(false)).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
});
