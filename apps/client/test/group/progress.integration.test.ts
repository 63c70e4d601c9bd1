import { deadLetterHeaders, encodeBatch, stampBatch } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import { describe, expect, test } from 'vitest';
import { checkedSettings } from '../../src/group/settings.js';
import { type Consumer, type HandlerContext, text, type WorkerSettings } from '../../src/index.js';
import { ModelWorld } from './model.js';
import { clusterWith } from './virtual-cluster.js';

type Handler = (value: string, context: Pick<HandlerContext, 'signal'>) => Promise<undefined>;

const never = new Promise<never>(() => {});

const withHandlers = {
  run: (consumer: Consumer<string>, handler: Handler) => consumer.run(({ value }, context) => handler(value, context)),
  runBatches: (consumer: Consumer<string>, handler: Handler) =>
    consumer.runBatches(async ({ records }, context) => {
      for (const { value } of records) await handler(value, context);
    }),
  transform: (consumer: Consumer<string>, handler: Handler) =>
    consumer.transform({ to: 'out', codec: text() }, ({ value }, context) => handler(value, context)),
};

async function loop(consumer: Consumer<string>, handler: Handler): Promise<void> {
  for await (const record of consumer) {
    await handler(record.value, record);
    record.ack();
  }
}

describe('a dead letter that the saved cursor has not passed', () => {
  /** A worker dies right after its letter for `id1#1`. */
  async function afterKill() {
    const cluster = clusterWith(1, 3);
    const { consumer, process } = cluster.worker({
      maxAttempts: 1,
      concurrency: 2,
      on: { deadLetter: () => process.kill() },
    });
    void consumer.run(({ offset }) => (offset === 1 ? Promise.reject(new Error('no money')) : never));
    await cluster.world.pass(2000);
    return cluster;
  }

  test.each(Object.entries({ ...withHandlers, loop }))('is skipped by the next owner: %s', async (_name, start) => {
    const { world, letters, worker } = await afterKill();
    const seen: string[] = [];
    const { consumer } = worker();
    void start(consumer, async (value) => void seen.push(value));
    await world.pass(10_000);
    expect([seen, letters, consumer.logs[0]?.cursor]).toEqual([['id1#0', 'id1#2'], ['id1#1'], 3]);
  });

  test('comes again after a seek', async () => {
    const { world, worker } = await afterKill();
    const seen: number[] = [];
    const { consumer } = worker();
    void consumer.run(({ offset }) => seen.push(offset));
    await world.pass(10_000);
    consumer.seek('in/0', 1);
    await world.pass(1000);
    expect(seen).toEqual([0, 2, 1, 2]);
  });

  test('does not hide another record at its offset', async () => {
    const findDeadLetters = async () => ({ records: [{ offset: 0n, checksum: 1 }] });
    const world = Object.assign(new ModelWorld(), { findDeadLetters });
    world.put('in', 'new');
    world.assign('in');
    world.assigned[0]!.hasLettersAhead = true;
    const seen: string[] = [];
    void world.consumer().run(({ value }) => seen.push(value));
    await world.pass(1000);
    expect(seen).toEqual(['new']);
  });
});

test('deaths make no dead letter of a record that has its results', async () => {
  const world = new ModelWorld();
  world.put('in', 'a');
  for (const crashes of [{}, { epoch: 2, losses: 9, deaths: { offset: 0n, count: 9 } }]) {
    world.assign('in');
    Object.assign(world.assigned[0]!, crashes);
    const consumer = world.consumer({ logs: 'in' });
    void consumer.transform({ to: 'out', codec: text() }, ({ value }) => ({ value }));
    await world.pass(1000);
    void consumer.close();
    await world.pass(5000);
  }
  expect([world.valuesOf('out'), world.valuesOf('in.dead')]).toEqual([['a'], []]);
});

describe('handlers that block their process', () => {
  test('process each record once, although together they outlast the lease', async () => {
    const { world, errors, worker } = clusterWith(128, 2);
    const seen: string[] = [];
    const consumers = [worker(), worker()].map(({ consumer, process }) => {
      consumer.pause();
      void consumer.run(async ({ value }) => {
        await sleep(5, process.clock);
        process.pause(60);
        seen.push(value);
      });
      return consumer;
    });
    await world.pass(3000);
    for (const consumer of consumers) consumer.resume();
    await world.pass(20_000);
    expect([seen.length, new Set(seen).size, errors]).toEqual([256, 256, []]);
  });

  test.each(Object.entries(withHandlers))('run once with %s, also if they use their signal', async (_name, start) => {
    const { world, errors, worker } = clusterWith(1, 2);
    const seen: string[] = [];
    for (const { consumer, process } of [worker(), worker()]) {
      void start(consumer, async (value, { signal }) => {
        seen.push(value);
        process.pause(5000);
        await sleep(5010, process.clock);
        signal.throwIfAborted();
      });
    }
    await world.pass(20_000);
    expect([seen, errors]).toEqual([['id1#0', 'id1#1'], []]);
  });
});

