import { forEachNumber } from '../../../../scripts/kit/load.js';
import { Arrivals } from '../arrivals.js';
import { checkEqual } from '../inputs.js';
import { latency, rate, rateOfBulk, timeOf, trials } from '../measures.js';
import { type Context, onBoth, type Row } from '../row.js';
import { bySdk } from '../systems/commitlog.js';
import { bullmqQueues, commitlogQueues, type Queues } from '../systems/queues.js';
import { byRedis } from '../systems/redis.js';

const both = onBoth(bySdk(commitlogQueues), byRedis('BullMQ', bullmqQueues));
const inFlight = 64;
const dayMs = 86_400_000;

export const scheduleRows: readonly Row[] = [
  {
    name: 'schedules/one',
    title: 'scheduling one job',
    ...both(async (queues, context) => latency(await schedulingIn('one', queues, context))),
  },
  {
    name: 'schedules/schedule-64',
    title: 'scheduling jobs, 64 at a time',
    ...both(async (queues, context) => rate(inFlight, await schedulingIn('many', queues, context))),
  },
  {
    name: 'schedules/cancel-64',
    title: 'cancelling jobs, 64 at a time',
    ...both(async (queues, { afterwards }) => {
      await queues.create('cancelled');
      afterwards(async () => checkEqual('scheduled jobs', 0, await queues.countScheduled('cancelled')));
      return rateOfBulk(async (count) => {
        await forEachNumber({ count, inFlight }, (job) => queues.schedule('cancelled', job, dueMsOf(job)));
        return await timeOf(() => forEachNumber({ count, inFlight }, (job) => queues.cancel('cancelled', job)));
      });
    }),
  },
  {
    name: 'schedules/soon',
    title: 'from scheduling a job that is due in 20 ms to its handler',
    ...both(async (queues, { afterwards }) => {
      await queues.create('soon');
      let [next, arrivals] = [0, new Arrivals(0, 1)];
      const worker = queues.work('soon', { handle: (job) => arrivals.note(job) });
      afterwards(() => worker.close());
      return trials(async () => {
        const [beganMs, dueMs] = [performance.now(), Date.now() + 20];
        arrivals = new Arrivals(next, 1);
        await queues.schedule('soon', next++, dueMs);
        await arrivals.untilAll();
        if (Date.now() < dueMs) throw new Error('expected the job when it is due, but it came earlier');
        return arrivals.firstMs - beganMs;
      });
    }),
  },
];

async function schedulingIn(name: string, queues: Queues, { afterwards }: Context): Promise<() => Promise<unknown>> {
  await queues.create(name);
  let count = 0;
  afterwards(async () => checkEqual('scheduled jobs', count, await queues.countScheduled(name)));
  return () => queues.schedule(name, count, dueMsOf(count++));
}

/** Some time tomorrow, in a shuffled order. */
function dueMsOf(job: number): number {
  return Date.now() + dayMs + ((job * 7919) % dayMs);
}
