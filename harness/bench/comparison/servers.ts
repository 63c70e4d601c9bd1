/** The servers of Commitlog and of Kafka, and the Java client that can drive both. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { javaClientCommand, prepareKafka, startKafka } from '../../tools/kafka.js';
import { Driver } from './driver.js';
import type { System } from './system.js';

/** A system without a client. */
export type Servers = System<void>;

export const kafkaServers: Servers = { prepare: prepareKafka, start: (cluster) => startKafka(cluster) };

/** The nodes of a checkout's build. */
export function commitlogServers(checkout: string, flags: readonly string[] = []): Servers {
  const program = resolve(checkout, 'dist/lib/main.js');
  return {
    nodes: { program: [program, 'agent'], hasDefaultTiming: true, flags },
    async prepare() {
      if (existsSync(program)) return undefined;
      throw new Error(`expected a build at ${program}: run \`npm run prepare\` in that checkout`);
    },
    async start(cluster) {
      await cluster.startAll();
      await cluster.untilAllVote();
    },
  };
}

/** @param source a Java program that answers the commands of a {@link Driver} */
export function byJavaClient(servers: Servers, source: string): System<Driver> {
  return {
    ...(servers.nodes && { nodes: { ...servers.nodes, hasKafka: true } }),
    prepare: async () => (await servers.prepare()) ?? (await prepareKafka()),
    async start(cluster) {
      await servers.start(cluster);
      return new Driver(await javaClientCommand(cluster, source), cluster.stopped);
    },
  };
}
