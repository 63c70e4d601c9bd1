import { sleep } from '@commitlog/runtime';
import { expect, test, vi } from 'vitest';
import { keyless } from '../../sim/lanes/workload.js';
import { type Consumer, giveUp, retryLater, text, type WorkerSettings } from '../../src/index.js';
import { clusterWith } from './virtual-cluster.js';

type Handler = Parameters<Consumer<string>['run']>[0];

const keysOf = (length: number, distinct = length): string[] => Array.from({ length }, (_, at) => `k${at % distinct}`);
const ascending = (offsets: readonly number[]): number[] => offsets.toSorted((one, other) => one - other);

/** Workers on one log, which begins with these keys. */
function queue(keys: readonly string[]) {
  const cluster = clusterWith(1, 0);
  const add = (more: readonly string[]): void => cluster.logs.write(cluster.logs.get('in/0'), more);
  add(keys);
  const done: number[] = [];
  const join = (handler: Handler = () => {}, settings: Partial<WorkerSettings<string>> = {}) => {
    const worker = { ...cluster.worker({ concurrency: { by: 'key', running: 4 }, ...settings }), count: 0 };
    void worker.consumer.run(async (record, context) => {
      await handler(record, context);
      worker.count += 1;
      done.push(record.offset);
    });
    return worker;
  };
  const replay = (): void => {
    const request = { group: 'g', log: 'in/0', isToSource: false, after: '' };
    void cluster.coordinators.letters('operator', (letters, from) => letters.replay(request, from));
  };
  return { ...cluster, add, done, join, replay, work: (ms: number) => sleep(ms, cluster.world.clock) };
}

test('workers divide a backlog as they come and go, and each key stays in order', async () => {
  const { world, done, join, work } = queue(keysOf(600, 100));
  const workers = [join(() => work(100))];
  await world.pass(1000);
  workers.push(
    join(() => work(100)),
    join(() => work(300)),
  );
  await world.pass(4000);
  void workers[2]!.consumer.close();
  await world.pass(8000);
  expect(ascending(done)).toEqual([...Array(600).keys()]);
  expect(done.filter((offset, at) => done.indexOf(offset - 100) > at)).toEqual([]);
  expect(Math.min(...workers.map(({ count }) => count))).toBeGreaterThan(30);
});

test('workers with a number share records without a key, and keep each key in order', async () => {
  const { world, add, done, join, work } = queue(['first']);
  const withoutKey = [0, 0];
  for (const at of [0, 1]) {
    const handler: Handler = ({ key, offset }) => {
      if (key === undefined) withoutKey[at]! += 1;
      return work(100 - offset);
    };
    join(handler, { concurrency: 20 });
  }
  await world.pass(3000);
  add([...keysOf(32).map(keyless), ...keysOf(32, 4)]);
  await world.pass(1000);
  expect([withoutKey, ascending(done)]).toEqual([[16, 16], [...Array(65).keys()]]);
  expect(done.filter((offset, at) => offset >= 37 && done.indexOf(offset - 4) > at)).toEqual([]);
});

test.each([
  ['run', [0, 2, 3]],
  ['runBatches', [0, 1, 2, 3, 4]],
  ['transform', [0, 1, 2, 3, 4]],
] as const)('after a worker with a number, %s skips no unfinished record', async (how, expected) => {
  const { world, done, join, worker } = queue(['a', 'b', keyless('x'), 'a', keyless('x')]);
  const former = join(({ offset }) => offset % 2 === 0 && offset < 4 && Promise.reject(retryLater({ after: '3s' })), {
    concurrency: 4,
  });
  await world.pass(2000);
  void former.consumer.close();
  const calls: number[] = [];
  const handle = ({ offset }: { readonly offset: number }): undefined => void calls.push(offset);
  const { consumer } = worker({ concurrency: how === 'run' ? 4 : 1 });
  if (how === 'run') void consumer.run(handle);
  else if (how === 'runBatches') void consumer.runBatches(({ records }) => records.map(handle));
  else void consumer.transform({ to: 'out', codec: text() }, handle);
  await world.pass(4000);
  expect([done, ascending(calls)]).toEqual([[1, 4], expected]);
});

