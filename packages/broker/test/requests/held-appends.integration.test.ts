/** Batches without a producer, many in flight, through brokers with real replicas. */
import { EventEmitter, on } from 'node:events';
import { ApiError, type logV1, toStatus } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { CatalogError, LogChanges } from '@commitlog/catalog';
import { LogNodes } from '@commitlog/catalog/test/replicas/log-nodes.js';
import { nodeOf } from '@commitlog/raft';
import { encodeBatch } from '@commitlog/record';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { AppendOptions, Broker, Session } from '../../src/index.js';
import { brokerWith, caller } from '../test-broker.js';

let nodes: LogNodes;
let log: CatalogLog;
/** Whether nodes ignore `needs_previous`. */
let areOld: boolean;
/** The longest wait for each reason. Without its event, a wait takes a second. */
let longestMs: Record<string, number>;

afterEach(() => nodes.stop());

async function start({ smallBytesMax = 0, pendingBytesMax = 2 ** 20 } = {}): Promise<void> {
  areOld = false;
  longestMs = {};
  nodes = await LogNodes.open('held', 'abc', smallBytesMax, { pendingBytesMax });
  log = await nodes.create('orders');
  await nodes.system.pass(1000);
}

function brokerOn(self: string): Broker {
  const { clock, catalog } = nodes.system;
  const logs = { catalog, replicas: nodes.running.get(self)!.replicas, changes: new LogChanges({ clock }) };
  return brokerWith({
    ...{ self, clock, logs },
    // Stands in for `default`, which also has a member on each node.
    main: nodes.open(log)[0],
    observeWait: (reason: string, ms: number) => {
      longestMs[reason] = Math.max(longestMs[reason] ?? 0, ms);
    },
    liveness: { isDown: (node: string) => !nodes.running.has(node), isSilent: () => false },
    forwarding: {
      openStream: (node: string, { timesForwarded }: typeof caller) => {
        const session = brokerOn(node).session({ ...caller, timesForwarded: timesForwarded + 1 });
        return {
          channel: { client: () => ({ appendMany: () => streamTo(session) }) },
          release() {},
          isOutdated: () => false,
        };
      },
    },
  });
}

/** Requests and responses each take 5 ms. */
function streamTo(session: Session) {
  const { clock } = nodes.system;
  const responses = new EventEmitter();
  const answer = async (number: bigint, { log: name, batch, ...options }: logV1.AppendRequest) => {
    const expectedOffset = options.expectedOffset === undefined ? undefined : Number(options.expectedOffset);
    const needsPrevious = !areOld && options.needsPrevious;
    const result = await session
      .append({ log: name }, Buffer.from(batch), { ...options, expectedOffset, needsPrevious })
      .then(
        (value) => ({ $case: 'appended', value }),
        (error: ApiError) => ({ $case: 'error', value: toStatus(error) }),
      );
    clock.after(5, () => responses.emit('response', { number, result }));
  };
  return {
    unsentBytes: 0,
    write: ({ number, action }: { number: bigint; action: { value: logV1.AppendRequest } }) =>
      clock.after(5, () => void answer(number, action.value)),
    end() {},
    async *[Symbol.asyncIterator]() {
      for await (const [response] of on(responses, 'response')) yield response;
    },
  };
}

async function sessionOn(role: 'leader' | 'follower'): Promise<Session> {
  const leader = nodeOf((await nodes.leader(log)).member.self);
  return brokerOn(role === 'leader' ? leader : ['a', 'b', 'c'].find((node) => node !== leader)!).session(caller);
}

function send(session: Session, value: string, options: AppendOptions = {}, producer = {}): Promise<string> {
  return session.append({ log: 'orders' }, encodeBatch([{ value: Buffer.from(value) }], producer), options).then(
    () => 'ok',
    ({ code }: ApiError) => code,
  );
}

/** Sends batches of different sizes, three every 10 ms, and expects each once and in order. */
async function expectInOrder(session: Session, count: number, meanwhile = (_at: number): void => {}): Promise<void> {
  const values = Array.from({ length: count }, (_, at) => `${at} ${'x'.repeat(at % 3 === 0 ? 300 : 1)}`);
  const sent: Promise<string>[] = [];
  for (const [at, value] of values.entries()) {
    meanwhile(at);
    sent.push(send(session, value));
    if (at % 3 === 2 && at > 20) await nodes.system.pass(10);
  }
  expect(new Set(await nodes.system.result(Promise.all(sent)))).toEqual(new Set(['ok']));
  expect(await nodes.valuesOf((await nodes.entryOf(log)).log)).toEqual(['first', ...values]);
}

