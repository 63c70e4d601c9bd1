import { setTimeout as sleep } from 'node:timers/promises';
import { Arrivals } from '../arrivals.js';
import { checkEqual, inBulks, newName, numbersFrom } from '../inputs.js';
import { latency, rateOfBulk, timeOf, trials } from '../measures.js';
import { type Load, type Measure, onBoth, type Row } from '../row.js';
import { bySdk } from '../systems/commitlog.js';
import { bullmqQueues, commitlogQueues, type Queues, type Worker, type WorkOptions } from '../systems/queues.js';
import { byRedis } from '../systems/redis.js';

const both = onBoth(bySdk(commitlogQueues), byRedis('BullMQ', bullmqQueues));

export const workerRows: readonly Row[] = [
  { name: 'workers/backlog', title: 'jobs of a backlog, one at a time', ...both(backlog({})) },
  { name: 'workers/backlog-50', title: 'jobs of a backlog, 50 at once', ...both(backlog({ concurrency: 50 })) },
  {
    name: 'workers/retries',
    title: 'jobs of a backlog, of which each tenth fails once',
    ...both(backlog({}, (number, attempt) => number % 10 === 0 && attempt === 1)),
  },
  {
    name: 'workers/transact',
    title: 'jobs that each add a job to another queue, with `transact`',
    ...both(async (queues, { afterwards }) => {
      const [name, resultsTo] = [await newQueue(queues), await newQueue(queues)];
      let added = 0;
      afterwards(async () => checkEqual('results', added, await queues.count(resultsTo)));
      return rateOfBulk(async (count) => {
        const arrivals = await addJobs(queues, name, added, count);
        added += count;
        // Closing waits for the last results.
        await workThrough(queues.work(name, { handle: arrivals.note, resultsTo }), arrivals);
        return performance.now() - arrivals.firstMs;
      });
    }),
  },
  {
    name: 'workers/dead-letters',
    title: 'jobs that become dead letters, one at a time',
    target: { figure: 500 },
    ...both(deadLetters({})),
  },
  {
    name: 'workers/dead-letters-50',
    title: 'jobs that become dead letters, 50 at once',
    target: { speed: 2, of: 'peer' },
    ...both(deadLetters({ concurrency: 50 })),
  },
  {
    name: 'workers/first-job',
    title: 'from the start of a worker in a new group to its first job',
    target: { figure: 25 },
    ...both(async (queues) =>
      trials(async () => {
        const name = await newQueue(queues);
        const arrivals = await addJobs(queues, name, 0, 1);
        const beganMs = performance.now();
        await workThrough(queues.work(name, { handle: arrivals.note }), arrivals);
        return arrivals.firstMs - beganMs;
      }),
    ),
  },
  {
    name: 'workers/second-worker',
    title: 'the first job of a second worker, in a log with four partitions',
    target: { figure: 60 },
    ...both(secondWorker),
  },
  {
    name: 'workers/new-log',
    title: 'from the creation of a log to its first job, in a running worker',
    target: { figure: 60 },
    ...both(async (queues) =>
      trials(async () => {
        const name = await newQueue(queues);
        const [first, second] = [await addJobs(queues, name, 0, 1), new Arrivals(1, 1)];
        const worker = queues.work(name, { isPrefix: true, handle: (job) => (job === 0 ? first : second).note(job) });
        await first.untilAll();
        const beganMs = performance.now();
        await queues.create(`${name}-new`);
        worker.include(`${name}-new`);
        await queues.add(`${name}-new`, [1]);
        await workThrough(worker, second);
        return second.firstMs - beganMs;
      }),
    ),
  },
  {
    name: 'workers/describe',
    title: 'describing a group',
    target: { figure: 5 },
    ...both(async (queues) => {
      const { name, worker } = await idleWorker(queues);
      await worker.close();
      await queues.add(name, numbersFrom(1, 10));
      return latency(async () => checkEqual('waiting jobs', 10, await queues.describe(name)));
    }),
  },
  {
    name: 'workers/close',
    title: 'closing a worker after its first job',
    target: { figure: 5 },
    ...both(async (queues) =>
      trials(async () => {
        const { name, worker } = await idleWorker(queues);
        const ms = await timeOf(() => worker.close());
        checkEqual('waiting jobs', 0, await queues.describe(name));
        return ms;
      }),
    ),
  },
  {
    name: 'workers/replay',
    title: 'replaying 300 dead letters to a running worker',
    ...both(async (queues, { scaled }) =>
      trials(async () => {
        const [name, count] = [await newQueue(queues), scaled(300)];
        const [letters, replayed] = [await addJobs(queues, name, 0, count), new Arrivals(0, count)];
        let dead = 0;
        const handle = (job: number): void => {
          if (dead < count) throw queues.giveUp();
          replayed.note(job);
        };
        const worker = queues.work(name, { concurrency: 50, handle, onDeadLetter: () => letters.note(dead++) });
        await letters.untilAll();
        const beganMs = performance.now();
        await queues.replay(name);
        await workThrough(worker, replayed);
        return replayed.lastMs - beganMs;
      }),
    ),
  },
  {
    name: 'workers/pause',
    title: 'pausing a group',
    ...both(async (queues, { afterwards }) => {
      const { name, worker } = await idleWorker(queues);
      afterwards(() => worker.close());
      return trials(async () => {
        const ms = await timeOf(() => queues.pause(name));
        await queues.resume(name);
        return ms;
      });
    }),
  },
  {
    name: 'workers/resume',
    title: 'from resuming a paused group to its first job',
    ...both(async (queues) =>
      trials(async () => {
        const { name, worker: former } = await idleWorker(queues);
        await former.close();
        await queues.pause(name);
        const arrivals = await addJobs(queues, name, 1, 1);
        const worker = queues.work(name, { handle: arrivals.note });
        // A paused worker gives no sign that it has started.
        await sleep(200);
        checkEqual('as the time of a job during the pause', 0, arrivals.firstMs);
        const beganMs = performance.now();
        await queues.resume(name);
        await workThrough(worker, arrivals);
        return arrivals.firstMs - beganMs;
      }),
    ),
  },
  {
    name: 'workers/rate',
    title: 'jobs of a backlog, with a limit of 200 per second',
    ...both(async (queues, context) => {
      const perSecond = 200;
      const measure = await backlog({ perSecond })(queues, context);
      return {
        unit: measure.unit,
        async slice(ms) {
          const found = await measure.slice(ms);
          // The time begins with the first job, so a short slice has one interval less than jobs.
          if (found > 1.25 * perSecond) throw new Error(`expected ${perSecond} jobs per second, found ${found}`);
          return found;
        },
      };
    }),
  },
];