test.each([1, 4, { by: 'key', shared: false }] as const)('a worker with %j ends the sharing', async (concurrency) => {
  const { world, add, join } = queue(['first']);
  const workers = [join(), join()];
  await world.pass(2000);
  workers.push(join(undefined, { concurrency }));
  await world.pass(4000);
  add(keysOf(100));
  await world.pass(1000);
  expect(workers.filter(({ count }) => count > 1)).toHaveLength(1);
});

test.each([
  ['succeeds', undefined, [0, 1], []],
  ['fails', new Error('refused'), [0, 1], []],
  ['gives up', giveUp('gone'), [1], ['id1#0']],
])('only its key waits for a long job that %s in a closing worker', async (name, error, finished, buried) => {
  const { world, add, done, letters, join, work } = queue(['long', 'long']);
  const attempts: number[] = [];
  const handler: Handler = async ({ offset }, { attempt, signal }) => {
    if (offset > 0 || attempts.push(attempt) > 1) return;
    await work(10_000);
    signal.throwIfAborted();
    if (error !== undefined) throw error;
  };
  const events: string[] = [];
  const first = join(handler, {
    on: { assigned: () => events.push('assigned'), revoked: () => events.push('revoked') },
  });
  await world.pass(1000);
  join(handler);
  await world.pass(2000);
  void first.consumer.close().then(() => events.push('closed'));
  add(keysOf(50));
  await world.pass(2000);
  expect([done.length, events]).toEqual([50, ['assigned']]);
  await world.pass(8000);
  expect([done.slice(50), letters, attempts]).toEqual([finished, buried, name === 'fails' ? [1, 2] : [1]]);
  expect(events).toEqual(['assigned', 'revoked', 'closed']);
});

test('workers share a log again after a crash and a change of `by`', async () => {
  const { world, add, join } = queue(['first']);
  const former = [join(), join()];
  await world.pass(3000);
  for (const { process } of former) process.kill();
  const workers = former.map(() => join(undefined, { concurrency: { by: 'record', running: 4 } }));
  await world.pass(8000);
  add(keysOf(32));
  await world.pass(1000);
  expect(workers.map(({ count }) => count)).toEqual([16, 16]);
});

test('a handover waits if the group has no room for more kept jobs', async () => {
  const { world, join, work } = queue(keysOf(4000));
  const started: number[] = [];
  for (let workers = 0; workers < 4; workers += 1) {
    join(({ offset }) => started.push(offset) && work(60_000), { concurrency: { by: 'key', running: 900 } });
    await world.pass(3000);
  }
  expect(started.length).toBeGreaterThan(1000);
  expect(new Set(started).size).toBe(started.length);
});

test('a reset aborts a kept job, whose outcome does not count', async () => {
  const { world, coordinators, join, work } = queue(['long']);
  const signals: AbortSignal[] = [];
  const handler: Handler = (_, { signal }) => signals.push(signal) === 1 && work(6000);
  join(handler);
  await world.pass(1000);
  join(handler);
  await world.pass(2000);
  void coordinators.reset({ group: 'g', logs: [], to: { $case: 'start', value: true }, isDryRun: false });
  await world.pass(2000);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
  await world.pass(3000);
  expect(signals).toHaveLength(2);
});

test('each worker writes and replays the dead letters of its keys', async () => {
  const { world, done, letters, errors, join, replay } = queue(keysOf(40));
  const handler: Handler = () => letters.length < 40 && Promise.reject(giveUp('gone'));
  const workers = [join(handler), join(handler)];
  await world.pass(4000);
  replay();
  await world.pass(4000);
  expect([letters.length, ascending(done), errors]).toEqual([40, [...Array(40).keys()], []]);
  expect(Math.min(...workers.map(({ count }) => count))).toBeGreaterThan(9);
});

test('a join keeps more delays than one worker may begin', async () => {
  const { world, join } = queue(keysOf(1600));
  let calls = 0;
  const postpone = (): never => {
    calls += 1;
    throw retryLater({ afterMs: 20_000 });
  };
  const [first] = [join(postpone), join(postpone)];
  await world.pass(2000);
  void first.consumer.close();
  await world.pass(10_000);
  expect(calls).toBe(1600);
  await world.pass(10_000);
  expect(calls).toBe(3200);
});

