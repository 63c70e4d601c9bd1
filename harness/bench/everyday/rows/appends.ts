import { checkEqual, checkValue, newName, numberedValue } from '../inputs.js';
import { latency, rate, timeOf, trials } from '../measures.js';
import { type Context, type Measure, onBoth, type Row } from '../row.js';
import { bySdk } from '../systems/commitlog.js';
import { natsStreams } from '../systems/nats.js';
import { commitlogStreams, type Streams } from '../systems/streams.js';

const onOneNode = onBoth(bySdk(commitlogStreams), natsStreams());
const onThreeNodes = onBoth(bySdk(commitlogStreams, 3), natsStreams(3));

export const appendRows: readonly Row[] = [
  { name: 'appends/one', title: 'one append', ...onOneNode(oneAppend) },
  { name: 'appends/to-reader', title: 'one append, until a reader has it', ...onOneNode(untilRead) },
  {
    name: 'appends/connect',
    title: 'connect, append and close',
    ...onOneNode(async (streams) => {
      const name = await newLog(streams);
      let next = 0;
      return latency(async () =>
        checkEqual('as the offset', next, await streams.appendOnce(name, numberedValue(next++))),
      );
    }),
  },
  {
    name: 'appends/transaction',
    title: 'a transaction over two logs',
    ...onOneNode(async (streams, context) => latency(await transactionIn(streams, context))),
  },
  {
    name: 'appends/transaction-32',
    title: 'transactions over two logs, 32 at a time',
    ...onOneNode(async (streams, context) => rate(32, await transactionIn(streams, context))),
  },
  {
    name: 'appends/first',
    title: 'the first append to a new log',
    target: { figure: 2 },
    ...onOneNode(async (streams) =>
      trials(async () => {
        const name = await newLog(streams);
        return await timeOf(async () => checkEqual('as the offset', 0, await streams.append(name, numberedValue(0))));
      }),
    ),
  },
];

/** Three nodes have three times the code to compile. */
const warmUpFactor = 2;

export const replicatedRows: readonly Row[] = [
  {
    name: 'replicated/append',
    title: 'one append, on three nodes',
    target: { speed: 1, of: 'peer' },
    warmUpFactor,
    ...onThreeNodes(oneAppend),
  },
  {
    name: 'replicated/to-reader',
    title: 'one append, until a reader has it, on three nodes',
    ...onThreeNodes(untilRead),
  },
  {
    name: 'replicated/transaction',
    title: 'a transaction over two logs, on three nodes',
    target: { speed: 1 / 4, of: 'row', row: 'replicated/append' },
    warmUpFactor,
    ...onThreeNodes(async (streams, context) => latency(await transactionIn(streams, context))),
  },
  {
    name: 'replicated/transaction-32',
    title: 'transactions over two logs, 32 at a time, on three nodes',
    target: { figure: 1500 },
    warmUpFactor,
    ...onThreeNodes(async (streams, context) => rate(32, await transactionIn(streams, context))),
  },
];

async function oneAppend(streams: Streams): Promise<Measure> {
  const name = await newLog(streams);
  let next = 0;
  return latency(async () => checkEqual('as the offset', next, await streams.append(name, numberedValue(next++))));
}

async function untilRead(streams: Streams, { afterwards }: Context): Promise<Measure> {
  const name = await newLog(streams);
  const follower = await streams.follow(name);
  afterwards(() => follower.close());
  let next = 0;
  return trials(async () => {
    const number = next++;
    const reading = timeOf(async () => checkValue(await follower.next(), number));
    const [ms] = await Promise.all([reading, streams.append(name, numberedValue(number))]);
    return ms;
  });
}

async function transactionIn(streams: Streams, { afterwards }: Context): Promise<() => Promise<unknown>> {
  const [first, second] = [await newLog(streams), await newLog(streams)];
  let calls = 0;
  afterwards(async () =>
    checkEqual('records', 2 * calls, (await streams.count(first)) + (await streams.count(second))),
  );
  return () => streams.appendToBoth(first, second, numberedValue(calls++));
}

async function newLog(streams: Streams): Promise<string> {
  const name = newName();
  await streams.create(name);
  return name;
}
