import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { Driver } from './driver.js';
import { canDownload, download } from './programs.js';
import { whenServing } from './serving.js';
import { limitMsOf, type Speeds, type System } from './system.js';

const run = promisify(execFile);
const version = '4.1.1';
const jars = `kafka-${version}`;
const javaVersionMin = 17;
const clientProgram = fileURLToPath(new URL('KafkaBench.java', import.meta.url));
const clusterId = 'Y29tbWl0bG9nLWJlbmNoLQ';

type Properties = Readonly<Record<string, string | number | boolean>>;

/** How a broker differs from that of the benchmarks. */
interface BrokerOptions {
  readonly properties?: Properties;
  /** Default: the flags of Kafka's own start script. */
  readonly javaFlags?: readonly string[];
}

let classPath = '';

export const kafka: System = {
  title: `Kafka ${version}`,
  settings:
    'KRaft; one partition with three replicas, `min.insync.replicas=2`, `acks=all`; `linger.ms=0` for single appends, `linger.ms=5` and `batch.size=1048576` for batches; its Java client',
  sync: 'in the memory of all replicas in sync at the acknowledgement; the system writes it to disk later',
  // The JVM compiles for over a minute on two cores, and its rate can pause on the way.
  warmUp: { minMs: 90_000, maxMs: 150_000 },
  async prepare(signal) {
    // The client is compiled when it starts, so a runtime without a compiler is not enough.
    const { stdout } = await run('javac', ['-version']).catch(() => ({ stdout: '' }));
    const [, javaVersion] = /^javac (\d+)/.exec(stdout) ?? [];
    if (!(Number(javaVersion) >= javaVersionMin)) return `it needs a JDK, version ${javaVersionMin} or newer`;
    if (!(await canDownload(jars)))
      return 'install Maven, or set MAVEN_REPOSITORY to the address of a Maven repository';
    classPath = await kafkaClassPath(signal);
    return undefined;
  },
  async start(cluster, signal) {
    await startKafka(cluster, signal);
    const driver = new Driver(['java', ...(await javaClientArgs(cluster, clientProgram))], signal);
    return (durations) => driver.ask<Speeds>(`${durations.leadInMs} ${durations.measuredMs}`, limitMsOf(durations));
  },
};

/** The jars of Kafka's broker and client. The first call downloads them. */
export async function kafkaClassPath(signal: AbortSignal): Promise<string> {
  const list = await readFile(new URL('kafka-jars.sha256', import.meta.url), 'utf8');
  return join(await download(jars, list, signal), '*');
}

/** Starts a broker on each node, and waits until they accept connections. */
export async function startKafka(
  cluster: ProcessCluster,
  signal: AbortSignal,
  options: BrokerOptions = {},
): Promise<void> {
  classPath = await kafkaClassPath(signal);
  await Promise.all(cluster.nodes.map((node) => start(cluster, node, signal, options)));
  await Promise.all(cluster.nodes.map((node) => whenServing(cluster, () => accepts(node))));
}

/**
 * The arguments of `java` for a source file that uses Kafka's client. The program gets the path of
 * the client's properties.
 */
export async function javaClientArgs(
  cluster: ProcessCluster,
  source: string,
  servers: readonly string[] = cluster.nodes.map((node) => cluster.addressOf(node)),
): Promise<string[]> {
  return ['-cp', classPath, source, await writeClientProperties(cluster, servers)];
}

/** @returns the path of a file with which Kafka's Java client connects as `writer` */
export async function writeClientProperties(cluster: ProcessCluster, servers: readonly string[]): Promise<string> {
  const path = `${cluster.dir}/client.properties`;
  const properties = { 'bootstrap.servers': servers.join(','), 'security.protocol': 'SSL' };
  await writeFile(path, propertiesText({ ...properties, ...(await javaTls(cluster, 'writer')) }));
  return path;
}

async function start(
  cluster: ProcessCluster,
  node: NodeProcess,
  signal: AbortSignal,
  options: BrokerOptions,
): Promise<void> {
  const id = (of: NodeProcess): number => cluster.nodes.indexOf(of) + 1;
  const controller = ({ host, adminPort }: NodeProcess): string => `${host}:${adminPort}`;
  const properties = {
    'process.roles': 'broker,controller',
    'node.id': id(node),
    'controller.quorum.voters': cluster.nodes.map((other) => `${id(other)}@${controller(other)}`).join(','),
    'controller.listener.names': 'CONTROLLER',
    listeners: `SSL://${cluster.addressOf(node)},CONTROLLER://${controller(node)}`,
    'listener.security.protocol.map': 'SSL:SSL,CONTROLLER:SSL',
    'inter.broker.listener.name': 'SSL',
    'ssl.client.auth': 'required',
    'log.dirs': cluster.dataDir(node.name),
    // These shorten only the time between cases: a group starts, and a deleted topic is removed.
    'group.initial.rebalance.delay.ms': 0,
    'log.segment.delete.delay.ms': 500,
    ...(await javaTls(cluster, node.name)),
    ...options.properties,
  };
  const path = `${cluster.dir}/${node.name}.properties`;
  await writeFile(path, propertiesText(properties));
  const flags = options.javaFlags ?? ['-Xms1G', '-Xmx1G', '-server', '-XX:+UseG1GC', '-XX:MaxGCPauseMillis=20'];
  const format = ['-cp', classPath, 'kafka.tools.StorageTool', 'format', '--cluster-id', clusterId, '--config', path];
  await run('java', [...flags, ...format], { signal });
  signal.throwIfAborted();
  await cluster.run(node, ['java', ...flags, '-cp', classPath, 'kafka.Kafka', path]);
}

/** Kafka expects a key and its certificate in one file. */
export async function javaTls(cluster: ProcessCluster, name: string): Promise<Record<string, string>> {
  const { ca, cert, key } = cluster.tlsFiles(name);
  const keystore = `${cluster.dir}/${name}.pem`;
  await writeFile(keystore, (await readFile(key, 'utf8')) + (await readFile(cert, 'utf8')), { mode: 0o600 });
  return {
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': keystore,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': ca,
  };
}

export function propertiesText(properties: Properties): string {
  return Object.entries(properties)
    .map(([name, value]) => `${name}=${value}\n`)
    .join('');
}

/** Resolves when the node accepts a connection. */
function accepts({ host, port }: NodeProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port }, () => {
      socket.destroy();
      resolve();
    });
    socket.once('error', reject);
  });
}