test.each([0, 1])('a seek by worker %i repeats the records of all keys', async (at) => {
  const { world, done, errors, join } = queue(keysOf(40));
  const workers = [join(), join()];
  await world.pass(2000);
  workers[at]!.consumer.seek('in/0', 10);
  await world.pass(4000);
  expect([ascending(done.slice(40)), errors]).toEqual([[...Array(40).keys()].slice(10), []]);
});

/** The only worker has finished 40 records. Each takes 100 ms when it comes again. */
async function beforeSeek(settings: Partial<WorkerSettings<string>> = {}) {
  const jobs = queue(keysOf(40));
  const handler: Handler = () => jobs.done.length >= 40 && jobs.work(100);
  const { consumer } = jobs.join(handler, settings);
  await jobs.world.pass(3000);
  return { ...jobs, consumer, repeated: () => [...new Set(ascending(jobs.done.slice(40)))] };
}

test.each([
  ['back', 10],
  ['ahead', 45],
])('a seek %s survives if its worker is being released for a second one', async (_, offset) => {
  const { world, add, done, errors, join, work } = queue(keysOf(40));
  const { consumer, client } = join((record) => record.offset === 39 && done.length < 40 && work(5000));
  await world.pass(3000);
  const sync = client.sync.bind(client);
  const spy = vi.spyOn(client, 'sync').mockImplementation(async (...call) => {
    const answer = await sync(...call);
    if (answer.members[0]!.logs.length > 0) return answer;
    // The answer asks the log back. The seek comes before the worker may keep its job.
    spy.mockRestore();
    world.clock.after(1, () => {
      consumer.seek('in/0', offset);
      add(keysOf(10));
    });
    return answer;
  });
  join();
  await world.pass(8000);
  expect([ascending(done.slice(40)), errors]).toEqual([[...Array(50).keys()].slice(offset), []]);
});

test('a seek continues if the answer to an earlier call asks the log back', async () => {
  const { world, done, errors, join, work } = queue(keysOf(40));
  const { consumer, client } = join(() => done.length >= 40 && work(100));
  await world.pass(3000);
  const sync = client.sync.bind(client);
  const spy = vi.spyOn(client, 'sync').mockImplementation(async (...call) => {
    const answer = await sync(...call);
    if (answer.members[0]!.logs.length > 0) return answer;
    spy.mockRestore();
    consumer.seek('in/0', 10);
    await work(250);
    return answer;
  });
  join();
  await world.pass(8000);
  expect([ascending(done.slice(40)), errors]).toEqual([[...Array(40).keys()].slice(10), []]);
});

test.each(['key', 1] as const)(
  'a closing worker with concurrency %s reports the rest of a seek',
  async (concurrency) => {
    const { world, done, errors, consumer } = await beforeSeek({ concurrency });
    consumer.pause();
    consumer.seek('in/0', 10);
    await world.pass(1000);
    void consumer.close();
    await world.pass(1000);
    expect(done).toHaveLength(40);
    expect(errors).toEqual([expect.stringContaining('the seek to offset 10 of "in/0" had no effect')]);
  },
);

test('a worker that closes while it repeats records says where it has stopped', async () => {
  const { world, errors, consumer, repeated } = await beforeSeek();
  consumer.seek('in/0', 10);
  await world.pass(250);
  void consumer.close();
  await world.pass(1000);
  expect(errors).toEqual([expect.stringContaining(`has stopped at offset ${repeated().at(-1)! + 1}:`)]);
});

test('a worker that has repeated all records closes without a warning', async () => {
  const { world, errors, consumer, repeated } = await beforeSeek();
  consumer.seek('in/0', 10);
  await world.pass(2000);
  void consumer.close();
  await world.pass(1000);
  expect([repeated().length, errors]).toEqual([30, []]);
});

