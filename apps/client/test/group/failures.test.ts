import { groupsV1 } from '@commitlog/api/client';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { GroupConsumer } from '../../src/group/group-consumer.js';
import { GroupSyncs } from '../../src/group/membership/syncs.js';
import { ReadTurns } from '../../src/group/reading/read-turns.js';
import { checkedSettings } from '../../src/group/settings.js';
import { CommitlogError, type Consumer, json, retryLater, text, type WorkerSettings } from '../../src/index.js';
import { ConsumerObservation } from '../../src/node/consumer-observation.js';
import { ModelWorld } from './model.js';

afterEach(() => void vi.restoreAllMocks());

type Settings = Partial<WorkerSettings<string>>;
type Handler = Parameters<Consumer<string>['run']>[0];

const retry = { first: '1min', max: '1min' } as const;
const succeed = (): void => {};
const postpone = (): Error => retryLater({ afterMs: 60_000 });
function refuse(): never {
  throw new TypeError('refused');
}

/** A consumer of three records. It begins when time passes. */
function start(settings: Settings, handler: Handler) {
  const printed: string[] = [];
  vi.spyOn(process, 'emitWarning').mockImplementation((message, options) => {
    printed.push(`${message}\n${options?.detail ?? ''}`);
  });
  const world = new ModelWorld();
  vi.spyOn(world.clock, 'wallMs').mockImplementation(() => world.clock.monotonicMs());
  world.progress = new Map();
  world.put('jobs', 'a', 'b', 'c');
  world.assign('jobs');
  const consumer = new GroupConsumer(checkedSettings({ group: 'billing', logs: '*', ...settings }, text()), {
    world,
    syncs: new GroupSyncs(world),
    turns: new ReadTurns(world.clock),
    observerOf: (group) => new ConsumerObservation(group, false),
  });
  void consumer.run(handler);
  return { world, consumer, printed, held: () => world.requests.at(-1)!.held };
}

