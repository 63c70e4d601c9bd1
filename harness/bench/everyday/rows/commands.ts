/** The command line, compared with kcat on Kafka. The times include the start of the process. */
import { readFile } from 'node:fs/promises';
import { checkEqual, newName } from '../inputs.js';
import { rateOfTrials, trials } from '../measures.js';
import { type Context, type Load, on, type Row } from '../row.js';
import { type Broker, commitlogBroker, kafkaBroker, newTopic } from '../systems/brokers.js';
import { commandOf, serverFlagsOf } from '../systems/commitlog.js';
import { inputFile, lastOutput, timeProgram } from '../systems/programs.js';

type Command = (topic: string, broker: Broker, context: Context) => readonly string[];

const commitlog =
  (...args: readonly string[]): Command =>
  (topic, _broker, { checkout, cluster }) => [
    ...commandOf(checkout),
    ...args,
    '--log',
    topic,
    ...serverFlagsOf(cluster),
  ];
const kcat =
  (...args: readonly string[]): Command =>
  (topic, broker) => [...broker.kcat, '-t', topic, ...args];

export const commandRows: readonly Row[] = [
  {
    name: 'commands/produce-one',
    title: '`produce` of one record',
    target: { figure: 170 },
    commitlog: on(commitlogBroker, producesOne(commitlog('produce'))),
    peer: on(kafkaBroker, producesOne(kcat('-P', '-l'))),
  },
  {
    name: 'commands/produce-keyed',
    title: 'records of `produce --key-field`. kcat sends no keys',
    commitlog: on(commitlogBroker, producesMany(commitlog('produce', '--key-field', 'customer'))),
    peer: on(kafkaBroker, producesMany(kcat('-P', '-l'))),
  },
  {
    name: 'commands/consume-group',
    title: 'records of `consume --group`. kcat has no group',
    commitlog: on(
      commitlogBroker,
      consumes((...args) => commitlog('consume', '--no-follow', '--group', newName())(...args)),
    ),
    // Otherwise kcat waits half a second at the end, and a second whenever its buffer is full.
    peer: on(
      kafkaBroker,
      consumes(
        kcat(
          '-C',
          '-e',
          '-q',
          '-X',
          'fetch.wait.max.ms=10',
          '-X',
          'queued.min.messages=10000000',
          '-X',
          'queued.max.messages.kbytes=2000000',
        ),
      ),
    ),
  },
];

function producesOne(command: Command): Load<Broker> {
  return async (broker, context) => trials(await producing(1, command, broker, context));
}

function producesMany(command: Command): Load<Broker> {
  return async (broker, context) => {
    const count = context.scaled(300_000);
    return rateOfTrials(count, await producing(count, command, broker, context));
  };
}

function consumes(command: Command): Load<Broker> {
  return async (broker, context) => {
    const [topic, count] = [await newTopic(broker), context.scaled(300_000)];
    const input = await inputFile(context, count);
    await timeProgram(context, [...broker.kcat, '-P', '-t', topic, '-X', 'enable.idempotence=true', '-l', input]);
    const lines = await readFile(input);
    return rateOfTrials(count, async () => {
      const ms = await timeProgram(context, command(topic, broker, context));
      if (!lines.equals(await lastOutput(context))) throw new Error('expected the produced lines, found others');
      return ms;
    });
  };
}

/** @returns a function that produces this number of lines, and returns its time */
async function producing(
  count: number,
  command: Command,
  broker: Broker,
  context: Context,
): Promise<() => Promise<number>> {
  const [topic, input] = [await newTopic(broker), await inputFile(context, count)];
  let sent = 0;
  context.afterwards(async () => checkEqual('records', sent, await broker.endOf(topic)));
  return () => {
    sent += count;
    return timeProgram(context, [...command(topic, broker, context), input]);
  };
}