test('a reset replaces a seek that waits for all keys', async () => {
  const { world, coordinators, add, done, errors, join, work } = queue(keysOf(40));
  let seeker: Consumer<string> | undefined;
  const workers = [0, 1].map((at) =>
    join(({ offset }) => {
      if (offset < 40 || seeker !== undefined) return;
      seeker = workers[at]!.consumer;
      return work(5000);
    }),
  );
  await world.pass(2000);
  add(['long']);
  await world.pass(1000);
  seeker!.seek('in/0', 30);
  await world.pass(1000);
  void coordinators.reset({ group: 'g', logs: [], to: { $case: 'offset', value: 10n }, isDryRun: false });
  await world.pass(10_000);
  expect([...new Set(ascending(done.slice(40)))]).toEqual([...Array(41).keys()].slice(10));
  expect(errors).toEqual([expect.stringContaining('the seek to offset 30 of "in/0" had no effect')]);
});

test.each([
  [50, 1],
  ['key', 1],
  [50, 'key'],
  ['key', 50],
  [{ by: 'record' }, 50],
  [50, { by: 'record' }],
] as const)('finished jobs stay finished when concurrency changes from %j to %j', async (before, after) => {
  const { world, done, join } = queue(keysOf(100));
  const dueMs = world.clock.wallMs() + 10_000;
  const handler: Handler = ({ offset }) =>
    offset % 99 === 0 && world.clock.wallMs() < dueMs && Promise.reject(retryLater({ atMs: dueMs }));
  for (const concurrency of [before, after, after]) {
    const { consumer } = join(handler, { concurrency });
    await world.pass(4000);
    void consumer.close();
  }
  expect(ascending(done)).toEqual([...Array(100).keys()]);
});

test('attempts survive handovers while a lowered concurrency passes finished jobs', async () => {
  const { world, done, join } = queue(['a', 'a', 'b']);
  const attempts: number[] = [];
  for (const concurrency of ['key', 1, 1, 1] as const) {
    const handler: Handler = ({ offset }, { attempt }) => {
      if (offset === 0 && concurrency === 'key') throw retryLater({ afterMs: 1000 });
      if (offset === 1 && attempts.push(attempt) < 3) throw new Error('refused');
    };
    const { consumer } = join(handler, { concurrency, retry: { first: '4s', max: '4s' } });
    await world.pass(4000);
    void consumer.close();
  }
  expect([attempts, done]).toEqual([
    [1, 2, 3],
    [2, 0, 1],
  ]);
});

test.each([1, 'key'] as const)('a worker with concurrency %s hears what a deletion removes', async (concurrency) => {
  const { world, logs, done, join, work } = queue(keysOf(100, 2));
  const skipped: number[] = [];
  join(() => work(250), { concurrency, on: { skipped: (_, count) => skipped.push(count) } });
  await world.pass(2000);
  logs.delete(logs.get('in/0'));
  await world.pass(3000);
  expect(skipped).toEqual([100 - done.length]);
});

test('attempts survive handovers between the fronts of joined shares', async () => {
  const { world, add, done, join, work } = queue(['first']);
  const former = [join(), join(() => work(1000))];
  await world.pass(2000);
  add(keysOf(100));
  await world.pass(500);
  for (const { consumer } of former) void consumer.close();
  await world.pass(2000);
  const failing = [...Array(100).keys()].find((offset) => offset > 50 && !done.includes(offset));
  const attempts: number[] = [];
  const handler: Handler = ({ offset }, { attempt }) => {
    if (offset === failing && attempts.push(attempt) < 3) throw new Error('refused');
  };
  for (let workers = 0; workers < 3; workers += 1) {
    const { consumer } = join(handler, { concurrency: 1, retry: { first: '4s', max: '4s' } });
    await world.pass(3900);
    void consumer.close();
    await world.pass(100);
  }
  expect([attempts, ascending(done)]).toEqual([[1, 2, 3], [...Array(101).keys()]]);
});

test('a seek in a shared log waits for a long job of its own worker', async () => {
  const { world, add, done, errors, join, work } = queue(keysOf(40));
  let seeker: Consumer<string> | undefined;
  const workers = [0, 1].map((at) =>
    join(
      ({ offset }) => {
        if (offset < 40 || seeker !== undefined) return;
        seeker = workers[at]!.consumer;
        return work(40_000);
      },
      { slowHandler: '1min' },
    ),
  );
  await world.pass(2000);
  add(['long']);
  await world.pass(1000);
  seeker!.seek('in/0', 10);
  await world.pass(45_000);
  expect([ascending(done.slice(41)), errors]).toEqual([[...Array(41).keys()].slice(10), []]);
});
