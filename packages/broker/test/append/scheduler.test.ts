import { getEventListeners } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ApiError } from '@commitlog/api';
import { LogChanges } from '@commitlog/catalog';
import { Wakeup } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { policies } from '../../src/append/policy.js';
import type { Append } from '../../src/append/queue.js';
import { AppendScheduler, type ScheduledClient } from '../../src/append/scheduler.js';
import { type Obstacle, obstacleOf } from '../../src/append/wait.js';
import type { Appender } from '../../src/routing/routes.js';
import { caller, TurningClock } from '../test-broker.js';

const [kib, mib] = [2 ** 10, 2 ** 20];
const overloaded = new ApiError('OVERLOADED', 'no room');

/** The leader of a log with its own Raft group. The test decides when it commits. */
class Replica {
  readonly member = { isLeader: true, status: { isRefusingData: false } };
  readonly inFlight: (() => void)[] = [];
  readonly watchers = new Set<() => void>();
  readonly name: string;
  refusal: ApiError | undefined;
  isMoving = false;
  attempts = 0;
  /** The number of attempts at each proposal. */
  readonly proposedAt: number[] = [];

  constructor(name: string) {
    this.name = name;
  }

  append(): Promise<void> {
    this.attempts += 1;
    return this.refusal ? Promise.reject(this.refusal) : new Promise((resolve) => this.inFlight.push(resolve));
  }

  proposeAppends(): void {
    this.proposedAt.push(this.attempts);
  }

  askForRoom(): boolean {
    return this.refusal === undefined;
  }

  watchAppends(listener: () => void): () => void {
    this.watchers.add(listener);
    return () => void this.watchers.delete(listener);
  }

  fillDisk(): void {
    this.member.status.isRefusingData = true;
    this.refusal = new ApiError('NO_SPACE', 'the disk is full');
  }

  notify(): void {
    for (const listener of this.watchers) listener();
  }
}

function setUp(logCount = 1, clock: SimulatedClock = new TurningClock()) {
  const [wakeup, changes] = [new Wakeup({ clock }), new LogChanges({ clock })];
  const waitedMs: Record<string, number> = {};
  const scheduler = new AppendScheduler({
    clock,
    wakeup,
    logs: { changes },
    router: { expectsLeader: async () => true, isSilent: () => false },
    observeWait: (reason, ms) => {
      waitedMs[reason] = (waitedMs[reason] ?? 0) + ms;
    },
  });
  const logs = Array.from({ length: logCount }, (_, at) => new Replica(`log${at}`));
  const errors: string[] = [];
  const send = (from: ScheduledClient, replica: Replica, bytes: number, count = 1, more: Partial<Append> = {}) => {
    const appender = { replica, log: { id: replica.name } } as unknown as Appender;
    const append: Append = {
      log: replica.name,
      bytes,
      caller,
      policy: policies.batch,
      waitsFor: 'leader',
      hasProducer: false,
      needsPrevious: false,
      known: () => appender,
      search: async () => appender,
      streamTo: () => undefined,
      obstacleBefore: () => undefined,
      obstacleAfter: async (error) => obstacleOf(error, appender, bytes),
      send: () => replica.append(),
      ...more,
    };
    for (let sent = 0; sent < count; sent += 1) from.submit(append).catch(({ code }: ApiError) => errors.push(code));
  };
  const pass = async (ms: number): Promise<void> => {
    await nextTurn();
    clock.advance(ms);
    await nextTurn();
  };
  const commit = async (replica: Replica, rounds = 1, afterMs = 0): Promise<void> => {
    for (let round = 0; round < rounds; round += 1) {
      await pass(afterMs);
      for (const store of replica.inFlight.splice(0)) store();
    }
    await pass(0);
  };
  const inFlight = (): number => logs.reduce((sum, log) => sum + log.inFlight.length, 0);
  const [client, other, log] = [scheduler.client(), scheduler.client(), logs[0]!];
  return { scheduler, client, other, log, logs, send, pass, commit, inFlight, errors, waitedMs, wakeup, changes };
}

