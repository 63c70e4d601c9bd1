/** One broker of Kafka's protocol, with Kafka's Java client and with kcat. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { brokersOf } from '../../../cluster/kafka-access.js';
import { runTool } from '../../../tools/cache.js';
import { byJavaClient, kafkaServers, type Servers } from '../../comparison/servers.js';
import { answerMsMax, type System } from '../../comparison/system.js';
import { jsonLines, newName } from '../inputs.js';
import type { SystemOf } from '../row.js';
import { plainNodes } from './commitlog.js';

export interface Broker {
  /**
   * Runs a call of EverydayLoad.java.
   *
   * @param call its name and its arguments
   * @returns its time in ms
   */
  java(call: readonly string[], count?: number): Promise<number>;
  /** The command, with the broker's address. */
  readonly kcat: readonly string[];
  /** The offset after the last record of partition 0. */
  endOf(topic: string): Promise<number>;
}

/** The Java client repeats this number of values, which is more than a batch has. */
const javaValues = 10_000;

export const commitlogBroker: SystemOf<Broker> = (checkout) => withClients('Commitlog', plainNodes(checkout));

export const kafkaBroker: SystemOf<Broker> = () => {
  const servers = kafkaServers({ 'offsets.topic.replication.factor': 1 });
  return withClients('Kafka', { ...servers, nodes: { nodes: 1, isInsecure: true } });
};

function withClients(title: string, servers: Servers): System<Broker> {
  const system = byJavaClient(servers, 'everyday');
  return {
    ...system,
    title,
    async start(cluster) {
      const driver = (await system.start(cluster)).driver!;
      await driver.ask('open', answerMsMax);
      const java: Broker['java'] = async (call, count = 0) =>
        (await driver.ask<{ readonly ms: number }>(`load ${call.join()} ${count}`, answerMsMax)).ms;
      const values = join(cluster.dir, 'values');
      await writeFile(values, jsonLines(javaValues));
      await java(['readValues', values]);
      const kcat = ['kcat', '-b', brokersOf(cluster).join()];
      const endOf = async (topic: string): Promise<number> =>
        Number(/offset (\d+)/.exec(await runTool([...kcat, '-Q', '-t', `${topic}:0:-1`]))?.[1]);
      return { java, kcat, endOf };
    },
  };
}

/** @returns its name */
export async function newTopic(broker: Broker, partitions = 1): Promise<string> {
  const topic = newName();
  await broker.java(['createTopic', topic], partitions);
  return topic;
}
