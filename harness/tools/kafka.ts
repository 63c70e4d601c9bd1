/** Kafka's jars, and its brokers as the nodes of a cluster. */

import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { javaTls, type Properties, writeProperties } from '../cluster/kafka-access.js';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { eventually } from '../cluster/waiting.js';
import { canDownload, download, runTool } from './cache.js';

export const kafkaVersion = '4.1.1';
const jars = `kafka-${kafkaVersion}`;
const javaVersionMin = 17;
const clusterId = 'Y29tbWl0bG9nLWJlbmNoLQ';

/** How a broker differs from that of the benchmarks. */
interface BrokerOptions {
  readonly properties?: Properties;
  /** Default: the flags of Kafka's own start script. */
  readonly javaFlags?: readonly string[];
}

/** Downloads Kafka. @returns why this machine cannot run it; `undefined` if it can */
export async function prepareKafka(): Promise<string | undefined> {
  // The client is compiled when it starts, so a runtime without a compiler is not enough.
  const stdout = await runTool(['javac', '-version']).catch(() => '');
  const [, javaVersion] = /^javac (\d+)/.exec(stdout) ?? [];
  if (!(Number(javaVersion) >= javaVersionMin)) return `it needs a JDK, version ${javaVersionMin} or newer`;
  if (!(await canDownload(jars))) return 'install Maven, or set MAVEN_REPOSITORY to the address of a Maven repository';
  await kafkaClassPath();
  return undefined;
}

/** The jars of Kafka's broker and client. The first call downloads them. */
export async function kafkaClassPath(): Promise<string> {
  const list = await readFile(new URL('kafka-jars.sha256', import.meta.url), 'utf8');
  return join(await download(jars, list), '*');
}

/** Starts a broker on each node, and waits until they accept connections. */
export async function startKafka(cluster: ProcessCluster, options: BrokerOptions = {}): Promise<void> {
  const flags = options.javaFlags ?? ['-Xms1G', '-Xmx1G', '-server', '-XX:+UseG1GC', '-XX:MaxGCPauseMillis=20'];
  const java = ['java', ...flags, '-cp', await kafkaClassPath()];
  const start = async (node: NodeProcess): Promise<void> => {
    const properties = { ...(await propertiesOf(cluster, node)), ...options.properties };
    const path = await writeProperties(`${cluster.dir}/${node.name}.properties`, properties);
    await runTool([...java, 'kafka.tools.StorageTool', 'format', '--cluster-id', clusterId, '--config', path]);
    cluster.run(node, [...java, 'kafka.Kafka', path]);
  };
  await Promise.all(cluster.nodes.map(start));
  for (const node of cluster.nodes) await eventually(() => accepts(node), { check: cluster.checkRunning });
}

async function propertiesOf(cluster: ProcessCluster, node: NodeProcess): Promise<Properties> {
  const id = (of: NodeProcess): number => cluster.nodes.indexOf(of) + 1;
  const controller = ({ host, adminPort }: NodeProcess): string => `${host}:${adminPort}`;
  const protocol = cluster.isInsecure ? 'PLAINTEXT' : 'SSL';
  return {
    'process.roles': 'broker,controller',
    'node.id': id(node),
    'controller.quorum.voters': cluster.nodes.map((other) => `${id(other)}@${controller(other)}`).join(','),
    'controller.listener.names': 'CONTROLLER',
    listeners: `${protocol}://${node.host}:${node.kafkaPort},CONTROLLER://${controller(node)}`,
    'listener.security.protocol.map': `${protocol}:${protocol},CONTROLLER:${protocol}`,
    'inter.broker.listener.name': protocol,
    'ssl.client.auth': 'required',
    'log.dirs': cluster.dataDir(node.name),
    // These shorten only the time between cases: a group starts, and a deleted topic is removed.
    'group.initial.rebalance.delay.ms': 0,
    'log.segment.delete.delay.ms': 500,
    ...(await javaTls(cluster, node.name)),
  };
}

/** Resolves when the node accepts a connection. */
async function accepts({ host, kafkaPort }: NodeProcess): Promise<void> {
  const socket = connect({ host, port: kafkaPort });
  await once(socket, 'connect');
  socket.destroy();
}