describe('rounds', () => {
  it('proposes the appends of a turn at its end, with one call for each group', async () => {
    const { client, other, log, logs, send, pass } = setUp(2, new SimulatedClock());
    for (const from of [client, other]) {
      for (const each of logs) send(from, each, 100);
      await nextTurn();
    }
    expect(log.attempts).toBe(0);
    await pass(0);
    expect(logs.map(({ proposedAt }) => proposedAt)).toEqual([[2], [2]]);
  });

  it('keeps the small batches of all groups until the round in flight is answered', async () => {
    const { client, other, log, logs, send, pass, commit, waitedMs } = setUp(2);
    send(client, log, kib, 2);
    for (const each of [...logs, ...logs]) {
      await pass(1);
      send(other, each, kib);
    }
    await commit(log, 1, 1);
    expect(logs.map(({ proposedAt }) => proposedAt)).toEqual([[2, 4], [2]]);
    expect(waitedMs).toEqual({ commit: 4 + 3 + 2 + 1 });
  });

  it.each([
    [1, 3],
    [5, 15],
    [60, 50],
  ])('waits for a round of %i batches for at most %i ms', async (batches, waitMs) => {
    const { client, other, log, send, pass } = setUp();
    send(client, log, 100, batches);
    await pass(0);
    send(other, log, 100);
    await pass(waitMs - 1);
    expect(log.attempts).toBe(batches);
    await pass(1);
    expect(log.attempts).toBe(batches + 1);
  });

  it('waits longer while earlier rounds are in flight, as on a node that is short of CPU', async () => {
    const { client, log, send, pass } = setUp();
    send(client, log, 100, 5);
    await pass(0);
    send(client, log, 100);
    await pass(15);
    send(client, log, 100);
    await pass(17);
    expect(log.proposedAt).toEqual([5, 6]);
  });

  it('waits for the callers that a round has just answered', async () => {
    const { scheduler, log, send, pass, commit } = setUp();
    const callers = Array.from({ length: 3 }, () => scheduler.client());
    for (const caller of callers) send(caller, log, 100);
    await commit(log, 1, 6);
    for (const caller of callers) {
      await pass(1);
      send(caller, log, 100);
    }
    await pass(0);
    expect(log.proposedAt).toEqual([3, 6]);
  });

  it.each([
    { batches: 2, commitMs: 5, waitMs: 0 },
    { batches: 20, commitMs: 5, waitMs: 4 },
    { batches: 20, commitMs: 40, waitMs: 7 },
  ])('waits $waitMs ms for the callers of $batches batches that took $commitMs ms', async (given) => {
    const { client, log, send, pass, commit } = setUp();
    send(client, log, 100, given.batches);
    await commit(log, 1, given.commitMs);
    send(client, log, 100);
    let waitedMs = 0;
    for (await pass(0); log.attempts === given.batches; waitedMs += 1) await pass(1);
    expect(waitedMs).toBe(given.waitMs);
  });

  it('does not wait for the slowest group of a round', async () => {
    const { client, other, log, logs, send, pass, commit } = setUp(2);
    for (const each of logs) send(client, each, 100, 10);
    await pass(0);
    send(other, log, 100);
    await commit(log);
    expect(log.attempts).toBe(11);
  });

  it.each(['distant', 'stalled'])('does not wait for a round that has only a %s group', async (kind) => {
    const { client, other, log, logs, send, pass, commit } = setUp(2);
    const slow = logs[1]!;
    for (const each of logs) send(client, each, 100);
    await commit(log, 1, 2);
    await (kind === 'distant' ? commit(slow, 1, 18) : pass(18));
    send(client, slow, 100, 20);
    await pass(0);
    send(other, log, 100);
    await pass(0);
    expect([slow.attempts, log.attempts]).toEqual([21, 2]);
  });

  it.each([
    ['a large round', 8 * kib, 100],
    ['a large batch', 100, 64 * kib],
  ])('lets %s overlap with another round', async (_what, firstBytes, secondBytes) => {
    const { client, other, log, send, pass } = setUp();
    send(client, log, firstBytes, 8);
    await pass(0);
    send(other, log, secondBytes);
    await pass(0);
    expect(log.proposedAt).toEqual([8, 9]);
  });

  it('has 32 small sets in a round, and serves the last client in the first round', async () => {
    const clock = new SimulatedClock();
    const { client, other, log, logs, send, inFlight } = setUp(50, clock);
    for (const each of logs.slice(1)) send(client, each, 100);
    send(other, log, 100);
    clock.runNext();
    expect([log.attempts, inFlight()]).toEqual([1, 32]);
    clock.runNext();
    expect([clock.monotonicMs(), inFlight()]).toEqual([0, 50]);
  });
});

