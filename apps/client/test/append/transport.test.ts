import { notLeader } from '@commitlog/api';
import { ApiError, type logV1, type ServiceClient } from '@commitlog/api/client';
import { expect, test, vi } from 'vitest';
import { KeyRouter } from '../../src/append/key-router.js';
import { PartitionSenders } from '../../src/append/partition-senders.js';
import { Sender } from '../../src/append/sender.js';
import { ClientSinks } from '../../src/append/sink.js';
import { ProducerTransport } from '../../src/append/transport.js';
import { Directory } from '../../src/cluster/directory.js';
import { CommitlogError } from '../../src/errors.js';
import type { AppendListener, AppendStream } from '../../src/shared/append-streams.js';
import { SeededRandom, VirtualClock } from './network.js';

type LogClient = ServiceClient<typeof logV1.LogDefinition>;

/** A stream that answers its first append, or ends with an error. */
function streamWith(error: ApiError | undefined, term = 1n) {
  let written = (): void => {};
  const first = new Promise<void>((resolve) => {
    written = resolve;
  });
  async function* answers() {
    await first;
    if (error !== undefined) throw error;
    const value = { baseOffset: 0n, term, appendTimeMs: 0n, isDuplicate: false };
    yield { result: { $case: 'appended', value } as const };
    await new Promise(() => {});
  }
  return {
    write: async () => written(),
    end: () => {},
    cancel: () => {},
    unsentBytes: 0,
    [Symbol.asyncIterator]: answers,
  };
}

const watch = () => () => {};
const nextAttempt = () => ({ clientId: 7n, number: 1n });
const ask = async () => true;
const knownLeader = {
  term: 1,
  batchBytesMax: 1_048_576,
  leader: 'n1',
  onChange: watch,
  onLeaderReady: watch,
  refresh: ask,
  seekLeader: ask,
} as unknown as Directory;

/** Passes the answers of a scripted stream to the transport, until that leaves it. */
function listenedTo(call: ReturnType<LogClient['append']>, listener: AppendListener): AppendStream {
  let isOpen = true;
  const leave = (): void => {
    isOpen = false;
  };
  const receive = async (): Promise<void> => {
    for await (const { result } of call) if (isOpen) listener.answered(result);
  };
  receive().catch((error: unknown) => isOpen && listener.failed(error));
  return { write: (request) => void call.write(request), end: leave, cancel: leave };
}

function senderOf(
  client: object,
  clock: VirtualClock,
  { directory = knownLeader, isNamed = true, sinks = new ClientSinks(clock), deadlineMs = 1000 } = {},
) {
  const calls = client as LogClient;
  const transport = new ProducerTransport(
    { log: 'default', name: 'till', deadlineMs },
    {
      client: {
        openProducer: calls.openProducer,
        append: (listener) => listenedTo(calls.append(), listener),
      },
      directory,
      sinks,
      clock,
      backgroundClock: clock,
      nextAttempt,
    },
  );
  const sender = new Sender(
    { deadlineMs, settleMs: 0, pendingBytesMax: 1_048_576, mode: isNamed ? 'stream' : 'independent', isNamed },
    { transport, clock, random: new SeededRandom(1), defer: queueMicrotask },
  );
  transport.attach(sender);
  return { sender, transport };
}

test('the timeout of an opening starts again when an earlier one succeeds', async () => {
  const clock = new VirtualClock();
  const sinks = new ClientSinks(clock);
  const openings: { readonly dueMs: () => number; readonly answer: () => void }[] = [];
  const client = {
    openProducer: (_: unknown, { dueMs }: { dueMs: () => number }) =>
      new Promise((resolve) => {
        openings.push({ dueMs, answer: () => resolve({ producerId: 1n, epoch: 0, inFlightMax: 5 }) });
      }),
  };
  const senders = [senderOf(client, clock, { sinks }), senderOf(client, clock, { sinks })];
  for (const { sender } of senders) sender.open().catch(() => {});
  const firstDueMs = openings[1]!.dueMs();
  await clock.pass(600);
  openings[0]!.answer();
  await clock.pass(1);
  expect(openings[1]!.dueMs()).toBeGreaterThanOrEqual(firstDueMs + 600);
  for (const { transport } of senders) transport.close();
});

