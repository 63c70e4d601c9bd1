import { forEachNumber } from '../../../../scripts/kit/load.js';
import { checkEqual, checkValue, inBulks, newName, numberedValue, randomBelow } from '../inputs.js';
import { latency, rate, rateOfTrials, timeOf } from '../measures.js';
import { type Context, onBoth, type Row } from '../row.js';
import { bySdk } from '../systems/commitlog.js';
import { natsStreams } from '../systems/nats.js';
import { commitlogStreams, type OnValue, type Streams } from '../systems/streams.js';

const both = onBoth(bySdk(commitlogStreams), natsStreams());
const pageSize = 10;

export const readRows: readonly Row[] = [
  {
    name: 'reads/offset',
    title: 'one record by offset, of 300,000',
    target: { figure: 1 },
    ...both(async (streams, context) => {
      const count = await fillLong(streams, context);
      return latency(async () => {
        const offset = randomBelow(count);
        checkValue(await streams.get('long', offset), offset);
      });
    }),
  },
  {
    name: 'reads/page',
    title: 'a page of 10 records, of 300,000',
    target: { figure: 1 },
    ...both(async (streams, context) => {
      const count = await fillLong(streams, context);
      return latency(() => {
        const offset = randomBelow(count - pageSize);
        return checkRead(offset, pageSize, (onValue) => streams.read('long', offset, pageSize, onValue));
      });
    }),
  },
  {
    name: 'reads/cursor',
    title: 'reading 10 records with a cursor, and saving it',
    target: { figure: 5 },
    ...both(async (streams, context) => {
      const count = await fillLong(streams, context);
      let [cursor, offset] = [newName(), 0];
      return latency(async () => {
        await checkRead(offset, pageSize, (onValue) => streams.readAfter('long', cursor, pageSize, onValue));
        offset += pageSize;
        if (offset + pageSize > count) [cursor, offset] = [newName(), 0];
      });
    }),
  },
  {
    name: 'reads/whole-log',
    title: 'records of a whole log of 300,000',
    ...both(async (streams, context) => {
      const count = await fillLong(streams, context);
      return rateOfTrials(count, () => timeOf(() => readAll(streams, 'long', count)));
    }),
  },
  {
    name: 'reads/conversation',
    title: 'a log of 100 records that were written one at a time, among 500 logs',
    target: { speed: 2, of: 'peer' },
    ...both(async (streams, context) => latency(await readScattered(context.scaled(500), 100, streams, context))),
  },
  {
    name: 'reads/conversation-16',
    title: 'such logs, 16 at a time',
    ...both(async (streams, context) => rate(16, await readScattered(context.scaled(500), 100, streams, context))),
  },
  {
    name: 'reads/among-20',
    title: 'a log of 2,000 records that were written one at a time, among 20 logs',
    ...both(async (streams, context) => latency(await readScattered(20, context.scaled(2000), streams, context))),
  },
];

/** @returns the number of records in the log `long` */
async function fillLong(streams: Streams, { scaled, once }: Context): Promise<number> {
  const count = scaled(300_000);
  await once('long', async () => {
    await streams.create('long');
    await inBulks(0, count, (numbers) => streams.appendBatch('long', numbers));
  });
  return count;
}

/** Appends to the logs in turns. @returns a function that reads a random one */
async function readScattered(
  logs: number,
  records: number,
  streams: Streams,
  { once }: Context,
): Promise<() => Promise<void>> {
  const nameOf = (log: number): string => `scattered-${logs}-${records}-${log}`;
  const allLogs = { count: logs, inFlight: 64 };
  await once(nameOf(0), async () => {
    await forEachNumber(allLogs, (log) => streams.create(nameOf(log)));
    for (let number = 0; number < records; number += 1) {
      await forEachNumber(allLogs, (log) => streams.append(nameOf(log), numberedValue(number)));
    }
  });
  return () => readAll(streams, nameOf(randomBelow(logs)), records);
}

function readAll(streams: Streams, name: string, count: number): Promise<void> {
  return checkRead(0, count, (onValue) => streams.readAll(name, count, onValue));
}

async function checkRead(first: number, count: number, read: (onValue: OnValue) => Promise<void>): Promise<void> {
  let next = first;
  await read((value) => checkValue(value, next++));
  checkEqual('records', count, next - first);
}
