import { forEachNumber } from '../../../../scripts/kit/load.js';
import { eventually } from '../../../cluster/waiting.js';
import { checkEqual, newName, numberedValue } from '../inputs.js';
import { latency, rate, timeOf, trials } from '../measures.js';
import { type Context, onBoth, type Row } from '../row.js';
import { bySdk } from '../systems/commitlog.js';
import { natsStreams } from '../systems/nats.js';
import { commitlogStreams, type Streams } from '../systems/streams.js';

const both = onBoth(bySdk(commitlogStreams), natsStreams());
const inFlight = 64;

export const logRows: readonly Row[] = [
  {
    name: 'logs/list',
    title: 'listing 10,000 logs',
    target: { speed: 1, of: 'peer' },
    ...both(async (streams, context) => {
      const count = await createMany(streams, context);
      return latency(async () => checkEqual('logs', count, await countLogs(streams, 'many-')));
    }),
  },
  {
    name: 'logs/delete',
    title: 'deleting a log with one record, among 10,000',
    ...both(async (streams, context) => {
      await createMany(streams, context);
      const prefix = newName();
      context.afterwards(async () => checkEqual('logs', 0, await countLogs(streams, prefix)));
      return trials(async () => {
        const name = prefix + newName();
        await streams.create(name);
        await streams.append(name, numberedValue(0));
        return await timeOf(() => streams.delete(name));
      });
    }),
  },
  {
    name: 'logs/restart',
    title: 'a restart with 10,000 logs, until an append succeeds',
    warmUpFactor: 0,
    ...both(async (streams, context) => {
      const count = await createMany(streams, context);
      const { checkRunning: check } = context.cluster;
      context.afterwards(async () => checkEqual('logs', count, await eventually(() => countLogs(streams, 'many-'))));
      return latency(async () => {
        await streams.restart();
        await eventually(() => streams.appendOnce(`many-${count - 1}`, numberedValue(0)), { pauseMs: 10, check });
      });
    }),
  },
  {
    name: 'logs/create',
    title: 'creating logs, 64 at a time, among 10,000',
    ...both(async (streams, context) => {
      await createMany(streams, context);
      const prefix = newName();
      let created = 0;
      context.afterwards(async () => checkEqual('logs', created, await countLogs(streams, prefix)));
      return rate(inFlight, () => streams.create(prefix + created++));
    }),
  },
];

/** @returns the number of logs */
async function createMany(streams: Streams, { scaled, once }: Context): Promise<number> {
  const count = scaled(10_000);
  await once('many', () => forEachNumber({ count, inFlight }, (number) => streams.create(`many-${number}`)));
  return count;
}

async function countLogs(streams: Streams, prefix: string): Promise<number> {
  return (await streams.list()).filter((name) => name.startsWith(prefix)).length;
}