test('an append that the server refuses after an idle time is known not to be in the log', async () => {
  const clock = new VirtualClock();
  let streams = 0;
  const client = {
    openProducer: async () => ({ producerId: 1n, epoch: 0, inFlightMax: 5 }),
    append: () => {
      streams += 1;
      return streamWith(streams === 1 ? undefined : new ApiError('OVERLOADED', 'too many calls'));
    },
  };
  const { sender, transport } = senderOf(client, clock, { isNamed: false });

  const appended = sender.append({ value: Buffer.from('tea') });
  await clock.pass(100);
  expect(await appended).toMatchObject({ offset: 0 });
  await clock.pass(30_000);
  const refused = sender.append({ value: Buffer.from('milk') }).catch((error: unknown) => error);
  await clock.pass(3000);

  expect(await refused).toMatchObject({ code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' });
  expect(streams).toBeGreaterThan(1);
  transport.close();
});

test('seeks no other leader while an opening waits for the first lookup', async () => {
  const clock = new VirtualClock();
  const sought: number[] = [];
  const directory = new Directory(['n1:1'], {
    ask: async (minLeaderTerm) => {
      if (minLeaderTerm !== undefined) sought.push(minLeaderTerm);
      else await new Promise<void>((resolve) => clock.after(2500, resolve));
      return { term: 1, servers: [{ id: 'n1', address: 'n1:1', isLeader: true }] };
    },
    pause: async () => {},
  });
  const client = { openProducer: () => new Promise(() => {}) };
  const { sender, transport } = senderOf(client, clock, { directory, deadlineMs: 10_000 });

  sender.open().catch(() => {});
  await clock.pass(3400);
  expect(sought).toEqual([]);
  await clock.pass(200);
  expect(sought, 'once the leader itself is silent for a second').toEqual([2]);
  transport.close();
});

test('a lazy client opens a named producer as soon as it knows the leader', async () => {
  const clock = new VirtualClock();
  const asked: (number | undefined)[] = [];
  const directory = new Directory(['n1:1'], {
    ask: async (minLeaderTerm) => {
      asked.push(minLeaderTerm);
      return { term: 1, servers: [{ id: 'n1', address: 'n1:1', isLeader: true }] };
    },
    pause: async () => {},
  });
  const client = {
    openProducer: async () => {
      if (directory.leader === undefined) await directory.refresh();
      return { producerId: 1n, epoch: 0, inFlightMax: 5 };
    },
  };
  const { sender } = senderOf(client, clock, { directory });

  void sender.open();
  await clock.pass(0);

  expect(sender.identity).toMatchObject({ producerId: 1 });
  // A server would hold a question for the next leader, which keeps a short program alive.
  expect(asked).toEqual([undefined]);
});

test.each([
  { what: 'at once if another server has passed the append on', isHinted: false, termAtOnce: 2 },
  { what: 'later if the former leader has named the new one', isHinted: true, termAtOnce: 1 },
])('asks about a new term $what', async ({ isHinted, termAtOnce }) => {
  const clock = new VirtualClock();
  const next = { id: 'n2', address: 'n2:1', isLeader: true };
  const ask = async () => ({ term: 2, servers: [next] });
  const directory = new Directory(['n1:1'], { ask, pause: async () => {} });
  directory.update({ term: 1, servers: [{ id: 'n1', address: 'n1:1', isLeader: true }] });
  const client = {
    openProducer: async () => ({ producerId: 1n, epoch: 0, inFlightMax: 5 }),
    append: () => streamWith(isHinted && directory.leader !== next.address ? notLeader(next) : undefined, 2n),
  };
  const { sender, transport } = senderOf(client, clock, { directory });

  const appended = sender.append({ value: Buffer.from('tea') });
  await clock.pass(10);
  expect(await appended).toMatchObject({ offset: 0 });
  expect(directory.term).toBe(termAtOnce);
  await clock.pass(200);
  expect(directory.term).toBe(2);
  transport.close();
});

test('an append that expires while a server waits for an election names the cause', async () => {
  const clock = new VirtualClock();
  const directory = new Directory(['n1:1'], { ask: () => new Promise(() => {}), pause: async () => {} });
  const { sender, transport } = senderOf({ openProducer: () => new Promise(() => {}) }, clock, { directory });

  const refused = sender.append({ value: Buffer.from('tea') }).catch((error: unknown) => error);
  await clock.pass(1000);

  expect(await refused).toMatchObject({
    outcome: 'not-applied',
    message: expect.stringMatching(/no leader is known$/),
  });
  transport.close();
});

const never = () => new Promise<never>(() => {});
const opens = async () => ({ producerId: 1n, epoch: 0, inFlightMax: 5 });

/** Logs with one append each for the paused leader `n1`. The servers know that `n2` leads now. */
function logsOfPausedLeader(count: number, clock: VirtualClock) {
  const sinks = new ClientSinks(clock);
  const ledBy = (id: string, term: number) => ({ term, servers: [{ id, address: id, isLeader: true }] });
  return Array.from({ length: count }, () => {
    const directory = new Directory(['n1'], { ask: async () => ledBy('n2', 2), pause: never });
    directory.update(ledBy('n1', 1));
    const append = () => ({ ...streamWith(undefined), ...(directory.leader === 'n1' && { write: never }) });
    const { sender } = senderOf({ openProducer: opens, append }, clock, { directory, sinks, deadlineMs: 30_000 });
    const log = { directory, isAppended: false };
    void sender.append({ value: Buffer.from('tea') }).then(() => {
      log.isAppended = true;
    });
    return log;
  });
}

test('all logs of a paused leader find the next one, also those that wait in turn', async () => {
  const clock = new VirtualClock();
  const logs = logsOfPausedLeader(100, clock);
  await clock.pass(2500);
  expect(logs.filter(({ isAppended }) => isAppended).length).toBe(100);
});

test('a batch that waits for its turn goes to a new leader at once', async () => {
  const clock = new VirtualClock();
  const last = logsOfPausedLeader(20, clock).at(-1)!;
  await clock.pass(10);
  await last.directory.refresh();
  await clock.pass(10);
  expect(last.isAppended).toBe(true);
});

test('a healthy log opens its producer behind hundreds of unanswered openings', async () => {
  const clock = new VirtualClock();
  const shared = { sinks: new ClientSinks(clock), deadlineMs: 30_000 };
  for (let log = 0; log < 200; log += 1) void senderOf({ openProducer: never }, clock, shared).sender.open();
  const { sender } = senderOf({ openProducer: opens }, clock, shared);
  void sender.open();
  const hasty = senderOf({ openProducer: opens }, clock, { ...shared, deadlineMs: 500 });
  const failure = hasty.sender.open().catch(String);
  await clock.pass(4500);
  expect(sender.identity).toMatchObject({ producerId: 1 });
  expect(await failure).toContain('earlier requests of this client are unanswered');
});

test('blocked logs with many unanswered bytes do not hold up another', async () => {
  const clock = new VirtualClock();
  const shared = { sinks: new ClientSinks(clock), deadlineMs: 30_000 };
  const sink = shared.sinks.of('n1');
  sink.begin(32 * 2 ** 20 - 100_000, true);
  let writes = 0;
  const append = () => ({ ...streamWith(undefined), write: async () => writes++ });
  const blocked = senderOf({ openProducer: opens, append }, clock, shared);
  for (let batch = 0; batch < 4; batch += 1) {
    void blocked.sender.append({ value: Buffer.alloc(70_000) });
    await clock.pass(1);
  }
  const healthy = senderOf({ openProducer: opens, append: () => streamWith(undefined) }, clock, shared);

  expect(await healthy.sender.append({ value: Buffer.from('tea') })).toMatchObject({ offset: 0 });
  expect([writes, sink.isFull]).toEqual([2, true]);
  blocked.transport.close();
  expect(sink.isFull).toBe(false);
});

test.each([
  { kind: 'batches', count: 20, limit: 8, unknown: 8 },
  { kind: 'openings', count: 140, limit: 128, unknown: 0 },
])('an aborted producer sends none of the $kind that wait in a sink', async ({ kind, count, limit, unknown }) => {
  const clock = new VirtualClock();
  const sinks = new ClientSinks(clock);
  const request = vi.fn<typeof never>(never);
  const append = () => ({ ...streamWith(undefined), write: request });
  const client = { openProducer: kind === 'openings' ? request : opens, append };
  const router = new KeyRouter({ count, hash: 'crc32' }, () => senderOf(client, clock, { sinks }).sender);
  const senders = new PartitionSenders({ pendingBytesMax: 1_048_576, isNamed: true }, { router });
  const outcomes = Array.from({ length: count }, (_, partition) =>
    senders.appendTo(partition, { value: Buffer.from('tea') }).catch(({ outcome }: CommitlogError) => outcome),
  );
  await clock.pass(1);

  senders.abandon(new CommitlogError('ABORTED', 'the producer was aborted'));

  expect(request).toHaveBeenCalledTimes(limit);
  expect((await Promise.all(outcomes)).filter((outcome) => outcome === 'not-applied')).toHaveLength(count - unknown);
});

test('seeks no other leader while a busy one answers, but when it stops', async () => {
  const clock = new VirtualClock();
  let searches = 0;
  const directory = { ...(knownLeader as object), seekLeader: async () => searches++ } as unknown as Directory;
  async function* answers() {
    for (let baseOffset = 0n; baseOffset < 20n; baseOffset += 1n) {
      await new Promise<void>((resolve) => clock.after(baseOffset < 5n ? 800 : 2000, resolve));
      yield { result: { $case: 'appended', value: { baseOffset, term: 1n, appendTimeMs: 0n } } };
    }
    await new Promise(() => {});
  }
  const client = {
    openProducer: async () => ({ producerId: 1n, epoch: 0, inFlightMax: 5 }),
    append: () => ({ write: async () => {}, [Symbol.asyncIterator]: answers }),
  };
  const { sender, transport } = senderOf(client, clock, { directory, deadlineMs: 100_000 });
  for (let record = 0; record < 100; record += 1) void sender.append({ value: Buffer.alloc(400_000) });

  await clock.pass(34_000);
  expect(searches).toBe(0);
  await clock.pass(5500);
  expect(searches).toBe(1);
  transport.close();
});