describe('without a callback, a consumer', () => {
  test('prints failures with their stack at a limited rate, and keeps them from on.error', async () => {
    const error = vi.fn<() => void>();
    const { world, printed } = start(
      { retry: { first: '100ms', max: '100ms' }, maxAttempts: 1000, on: { error } },
      refuse,
    );
    await world.pass(15_000);
    expect(printed.filter((text) => text.includes('with a retry'))).toEqual([
      expect.stringMatching(/attempt 1 at offset 0 of jobs.*\n {2}TypeError: refused\n +at .*failures\.test/),
      expect.stringMatching(/and 9\d more/),
    ]);
    expect(error).not.toHaveBeenCalled();
  });

  test.each(['waits', 'closes'])('counts all undecodable records when it %s', async (how) => {
    const { world, consumer, printed } = start({ codec: json(), maxAttempts: 1 }, succeed);
    await world.pass(how === 'waits' ? 11_000 : 100);
    if (how === 'closes') await Promise.all([consumer.close(), world.pass(100)]);
    expect(printed).toEqual([
      expect.stringMatching(/offset 0 of jobs became a dead letter.*caused by SyntaxError/s),
      expect.stringMatching(/offset 2 .*and 1 more/),
    ]);
  });

  test('escapes and cuts the text of an error', async () => {
    const { world, printed } = start({ retry }, () =>
      Promise.reject(new Error(`\x1b[2J${'x'.repeat(1e5)}${'\n'.repeat(1e4)}`)),
    );
    await world.pass(100);
    expect(printed[0]).toMatch(/Error: \\u\{1b\}\[2Jx+….*failures\.test/s);
    expect(printed[0]!.length).toBeLessThan(5000);
  });

  test('prints a lost server, but no change of leader', async () => {
    const { world, printed } = start({}, succeed);
    const counts: number[] = [];
    for (const outageMs of [4000, 4000, 12_000]) {
      world.trouble = new CommitlogError('UNAVAILABLE', 'no server', { retryable: true });
      await world.pass(outageMs);
      world.trouble = undefined;
      await world.pass(20_000);
      counts.push(printed.length);
    }
    expect([counts, printed]).toEqual([[0, 0, 1], [expect.stringContaining('no server')]]);
  });

  test.each<[string, Settings, Handler, number]>([
    ['delay', { delay: '1min' }, succeed, 1],
    ['delay', { delay: '1s' }, succeed, 0],
    ['retryLater', { concurrency: 'key' }, postpone, 1],
  ])('warns once if %s exceeds the retention: %j', async (by, settings, handler, count) => {
    const { world, printed } = start(settings, handler);
    world.assigned[0]!.retentionMs = 30_000n;
    await world.pass(3000);
    expect(printed).toEqual(Array(count).fill(expect.stringContaining(`${by} waits 60000 ms`)));
  });
});

test('callbacks replace the printing', async () => {
  const { world, printed } = start({ maxAttempts: 2, on: { retry() {}, deadLetter() {}, error() {} } }, refuse);
  await world.pass(1000);
  world.trouble = new CommitlogError('UNAVAILABLE', 'no server', { retryable: true });
  await world.pass(12_000);
  expect([world.valuesOf('jobs.dead'), printed]).toEqual([['a', 'b', 'c'], []]);
});

test('retryLater is no failure', async () => {
  const { world, printed, held } = start({}, postpone);
  await world.pass(3000);
  expect([printed, held()[0]!.lastFailure]).toEqual([[], undefined]);
});

describe('a member reports', () => {
  test.each<[string | undefined, Settings, Handler, ((started: ReturnType<typeof start>) => void)?]>([
    [undefined, {}, succeed],
    ['retry', { retry }, refuse],
    ['retry', { retry, concurrency: 'key' }, refuse],
    ['postponed', {}, postpone],
    ['delay', { delay: '1min' }, succeed],
    ['paused', {}, succeed, ({ consumer }) => consumer.pause()],
    ['unfinished', { retry, concurrency: { by: 'key', running: 2, unfinished: 2 } }, refuse],
    [
      'dead-letter',
      { maxAttempts: 1 },
      refuse,
      ({ world }) => {
        world.letterBytesMax = 0;
      },
    ],
    [
      'max-handlers',
      { maxHandlers: 1 },
      () => new Promise(() => {}),
      ({ world }) => {
        world.put('mails', 'a');
        world.assign('mails');
      },
    ],
    [
      'unsaved-progress',
      { retry, concurrency: { by: 'record', running: 2 } },
      ({ offset }) => offset === 0 && refuse(),
      ({ world }) => {
        world.progress = undefined;
        world.put('jobs', ...Array(10_000).fill('a'));
      },
    ],
  ])('the wait %s in a request that stays the same', async (reason, settings, handler, prepare = succeed) => {
    const started = start(settings, handler);
    const { world, held } = started;
    prepare(started);
    await world.pass(8000);
    expect(held().at(-1)!.wait?.reason).toBe(reason);
    const encoded = world.requests.slice(-5).map((request) => groupsV1.GroupMember.encode(request).finish().join());
    expect(new Set(encoded).size).toBe(1);
  });

  test('the next retry only until the record has succeeded', async () => {
    const { world, held } = start({ retry }, ({ offset }, { attempt }) => offset === 1 && attempt === 1 && refuse());
    await world.pass(2000);
    const failure = { offset: 1n, attempts: 1, error: 'TypeError: refused', isDeadLetter: false };
    const retryAtMs = held()[0]!.lastFailure!.timeMs + 60_000n;
    expect(held()).toMatchObject([{ lastFailure: { ...failure, retryAtMs }, wait: { untilMs: retryAtMs } }]);
    await world.pass(60_000);
    expect(held()).toMatchObject([{ lastFailure: { ...failure, retryAtMs: undefined }, wait: undefined }]);
  });

  test('a dead letter only once it is written', async () => {
    const { world, held } = start({ maxAttempts: 1 }, refuse);
    world.letterBytesMax = 0;
    await world.pass(2000);
    expect(held()).toMatchObject([{ lastFailure: { isDeadLetter: false }, wait: { error: 'the batch is too large' } }]);
    world.letterBytesMax = 1000;
    await world.pass(7000);
    expect(held()).toMatchObject([{ lastFailure: { isDeadLetter: true }, wait: undefined }]);
  });

  test('a limited amount of error text', async () => {
    const { world, held } = start({ retry }, () => Promise.reject(new Error('x'.repeat(1000))));
    for (let at = 0; at < 500; at += 1) {
      world.put(`jobs/${at}`, 'a');
      world.assign(`jobs/${at}`);
    }
    await world.pass(2000);
    expect(held().map(({ lastFailure }) => lastFailure!.error?.length)).toEqual([...Array(500).fill(500), undefined]);
  });
});