describe.each(['leader', 'follower'] as const)('on the %s', (role) => {
  it('holds batches while the log has no room', async () => {
    await start({ pendingBytesMax: 1000 });
    await expectInOrder(await sessionOn(role), 60);
  });

  it('holds batches while the log leaves its carrier', async () => {
    await start({ smallBytesMax: 2000 });
    expect(log.carrier).toBeDefined();
    await expectInOrder(await sessionOn(role), 450);
    expect((await nodes.entryOf(log)).carrier).toBeUndefined();
  });

  it('holds batches while the leadership goes around', async () => {
    await start();
    const leaders = new Set<string>();
    await expectInOrder(await sessionOn(role), 150, (at) => {
      const members = nodes.open(log).map(({ member }) => member);
      const leading = members.findIndex(({ isLeader }) => isLeader);
      if (at % 20 !== 10 || leading < 0) return;
      leaders.add(members[leading]!.self);
      void members[leading]!.transfer(members[(leading + 1) % 3]!.self);
    });
    expect(leaders.size).toBe(3);
  });

  it('appends the batches behind an invalid one, unless they need it', async () => {
    await start();
    const session = await sessionOn(role);
    const sent = [
      ...[send(session, 'a'), send(session, 'wrong', { expectedOffset: 9 }), send(session, 'b')],
      ...[send(session, 'wrong', { expectedOffset: 9 }), send(session, 'needs it', { needsPrevious: true })],
    ];
    const mismatch = 'OFFSET_MISMATCH';
    expect(await nodes.system.result(Promise.all(sent))).toEqual(['ok', mismatch, 'ok', mismatch, 'NO_LEADER']);
    expect(await nodes.system.result(send(session, 'late', { needsPrevious: true }))).toBe('NO_LEADER');
    expect(await nodes.system.result(send(session, 'c'))).toBe('ok');
    expect(await nodes.valuesOf(log)).toEqual(['first', 'a', 'b', 'c']);
  });

  it('refuses a batch after a gap at once when the missing one comes behind it', async () => {
    await start();
    const session = await sessionOn(role);
    const numbered = (baseSequence: number) =>
      send(session, `${baseSequence}`, { registersProducer: true }, { producerId: 2 ** 51, baseSequence });
    const early = numbered(1);
    await nodes.system.pass(500);
    expect(await nodes.system.result(Promise.all([early, numbered(0)]))).toEqual(['SEQUENCE_GAP', 'ok']);
    expect(await nodes.system.result(numbered(1))).toBe('ok');
    expect(await nodes.valuesOf(log)).toEqual(['first', '0', '1']);
  });

  it('lets a Kafka producer begin at any sequence, after waiting for earlier batches', async () => {
    await start();
    const [session, other] = [await sessionOn(role), await sessionOn('follower')];
    const numbered = (via: Session, id: number, baseSequence: number) =>
      send(via, `${id}.${baseSequence}`, { registersProducer: true }, { producerId: 2 ** 51 + id, baseSequence });
    const sent = [numbered(session, 1, 1)];
    await nodes.system.pass(5000);
    sent.push(numbered(other, 1, 0), numbered(session, 2, 57), numbered(session, 2, 58), numbered(session, 2, 57));
    expect(new Set(await nodes.system.result(Promise.all(sent)))).toEqual(new Set(['ok']));
    expect(await nodes.valuesOf(log)).toEqual(['first', '1.0', '1.1', '2.57', '2.58']);
  });
});

it('holds the batch of a Kafka producer until the earlier one has come through another node', async () => {
  await start();
  const [direct, other] = [await sessionOn('leader'), await sessionOn('follower')];
  const numbered = (via: Session, baseSequence: number, needsPrevious = false) =>
    send(via, `${baseSequence}`, { registersProducer: true, needsPrevious }, { producerId: 2 ** 51, baseSequence });
  await nodes.system.result(numbered(other, 0));
  const early = numbered(direct, 2);
  await nodes.system.pass(3000);
  expect(await nodes.system.result(Promise.all([numbered(other, 1), early]))).toEqual(['ok', 'ok']);
  const gaps = Promise.all([numbered(direct, 9, true), numbered(other, 9)]);
  expect(await nodes.system.result(gaps)).toEqual(['SEQUENCE_GAP', 'SEQUENCE_GAP']);
  expect(await nodes.valuesOf(log)).toEqual(['first', '0', '1', '2']);
});

it('lets a Kafka producer go on soon in a log that was created again', async () => {
  await start();
  const { catalog, clock } = nodes.system;
  await nodes.system.result(catalog.delete('orders'));
  log = await nodes.create('orders');
  const session = await sessionOn('leader');
  const beganMs = clock.monotonicMs();
  const sent = send(session, 'a', { registersProducer: true }, { producerId: 2 ** 51, baseSequence: 57 });
  expect(await nodes.system.result(sent)).toBe('ok');
  expect(clock.monotonicMs() - beganMs).toBeLessThan(2000);
});