describe('pacing', () => {
  it('sends more while answers are quick, and keeps the backlog when they are slow', async () => {
    const { client, log, send, pass, commit, inFlight } = setUp();
    send(client, log, 256 * kib, 400);
    await pass(0);
    expect(inFlight()).toBe(4);
    await commit(log, 6, 10);
    expect(inFlight()).toBe(128);
    send(client, log, 256 * kib, 300);
    await commit(log, 8, 500);
    expect(inFlight()).toBe(4);
  });

  it('sends more to distant nodes, whose answers are never quick', async () => {
    const { client, log, send, commit, inFlight } = setUp();
    send(client, log, 256 * kib, 400);
    await commit(log, 5, 400);
    expect(inFlight()).toBe(128);
  });

  it('sends batches that exceed the window one at a time', async () => {
    const { client, log, send, commit } = setUp();
    send(client, log, 8 * mib, 10);
    await commit(log, 2, 1000);
    expect(log.attempts).toBe(3);
  });

  it('sends large batches while small ones for other logs keep the window full', async () => {
    const { client, log, logs, send, pass, commit } = setUp(21);
    for (const each of logs.slice(1)) send(client, each, 64 * kib);
    send(client, log, 100 * kib, 3);
    await pass(0);
    await commit(log);
    expect([log.attempts, log.inFlight.length]).toEqual([2, 1]);
  });

  it('gives a client with many logs no more than a client with one', async () => {
    const { client, other, log, logs, send, pass, inFlight } = setUp(21);
    for (const each of logs.slice(1)) send(client, each, 256 * kib, 4);
    send(other, log, 256 * kib, 80);
    await pass(0);
    expect([log.inFlight.length, inFlight()]).toEqual([4, 8]);
  });

  it('lets the connections of a slow node share the smallest window', async () => {
    const { scheduler, log, send, commit, inFlight } = setUp();
    for (let count = 0; count < 4; count += 1) send(scheduler.client(), log, 128 * kib, 80);
    await commit(log, 1, 10);
    await commit(log, 5, 400);
    expect(inFlight()).toBe(8);
  });

  it('takes a log without a quorum out of the window of its client', async () => {
    const { client, logs, send, pass } = setUp(3);
    for (const [at, bytes] of [mib, kib, mib].entries()) send(client, logs[at]!, bytes, 2);
    await pass(0);
    expect(logs.map(({ attempts }) => attempts)).toEqual([1, 2, 0]);
    await pass(500);
    expect(logs.map(({ attempts }) => attempts)).toEqual([1, 2, 1]);
  });

  it('keeps a group with full disks out of the window while it refuses batches', async () => {
    const { client, log, logs, send, pass } = setUp(2);
    send(client, log, mib);
    await pass(0);
    log.fillDisk();
    send(client, log, kib, 1, { log: 'another log of the group' });
    await pass(500);
    send(client, logs[1]!, mib);
    await pass(0);
    expect(logs.map(({ attempts }) => attempts)).toEqual([2, 1]);
  });

  it('refuses a batch that waits for a stalled group when the disks become full', async () => {
    const { client, log, send, pass, errors } = setUp();
    send(client, log, mib);
    send(client, log, mib, 1, { log: 'another log of the group' });
    await pass(1000);
    expect(log.attempts).toBe(1);
    log.fillDisk();
    await pass(125);
    expect(errors).toEqual(['NO_SPACE']);
  });

  it('keeps logs in the window that are as slow as the others', async () => {
    const { client, log, logs, send, pass, commit, inFlight } = setUp(3);
    send(client, log, mib);
    await commit(log, 1, 1000);
    for (const each of logs) send(client, each, mib);
    await pass(1500);
    expect(inFlight()).toBe(1);
  });
});

