import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { deadLetterHeaders } from '@commitlog/record';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { type Commitlog, type Consumer, connect, type LogRecord, text } from '../../src/index.js';

let cluster: TestCluster;
let client: Commitlog<string>;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '1min' });
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

type Settings = Partial<Pick<Parameters<Commitlog['consumer']>[0], 'concurrency' | 'maxAttempts'>>;
type Handler = (record: LogRecord<string>) => undefined;
interface Way extends Settings {
  readonly start?: (consumer: Consumer<string>, handle: Handler) => Promise<void>;
}

const ways: Record<string, Way> = {
  one: {},
  key: { concurrency: { by: 'key' } },
  number: { concurrency: 5 },
  batches: { start: (consumer, handle) => consumer.runBatches(({ records }) => records.map(handle)) },
  transform: { start: (consumer, handle) => consumer.transform({ to: 'default', codec: text() }, handle) },
};

function until(ask: () => Promise<unknown>, expected: object): Promise<void> {
  return vi.waitFor(async () => expect(await ask()).toMatchObject(expected), { timeout: 30_000, interval: 100 });
}

/** A log and its group. Jobs with the value `bad` fail, and wait for ten minutes. */
async function queueOf(name: string, ...values: readonly string[]) {
  await client.logs.create(name);
  await client.log(name).appendBatch(values.map((value, at) => ({ key: `k${at}`, value })));
  const done: number[] = [];
  const handle: Handler = ({ offset, value }) => {
    if (value === 'bad') throw new Error('no money');
    done.push(offset);
  };
  return {
    done,
    work: ({ start = (consumer) => consumer.run(handle), ...settings }: Way): Consumer<string> => {
      const on = { retry() {}, deadLetter() {}, error() {} };
      const retry = { first: '10min', max: '10min' } as const;
      const consumer = client.consumer({ group: name, logs: name, retry, on, ...settings });
      void start(consumer, handle);
      return consumer;
    },
    status: async () => (await client.groups.describe(name)).logs[0]!,
    jobs: async () => {
      const jobs: object[] = [];
      for await (const job of client.groups.jobs(name)) jobs.push({ ...job, key: textOf(job.key) });
      return jobs;
    },
    letter: async (offset: number) => {
      const { headers } = await client.log(`${name}.dead`).get(offset);
      const names = [deadLetterHeaders.offset, deadLetterHeaders.attempts, deadLetterHeaders.error];
      return names.map((wanted) => textOf(headers.find(({ key }) => key === wanted)?.value));
    },
  };
}

function textOf(bytes: Uint8Array | undefined): string {
  return new TextDecoder().decode(bytes);
}

test.concurrent.each(Object.keys(ways))('retries a job now, and then skips it: %s', async (log) => {
  const { work, jobs, status, letter, done } = await queueOf(log, 'bad', 'good', 'good');
  await using _ = work(ways[log]!);
  const job = { log, offset: 0 };
  await until(jobs, [{ ...job, key: 'k0', attempts: 1, error: 'Error: no money' }]);
  await until(status, { lag: 3, unfinished: ways[log]!.concurrency === undefined ? 3 : 1 });
  await client.groups.retry(log, job);
  await until(jobs, [{ attempts: 2 }]);
  await client.groups.skip(log, job);
  await until(status, { cursor: 3, unfinished: 0, deadLetters: 1 });
  expect(await letter(0)).toEqual(['0', '2', 'Skipped: by an operator, after Error: no money']);
  expect([done, await jobs()]).toEqual([[1, 2], []]);
  await expect(client.groups.skip(log, job)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});

test.concurrent.each([
  ['one', 'one'],
  ['key', 'key'],
  ['batches', 'batches'],
  ['number', 'key'],
  ['key', 'one'],
])('keeps a skip until a worker starts: %s, then %s', async (before, after) => {
  const log = `stopped-${before}-${after}`;
  const { work, jobs, status, letter, done } = await queueOf(log, 'bad', 'good');
  await using first = work(ways[before]!);
  await until(jobs, [{ isSkipped: false }]);
  await first.close();
  await client.groups.skip(log, { log, offset: 0 });
  expect(await jobs()).toMatchObject([{ key: 'k0', attempts: 1, isSkipped: true }]);
  await using _ = work(ways[after]!);
  await until(status, { cursor: 2 });
  expect([done, await letter(0)]).toEqual([[1], ['0', '1', 'Skipped: by an operator']]);
});

test.concurrent('reaches the jobs of all members that share a log', async () => {
  const log = 'shared';
  const { work, jobs, status } = await queueOf(log, ...Array(16).fill('bad'), ...Array(50).fill('good'));
  await using _one = work(ways.number!);
  await using _other = work(ways.number!);
  await until(status, { sharedBy: Array(2).fill(expect.any(String)), lag: 66, unfinished: 16, waitingLanes: 16 });
  expect(await client.groups.reset(log, { to: { offset: 1 }, dryRun: true })).toMatchObject([{ repeated: 50 }]);
  const all = Array.from({ length: 16 }, (_, offset) => ({ log, offset }));
  await Promise.all(all.map((job) => client.groups.retry(log, job)));
  await until(
    jobs,
    all.map((job) => ({ ...job, attempts: 2, error: 'Error: no money' })),
  );
  await Promise.all(all.map((job) => client.groups.skip(log, job)));
  await until(status, { cursor: 66, deadLetters: 16 });
});

test.concurrent.each(['one', 'key', 'number'])('retries and skips a job in a replay: %s', async (way) => {
  const name = `replayed-${way}`;
  const { work, jobs, status, letter } = await queueOf(name, 'good', 'bad');
  await using first = work({ maxAttempts: 1 });
  await until(status, { deadLetters: 1 });
  await first.close();
  for await (const _ of client.groups.replay(name));
  await using _ = work(ways[way]!);
  const job = { log: `${name}.dead`, offset: 0 };
  await until(jobs, [{ ...job, replayOf: name, key: 'k1', attempts: 1, error: 'Error: no money' }]);
  await client.groups.retry(name, job);
  await until(jobs, [{ attempts: 2 }]);
  await client.groups.skip(name, job);
  await until(jobs, []);
  expect(await letter(1)).toEqual(['1', '2', 'Skipped: by an operator, after Error: no money']);
});

test.concurrent('skips a job whose running attempt fails after the decision', async () => {
  const log = 'running';
  const { work, jobs, status } = await queueOf(log, 'bad', 'bad');
  let [calls, fail] = [0, (): void => {}];
  const handle = async (): Promise<void> => {
    calls += 1;
    if (calls === 3)
      await new Promise<void>((resolve) => {
        fail = resolve;
      });
    throw new Error('no money');
  };
  await using _ = work({ concurrency: 5, start: (consumer) => consumer.run(handle) });
  await until(jobs, [{}, {}]);
  await client.groups.retry(log, { log, offset: 0 });
  await until(async () => [calls], [3]);
  // The letter of the second job shows that the worker knows both decisions.
  for (const offset of [0, 1]) await client.groups.skip(log, { log, offset });
  await until(status, { deadLetters: 1 });
  fail();
  await until(status, { cursor: 2, deadLetters: 2 });
  expect(calls).toBe(3);
});

test.each([undefined, 7, { log: 'orders' }, { log: 'orders', offset: -1 }])('refuses the job %j', async (job) => {
  await expect(client.groups.retry('billing', job as never)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});