type Options = Pick<WorkOptions, 'concurrency' | 'perSecond'>;

/** The time is that from the first job to the last. */
function backlog(options: Options, isFailing = (_job: number, _attempt: number): boolean => false): Load<Queues> {
  return async (queues) => {
    const name = await newQueue(queues);
    let added = 0;
    return rateOfBulk(async (count) => {
      const arrivals = await addJobs(queues, name, added, count);
      added += count;
      const handle = (job: number, attempt: number): void => {
        if (isFailing(job, attempt)) throw new Error('the customer is unreachable');
        arrivals.note(job);
      };
      await workThrough(queues.work(name, { ...options, handle }), arrivals);
      return arrivals.lastMs - arrivals.firstMs;
    });
  };
}

/** The time is that from the first job to the last letter. */
function deadLetters(options: Options): Load<Queues> {
  return async (queues, { afterwards }) => {
    const name = await newQueue(queues);
    let dead = 0;
    afterwards(async () => checkEqual('dead letters', dead, await queues.countDeadLetters(name)));
    return rateOfBulk(async (count) => {
      const [jobs, letters] = [await addJobs(queues, name, dead, count), new Arrivals(dead, count)];
      const handle = (job: number): never => {
        jobs.note(job);
        throw queues.giveUp();
      };
      await workThrough(queues.work(name, { ...options, handle, onDeadLetter: () => letters.note(dead++) }), letters);
      await jobs.untilAll();
      return letters.lastMs - jobs.firstMs;
    });
  };
}

/** The first worker has jobs for five seconds, and each takes 10 ms. */
async function secondWorker(queues: Queues): Promise<Measure> {
  const other = await queues.connectAnother();
  return trials(async () => {
    const name = newName();
    await queues.create(name, { partitions: 4 });
    await queues.add(name, numbersFrom(0, 2000));
    const handled: number[] = [];
    const startUntilFirstJob = async (client: Queues): Promise<Worker> => {
      const { promise, resolve } = Promise.withResolvers<void>();
      const handle = (job: number): Promise<void> => {
        handled.push(job);
        resolve();
        return sleep(10);
      };
      const worker = client.work(name, { handle });
      await promise;
      return worker;
    };
    const workers = [await startUntilFirstJob(queues)];
    const ms = await timeOf(async () => workers.push(await startUntilFirstJob(other)));
    checkEqual('different jobs', handled.length, new Set(handled).size);
    await Promise.all(workers.map((worker) => worker.close()));
    return ms;
  });
}

/** A worker that has finished the only job of a new queue. */
async function idleWorker(queues: Queues): Promise<{ readonly name: string; readonly worker: Worker }> {
  const name = await newQueue(queues);
  const arrivals = await addJobs(queues, name, 0, 1);
  const worker = queues.work(name, { handle: arrivals.note });
  await arrivals.untilAll();
  return { name, worker };
}

async function newQueue(queues: Queues): Promise<string> {
  const name = newName();
  await queues.create(name);
  return name;
}

async function addJobs(queues: Queues, name: string, first: number, count: number): Promise<Arrivals> {
  await inBulks(first, count, (numbers) => queues.add(name, numbers));
  return new Arrivals(first, count);
}

/** Closes the worker when all jobs have arrived. */
async function workThrough(worker: Worker, arrivals: Arrivals): Promise<void> {
  await arrivals.untilAll().finally(() => worker.close());
  // A job can come again until the worker has closed.
  await arrivals.untilAll();
}