it.each(['unavailable', 'unfinished'] as const)('holds a batch while the catalog fails with %s', async (code) => {
  await start();
  const { catalog } = nodes.system;
  await nodes.system.result(catalog.create('new', {}));
  vi.spyOn(catalog, 'activate').mockRejectedValueOnce(new CatalogError(code, 'try again'));
  const appended = brokerOn('a')
    .session(caller)
    .append({ log: 'new' }, encodeBatch([{ value: Buffer.from('tea') }]));
  expect(await nodes.system.result(appended)).toMatchObject({ baseOffset: 0 });
});

it('holds a single record while the leadership is transferred', async () => {
  await start();
  const { member } = await nodes.leader(log);
  const session = await sessionOn('leader');
  const other = nodes.open(log).find((each) => each.member !== member)!.member;
  // The transfer never ends, so it is given up.
  nodes.network.disconnect(nodeOf(other.self));
  member.transfer(other.self).catch(() => {});
  expect(await nodes.system.result(session.appendValue({ log: 'orders' }, Buffer.from('held')))).toBe(1);
  expect(longestMs.leader).toBeLessThan(900);
});

it('wakes an append when its log has room, or has got the missing batch', async () => {
  await start({ pendingBytesMax: 100 });
  const [session, other] = [await sessionOn('leader'), await sessionOn('leader')];
  const numbered = (via: Session, baseSequence: number) =>
    send(via, `${baseSequence}`, { registersProducer: true }, { producerId: 2 ** 51, baseSequence });
  const early = numbered(session, 1);
  await nodes.system.pass(200);
  expect(await nodes.system.result(Promise.all([numbered(other, 0), early]))).toEqual(['ok', 'ok']);
  const leader = nodeOf((await nodes.leader(log)).member.self);
  nodes.network.disconnect(leader);
  const sent = Promise.all([send(session, 'a'), send(other, 'b')]);
  await nodes.system.pass(20);
  nodes.network.reconnect(leader);
  expect(await nodes.system.result(sent)).toEqual(['ok', 'ok']);
  expect(longestMs.sequence).toBeLessThan(900);
  expect(longestMs.capacity).toBeLessThan(900);
});

it('appends a batch again that a new leader has replaced', async () => {
  await start();
  const session = await sessionOn('leader');
  const former = nodeOf((await nodes.leader(log)).member.self);
  nodes.network.disconnect(former);
  const sent = [send(session, 'a'), send(session, 'b')];
  await nodes.system.pass(3000);
  sent.push(send(session, 'c'));
  nodes.network.reconnect(former);
  expect(await nodes.system.result(Promise.all(sent))).toEqual(['ok', 'ok', 'ok']);
  expect(await nodes.valuesOf(log)).toEqual(['first', 'a', 'b', 'c']);
});

it('refuses after a second when most nodes of the log are down', async () => {
  await start();
  const { member } = await nodes.leader(log);
  const session = await sessionOn('leader');
  for (const node of 'abc') if (node !== nodeOf(member.self)) await nodes.cutPower(node);
  await nodes.system.until('the leader steps down', () => !member.isLeader);
  const beganMs = nodes.system.clock.monotonicMs();
  const sent = Promise.all([send(session, 'a'), send(session, 'b')]);
  expect(await nodes.system.result(sent)).toEqual(['NO_LEADER', 'NO_LEADER']);
  expect(nodes.system.clock.monotonicMs() - beganMs).toBeLessThan(1200);
});

it('refuses all held batches after 20 s, before the deadline, or when they are given up', async () => {
  await start();
  const { clock } = nodes.system;
  for (const node of 'abc') nodes.network.disconnect(node);
  await nodes.system.until('no leader', () => nodes.open(log).every(({ member }) => member.leader === null));
  const beganMs = clock.monotonicMs();
  const sessions = [caller, { ...caller, deadlineMs: clock.wallMs() + 5000 }, caller].map((each) =>
    brokerOn('a').session(each),
  );
  const ended = sessions.map(async (session) => {
    const codes = await Promise.all([send(session, 'a'), send(session, 'b')]);
    return [...codes, Math.floor((clock.monotonicMs() - beganMs) / 1000)];
  });
  clock.after(2000, () => sessions[2]!.giveUpAppends('orders'));
  await nodes.system.pass(21_000);
  expect(await Promise.all(ended)).toEqual([20, 4, 2].map((seconds) => ['NO_LEADER', 'NO_LEADER', seconds]));
});

it('never sends a batch again behind a later one that the leader has appended', async () => {
  await start();
  areOld = true;
  const session = await sessionOn('follower');
  const leader = await nodes.leader(log);
  const append = leader.append.bind(leader);
  leader.append = () => {
    leader.append = append;
    return Promise.reject(new ApiError('NO_LEADER', 'a passing refusal'));
  };
  const refused = send(session, 'refused');
  await nodes.system.pass(1);
  nodes.system.clock.advance(1);
  const later = send(session, 'later');
  expect(await nodes.system.result(Promise.all([refused, later]))).toEqual(['NO_LEADER', 'ok']);
  expect(await nodes.valuesOf(log)).toEqual(['first', 'later']);
});