describe('batches that exceed the windows of their clients', () => {
  it('get a turn for each client, however many logs it writes', async () => {
    const { client, other, logs, send, commit } = setUp(4);
    for (const each of logs.slice(1)) send(client, each, 2 * mib, 3);
    send(other, logs[0]!, 2 * mib, 3);
    await commit(logs[1]!, 1, 10);
    expect(logs.map(({ inFlight }) => inFlight.length)).toEqual([1, 0, 0, 0]);
  });

  it('are all sent while answers are quick', async () => {
    const { scheduler, log, send, commit, inFlight } = setUp();
    for (let count = 0; count < 8; count += 1) send(scheduler.client(), log, 2 * mib, 8);
    await commit(log, 4, 10);
    expect(inFlight()).toBe(8);
  });

  it('wait at most 4 s behind those for a blocked log, and delay no smaller batch', async () => {
    const { scheduler, client, other, log, logs, send, pass } = setUp(3);
    for (let count = 0; count < 20; count += 1) send(scheduler.client(), log, 2 * mib);
    send(client, logs[1]!, 2 * mib);
    send(other, logs[2]!, mib);
    await pass(0);
    expect(logs.map(({ attempts }) => attempts)).toEqual([1, 0, 1]);
    await pass(500);
    expect(log.attempts).toBe(2);
    await pass(3500);
    for (let turn = 0; turn < 5; turn += 1) await pass(0);
    expect(logs.map(({ attempts }) => attempts)).toEqual([20, 1, 1]);
  });

  it('wait those 4 s only once, however many logs of their client are blocked', async () => {
    const { scheduler, client, log, logs, send, pass } = setUp(4);
    for (let step = 0; step < 11; step += 1) {
      for (let count = 0; count < 9; count += 1) send(scheduler.client(), log, 2 * mib);
      if (step === 0) for (const each of logs.slice(1)) send(client, each, 2 * mib);
      for (let check = 0; check < 4; check += 1) await pass(125);
    }
    expect(logs.slice(1).map(({ attempts }) => attempts)).toEqual([1, 1, 1]);
  });

  it('keep their place in line while their group collects small batches', async () => {
    const { scheduler, client, other, log, logs, send, pass, commit } = setUp(6);
    send(client, log, 2 * mib);
    for (let count = 0; count < 20; count += 1) send(scheduler.client(), logs[1]!, 2 * mib);
    // The slow answer shrinks the client's window to 64 KiB.
    await commit(log, 1, 1000);
    send(client, log, 100 * kib);
    await pass(0);
    for (const each of [log, ...logs.slice(2)]) send(other, each, kib);
    await pass(0);
    expect(log.attempts).toBe(2);
    await pass(4000);
    expect(log.attempts).toBe(3);
  });

  it('leave the line when their call ends', async () => {
    const { scheduler, client, other, log, logs, send, pass, commit } = setUp(3);
    const call = new AbortController();
    send(scheduler.client(), log, 2 * mib);
    send(client, logs[1]!, 2 * mib, 1, { caller: { ...caller, signal: call.signal } });
    send(other, logs[2]!, 2 * mib);
    await pass(0);
    call.abort();
    await commit(log);
    expect(logs.map(({ attempts }) => attempts)).toEqual([1, 0, 1]);
  });
});

describe('order', () => {
  it('sends nothing behind an unknown outcome that follows an invalid batch', async () => {
    const { client, log, send, pass, errors } = setUp();
    const codes = ['INVALID_REQUEST', 'OUTCOME_UNKNOWN'] as const;
    for (const code of codes) send(client, log, mib / 2, 1, { send: () => Promise.reject(new ApiError(code, code)) });
    send(client, log, kib);
    await pass(0);
    expect([log.attempts, errors]).toEqual([0, [...codes, 'NO_LEADER']]);
  });
});

