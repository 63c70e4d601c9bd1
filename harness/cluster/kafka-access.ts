/** How Kafka's clients connect as `writer`, to nodes of Commitlog and to Kafka's own brokers. */

import { readFile, writeFile } from 'node:fs/promises';
import kafkajs from 'kafkajs';
import type { ProcessCluster } from './process-cluster.js';

export type Properties = Readonly<Record<string, string | number | boolean>>;

export type LibrdkafkaSettings = Readonly<
  Record<'bootstrap.servers' | 'security.protocol' | `ssl.${'ca' | 'certificate' | 'key'}.location`, string>
>;

export function brokersOf({ nodes }: ProcessCluster): string[] {
  return nodes.map(({ host, kafkaPort }) => `${host}:${kafkaPort}`);
}

export function librdkafkaSettingsOf(cluster: ProcessCluster): LibrdkafkaSettings {
  const { ca, cert, key } = cluster.tlsFiles('writer');
  return {
    ...{ 'bootstrap.servers': brokersOf(cluster).join(), 'security.protocol': 'SSL' },
    ...{ 'ssl.ca.location': ca, 'ssl.certificate.location': cert, 'ssl.key.location': key },
  };
}

export async function javaSettingsOf(cluster: ProcessCluster): Promise<Properties> {
  if (cluster.isInsecure) return { 'bootstrap.servers': brokersOf(cluster).join() };
  return {
    'bootstrap.servers': brokersOf(cluster).join(),
    'security.protocol': 'SSL',
    ...(await javaTls(cluster, 'writer')),
  };
}

/** @returns the path of a file with {@link javaSettingsOf} */
export async function writeJavaSettings(cluster: ProcessCluster): Promise<string> {
  return await writeProperties(`${cluster.dir}/client.properties`, await javaSettingsOf(cluster));
}

/** For a client of kafkajs that must outlast the loss of a node, on a busy machine. */
export const patientKafkajs: Partial<kafkajs.KafkaConfig> = {
  connectionTimeout: 30_000,
  retry: { initialRetryTime: 50, maxRetryTime: 1000, retries: 30 },
};

/** A client of kafkajs that logs nothing. */
export async function kafkajsOf(cluster: ProcessCluster, config: Partial<kafkajs.KafkaConfig>): Promise<kafkajs.Kafka> {
  const { ca, cert, key } = cluster.tlsFiles('writer');
  const ssl = { ca: await readFile(ca), cert: await readFile(cert), key: await readFile(key) };
  return new kafkajs.Kafka({ brokers: brokersOf(cluster), ssl, logLevel: kafkajs.logLevel.NOTHING, ...config });
}

/** Connects a producer, consumer or admin of kafkajs for some work. */
export async function whileConnected<Client extends Pick<kafkajs.Admin, 'connect' | 'disconnect'>, T>(
  client: Client,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  await client.connect();
  try {
    return await work(client);
  } finally {
    await client.disconnect();
  }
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

/** @returns the path */
export async function writeProperties(path: string, properties: Properties): Promise<string> {
  await writeFile(
    path,
    Object.entries(properties)
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  );
  return path;
}