describe('a record that ends its process', () => {
  test.each([
    { name: 'run', start: withHandlers.run, logs: 1, records: 2200, concurrency: 1 },
    { name: 'concurrency', start: withHandlers.run, logs: 3, records: 60, concurrency: 20 },
    { name: 'runBatches', start: withHandlers.runBatches, logs: 2, records: 60, concurrency: 1 },
    { name: 'transform', start: withHandlers.transform, logs: 2, records: 60, concurrency: 1 },
    { name: 'a loop', start: loop, logs: 2, records: 60, concurrency: 1 },
  ])('is the only dead letter within nine starts, with $name', async ({ start, logs, records, concurrency }) => {
    const { world, letters, worker } = clusterWith(logs, records);
    const poison = `id1#${records - 20}`;
    const done = new Set<string>();
    for (let starts = 0; starts < 9 && letters.length === 0; starts += 1) {
      const { consumer, process } = worker({ maxAttempts: 2, concurrency });
      void start(consumer, async (value) => {
        if (logs > 1) await sleep(10, process.clock);
        if (value === poison) process.kill();
        if (process.isDead) await never;
        done.add(value);
      });
      await world.until(() => process.isDead, 15_000);
    }
    expect([letters, done.size]).toEqual([[poison], logs * records - 1]);
  });

  test.each([3, 12])('costs the next release little if it does not exist, after %i crashes', async (crashes) => {
    const { world, worker } = clusterWith(1, 1000);
    for (let starts = 0; starts < crashes; starts += 1) {
      const { consumer, process } = worker({ concurrency: { by: 'record', running: 50 } });
      void consumer.run(() => sleep(1500, process.clock).then(() => [process.kill(), never][1]));
      await world.until(() => process.isDead, 15_000);
    }
    let done = 0;
    const { consumer, process } = worker({ concurrency: { by: 'record', running: 50 } });
    void consumer.run(async () => {
      await sleep(1000, process.clock);
      done += 1;
    });
    await world.pass(23_000);
    expect(done).toBeGreaterThan(500);
  });

  test('is not blamed for clean closes, or for a single kill while it runs alone', async () => {
    const { world, letters, worker } = clusterWith(1, 1);
    const attempts: number[] = [];
    for (const end of ['kill', 'kill', 'close', 'close', 'kill', 'close', 'close']) {
      const { consumer, process } = worker({ maxAttempts: 1, closeTimeout: '0ms' });
      void consumer.run((_record, { attempt }) => attempts.push(attempt) && never);
      await world.pass(5000);
      if (end === 'kill') process.kill();
      else void consumer.close();
    }
    expect([letters, attempts]).toEqual([[], [1, 1, 1, 1, 1, 2, 2]]);
  });

  test('is found if it does so after handlerTimeout', async () => {
    const { world, letters, worker } = clusterWith(1, 1);
    for (let starts = 0; starts < 6; starts += 1) {
      const retry = { first: '4s', max: '4s' } as const;
      const { consumer, process } = worker({ maxAttempts: 2, handlerTimeout: '100ms', retry });
      void consumer.run(() => sleep(400, process.clock).then(() => process.kill()));
      await world.until(() => process.isDead, 6000);
    }
    expect(letters).toEqual(['id1#0']);
  });

  test('is not blamed for kills while transform waits for its output log', async () => {
    const { world, letters, worker } = clusterWith(1, 1);
    const done: string[] = [];
    for (let starts = 0; starts < 6; starts += 1) {
      const { consumer, client, process } = worker({ maxAttempts: 2 });
      if (starts < 5) client.openProducer = () => never;
      void withHandlers.transform(consumer, async (value) => void done.push(value));
      await world.pass(5000);
      process.kill();
    }
    expect([letters, done]).toEqual([[], ['id1#0']]);
  });

  test('stops a consumer without dead letters, and comes again at the next start', async () => {
    const { world, worker } = clusterWith(1, 1);
    const events: string[] = [];
    for (let starts = 0; starts < 6; starts += 1) {
      const { consumer, process } = worker({ maxAttempts: 2, deadLetterLog: false });
      consumer.run(() => events.push('ran') && never).catch(({ code }) => events.push(code));
      await world.pass(5000);
      process.kill();
    }
    expect(events).toEqual(['ran', 'ran', 'ran', 'ran', 'HANDLER_FAILED', 'ran']);
  });
});