describe('waits', () => {
  it.each(['capacity', 'leader', 'moving'] as const)('ends a wait for %s by its event', async (reason) => {
    const { client, log, send, pass, commit, waitedMs, wakeup, changes } = setUp();
    log.refusal = reason === 'capacity' ? overloaded : new ApiError('NO_LEADER', 'none');
    log.isMoving = reason === 'moving';
    send(client, log, 100);
    await pass(900);
    expect(log.attempts).toBe(2);
    log.refusal = undefined;
    const events = { capacity: () => log.notify(), leader: () => wakeup.ring(), moving: () => changes.ring(log.name) };
    events[reason]();
    await commit(log);
    expect([log.attempts, waitedMs, log.watchers.size]).toEqual([3, { [reason]: 900 }, 0]);
  });

  it.each([1, 2])('does not miss an event directly after refusal %i', async (attempt) => {
    const { client, log, send, pass, inFlight } = setUp();
    log.refusal = overloaded;
    const refuseAndFree = (): Promise<void> => {
      const answer = log.append();
      if (log.attempts === attempt) log.refusal = undefined;
      log.notify();
      return answer;
    };
    send(client, log, 100, 1, { send: refuseAndFree });
    await pass(0);
    expect(inFlight()).toBe(1);
  });

  it('pauses when it finds the full streams to several nodes in turn', async () => {
    const { client, log, send, pass } = setUp();
    const streams = [new Promise<void>(() => {}), new Promise<void>(() => {})];
    let checks = 0;
    const obstacleBefore = (): Obstacle | undefined => {
      checks += 1;
      return checks > 100 ? undefined : { reason: 'capacity', error: overloaded, settled: streams[checks % 2]! };
    };
    send(client, log, 100, 1, { obstacleBefore });
    await pass(0);
    expect(checks).toBe(2);
    await pass(5);
    expect(checks).toBe(3);
  });

  it.each(['fence', 'full stream'])('makes no attempt until the end of a %s', async (kind) => {
    const { client, log, send, pass, changes } = setUp();
    const settled = changes.next('stream', 5000, caller.signal);
    let obstacle: Obstacle | undefined =
      kind === 'fence'
        ? { reason: 'fence', error: overloaded, logId: 'ancestor' }
        : { reason: 'capacity', error: overloaded, settled };
    send(client, log, 100, 1, { obstacleBefore: () => obstacle });
    await pass(0);
    obstacle = undefined;
    await pass(900);
    expect(log.attempts).toBe(0);
    changes.ring(kind === 'fence' ? 'ancestor' : 'stream');
    await pass(0);
    expect(log.attempts).toBe(1);
  });
});

describe('memory', () => {
  it('refuses the backlog of a blocked log and what needs it, but not other logs', async () => {
    const { client, log, logs, send, pass, commit, errors } = setUp(2);
    send(client, log, 64 * mib - kib, 3);
    send(client, logs[1]!, kib);
    await pass(0);
    expect([errors, logs[1]!.attempts]).toEqual([['OVERLOADED'], 1]);
    await commit(log, 2);
    send(client, log, kib, 1, { needsPrevious: true });
    await commit(logs[1]!);
    expect([errors, client.memory.usedBytes]).toEqual([['OVERLOADED', 'NO_LEADER'], 0]);
  });

  it('frees the backlog of a blocked log when its call ends', async () => {
    const { client, log, send, pass } = setUp();
    const call = new AbortController();
    send(client, log, 2 * mib - kib, 8, { caller: { ...caller, signal: call.signal } });
    await pass(1000);
    call.abort();
    await pass(1000);
    expect(client.memory.usedBytes).toBe(2 * mib);
  });

  it('leaves no listener on the signal of an idle client', async () => {
    const { client, logs, send, commit } = setUp(2);
    const { signal } = new AbortController();
    for (const log of logs) send(client, log, kib, 1, { caller: { ...caller, signal } });
    for (const log of logs) await commit(log);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('limits all clients together', async () => {
    const { scheduler, logs, send, pass, errors } = setUp(3);
    for (const log of [...logs, ...logs]) send(scheduler.client(), log, 100 * mib);
    await pass(0);
    expect(errors).toEqual(['OVERLOADED']);
  });

  it('leaves memory to a busy log while many clients flood a blocked one', async () => {
    const { scheduler, client, log, logs, send } = setUp(2);
    for (let count = 0; count < 5; count += 1) send(scheduler.client(), log, 100 * mib);
    send(client, logs[1]!, 10 * mib - kib, 5);
    expect(client.memory.usedBytes).toBe(50 * mib);
  });

  it('lets the SDK keep its backlog', async () => {
    const { client, log, send, pass, errors } = setUp();
    log.refusal = overloaded;
    send(client, log, 30 * mib, 3, { policy: policies.sdkBatch, hasProducer: true });
    await pass(0);
    expect(errors).toEqual(['OVERLOADED']);
  });

  it('pauses a front end until appends are answered', async () => {
    const { client, log, send, commit } = setUp();
    send(client, log, 8 * mib);
    expect(client.memory.ready()).toBeUndefined();
    send(client, log, 8 * mib);
    const ready = client.memory.ready();
    await commit(log);
    await expect(ready).resolves.toBeUndefined();
  });
});
