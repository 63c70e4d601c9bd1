import { eventually } from '../../../cluster/waiting.js';
import { checkEqual, newName } from '../inputs.js';
import { rateOfTrials, trials } from '../measures.js';
import { type Load, onBoth, type Row } from '../row.js';
import { type Broker, commitlogBroker, kafkaBroker, newTopic } from '../systems/brokers.js';
import { inputFile, timeProgram } from '../systems/programs.js';

type Compression = 'none' | 'lz4' | 'zstd';

const both = onBoth(commitlogBroker, kafkaBroker);
const compressions: readonly Compression[] = ['none', 'lz4', 'zstd'];
const warmUpFactor = 2;
const largeBatches = { speed: 0.8, of: 'peer' } as const;
/** The first row of each kind makes the JVMs compile most of its code. */
const warmUpFactorOf = (compression: Compression): number => (compression === 'none' ? 8 : warmUpFactor);

export const kafkaRows: readonly Row[] = [
  ...compressions.map((compression) => ({
    name: `kafka/java-produce-${compression}`,
    title: `records that Java produces in large batches, with the compression ${compression}`,
    target: largeBatches,
    warmUpFactor: warmUpFactorOf(compression),
    ...both(javaProduces(compression)),
  })),
  ...compressions.map((compression) => ({
    name: `kafka/kcat-produce-${compression}`,
    title: `records that kcat produces in large batches, with the compression ${compression}`,
    target: largeBatches,
    ...both(kcatProduces(compression)),
  })),
  ...compressions.map((compression) => ({
    name: `kafka/java-consume-${compression}`,
    title: `records that Java consumes in large batches, with the compression ${compression}`,
    target: largeBatches,
    warmUpFactor: warmUpFactorOf(compression),
    ...both(javaConsumes(compression)),
  })),
  {
    name: 'kafka/written-singly',
    title: 'records that Java consumes, of 48,000 that were written one at a time to 24 partitions',
    target: { speed: 0.5, of: 'peer' },
    warmUpFactor,
    ...both(async (broker, { scaled }) => {
      const [topic, count] = [await newTopic(broker, 24), scaled(48_000)];
      await broker.java(['produceSingly', topic], count);
      return rateOfTrials(count, () => broker.java(['consume', topic], count));
    }),
  },
  {
    name: 'kafka/first-record',
    title: 'Java, from `subscribe` in a new group to the first record',
    target: { figure: 50 },
    warmUpFactor,
    ...both(async (broker) => {
      const topic = await newTopic(broker);
      await broker.java(['produce', topic, 'none'], 10);
      return trials(() => broker.java(['subscribe', topic]));
    }),
  },
  {
    name: 'kafka/list',
    title: 'Java lists 2,000 topics',
    warmUpFactor,
    ...both(async (broker, { scaled }) => {
      const [prefix, count] = [newName(), scaled(2000)];
      await broker.java(['createTopics', prefix], count);
      // Kafka answers before its broker knows all the topics.
      await eventually(() => broker.java(['listTopics', prefix], count));
      return trials(() => broker.java(['listTopics', prefix], count));
    }),
  },
];

function javaProduces(compression: Compression): Load<Broker> {
  return async (broker, { scaled, afterwards }) => {
    const [topic, count] = [await newTopic(broker), scaled(150_000)];
    let sent = 0;
    afterwards(async () => checkEqual('records', sent, await broker.endOf(topic)));
    return rateOfTrials(count, () => {
      sent += count;
      return broker.java(['produce', topic, compression], count);
    });
  };
}

/** The time includes the start of kcat. */
function kcatProduces(compression: Compression): Load<Broker> {
  return async (broker, context) => {
    const [topic, count] = [await newTopic(broker), context.scaled(300_000)];
    const command = [...broker.kcat, '-P', '-t', topic, '-z', compression, '-l', await inputFile(context, count)];
    let sent = 0;
    context.afterwards(async () => checkEqual('records', sent, await broker.endOf(topic)));
    return rateOfTrials(count, () => {
      sent += count;
      return timeProgram(context, command);
    });
  };
}

function javaConsumes(compression: Compression): Load<Broker> {
  return async (broker, { scaled }) => {
    const [topic, count] = [await newTopic(broker), scaled(300_000)];
    await broker.java(['produce', topic, compression], count);
    return rateOfTrials(count, () => broker.java(['consume', topic], count));
  };
}