describe.each(Object.entries(withHandlers))('a handler of %s that never returns', (_name, start) => {
  function hanging(settings: Partial<WorkerSettings<string>> = {}) {
    const cluster = clusterWith(1, 2);
    const { consumer } = cluster.worker(settings);
    const signals: AbortSignal[] = [];
    const done: string[] = [];
    const handler: Handler = async (value, { signal }) => {
      if (value === 'id1#0' && signals.push(signal)) await never;
      done.push(value);
    };
    void start(consumer, handler);
    return { ...cluster, consumer, signals, done, handler };
  }

  test.each(['runs', 'closes'])('is reported, and left behind by a reset while its consumer %s', async (state) => {
    const { world, coordinators, consumer, worker, handler, errors, done } = hanging();
    await world.pass(1000);
    void start(worker().consumer, handler);
    if (state === 'closes') void consumer.close();
    await world.pass(35_000);
    expect(errors).toEqual([expect.stringContaining('offset 0 of in/0 has been running for 30 s')]);
    void coordinators.reset({ group: 'g', logs: [], to: { $case: 'offset', value: 1n }, isDryRun: false });
    await world.pass(15_000);
    expect(done).toEqual(['id1#1']);
  });

  test('counts as failed after handlerTimeout', async () => {
    const { world, letters, signals, done } = hanging({ handlerTimeout: '500ms', maxAttempts: 2 });
    await world.pass(4000);
    expect([letters, done]).toEqual([['id1#0'], ['id1#1']]);
    expect(signals[1]!.reason).toMatchObject({ code: 'DEADLINE_EXCEEDED', offset: 0 });
  });

  test('delays close() by closeTimeout, and leaves its record to the next member', async () => {
    const { world, consumer, worker, handler, signals, done } = hanging({ closeTimeout: '2s' });
    await world.pass(1000);
    void consumer.close().then(() => done.push('closed'));
    await world.pass(1900);
    expect(done).toEqual([]);
    void start(worker().consumer, handler);
    await world.pass(500);
    expect([done, signals.map(({ aborted }) => aborted)]).toEqual([['closed'], [true, false]]);
  });
});

/** The consumer gets `orders`, and the replay of one dead letter. */
function worldWithReplay(): ModelWorld {
  const headers = [{ key: deadLetterHeaders.group, value: Buffer.from('billing') }];
  const batches = encodeBatch([{ value: Buffer.from('letter'), headers }]);
  stampBatch(batches, { index: 1, term: 1, baseOffset: 0, appendTime: 1 });
  const readDeadLetters = async () => ({ batches, nextOffset: 1n, endOffset: 1n });
  const world = Object.assign(new ModelWorld(), { readDeadLetters });
  world.assign('orders');
  world.assigned.push({ ...world.assigned[0]!, logId: 'x.replay', replay: { sourceId: 'orders', lettersId: 'x' } });
  return world;
}

test('a log moves only after the handler of its replay has ended', async () => {
  const world = worldWithReplay();
  const events: string[] = [];
  const consumer = world.consumer({ on: { revoked: () => void events.push('revoked') } });
  void consumer.run(({ value }) => sleep(5000, world.clock).then(() => events.push(value)));
  await world.pass(1000);
  world.assigned = [];
  await world.pass(6000);
  expect(events).toEqual(['letter', 'revoked']);
});

test.each([
  ['ackCumulative', 'includes the replayed letters before its record', ['milk'], 1],
  ['ackCumulative', 'leaves out later letters', ['tea'], undefined],
  ['ack', 'leaves the letters before its record pending', ['tea', 'milk'], undefined],
] as const)('%s() %s', async (method, _name, acknowledged, cursor) => {
  const world = worldWithReplay();
  const replay = world.assigned.pop()!;
  const records = world.consumer()[Symbol.asyncIterator]();
  const next = async () => (await Promise.all([records.next(), world.pass(2000)]))[0].value!;
  world.put('orders', 'tea');
  const taken = [await next()];
  world.assigned.push(replay);
  taken.push(await next());
  world.put('orders', 'milk');
  taken.push(await next());
  for (const wanted of acknowledged) taken.find(({ value }) => value === wanted)![method]();
  await world.pass(2000);
  expect(world.cursors.get('x.replay')).toBe(cursor);
});

test('the body of a loop is reported until it ends, also after a reset', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'tea');
  const records = world.consumer()[Symbol.asyncIterator]();
  await Promise.all([records.next(), world.pass(1000)]);
  world.assign('orders', { epoch: 2, resetEpoch: 2, cursor: 1 });
  await world.pass(35_000);
  expect(world.requests.at(-1)!.held).toMatchObject([{ epoch: 2, slowHandler: { offset: 0n } }]);
  void records.next();
  await world.pass(2000);
  expect(world.requests.at(-1)!.held[0]!.slowHandler).toBeUndefined();
});

test('a reset gets a log past a replayed dead letter whose handler never returns', async () => {
  const world = worldWithReplay();
  const seen: string[] = [];
  void world.consumer().run(({ value }) => seen.push(value) && value === 'letter' && never);
  await world.pass(1000);
  world.put('orders', 'tea', 'milk');
  await world.pass(20_000);
  world.assign('orders', { epoch: 2, resetEpoch: 2, cursor: 1 });
  await world.pass(5000);
  expect(seen).toEqual(['letter']);
  await world.pass(10_000);
  expect(seen).toEqual(['letter', 'milk']);
});

test.each(['slowHandler', 'handlerTimeout', 'closeTimeout'])('refuses a negative %s', (name) => {
  expect(() => checkedSettings({ group: 'g', logs: 'in/*', [name]: '-1s' }, text())).toThrow(`${name}: expected`);
});
