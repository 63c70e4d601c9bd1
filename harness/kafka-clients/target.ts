/** The servers that programs run against. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import kafkajs from 'kafkajs';
import {
  brokersOf,
  javaSettingsOf,
  kafkajsOf,
  librdkafkaSettingsOf,
  type Properties,
  whileConnected,
} from '../cluster/kafka-access.js';
import { installedProgram, ProcessCluster } from '../cluster/process-cluster.js';
import { eventually } from '../cluster/waiting.js';
import { startKafka } from '../tools/kafka.js';
import { javaFlags } from './installers.js';

/** How a client connects: with a certificate, or with a token by SASL. */
export interface Access {
  readonly certificate: Properties;
  token(token: string): Properties;
}

/** Processes that serve Kafka's protocol. */
export interface Server {
  readonly cluster: ProcessCluster;
  readonly brokers: string;
  /** The client with which checks prepare and verify. */
  readonly kafka: kafkajs.Kafka;
}

/** A cluster that serves it over TLS. */
export interface Target extends Server {
  /** Settings with the names of the Java client, and with those of librdkafka. */
  readonly access: { readonly java: Access; readonly librdkafka: Access };
}

export async function launchSecureCluster(): Promise<Target> {
  return await targetOf(await ProcessCluster.launch({ hasKafka: true, hasTokens: true }));
}

export async function targetOf(cluster: ProcessCluster): Promise<Target> {
  const brokers = brokersOf(cluster).join();
  const { ca } = cluster.tlsFiles('writer');
  const sasl = { 'bootstrap.servers': brokers, 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'PLAIN' };
  const java: Access = {
    certificate: await javaSettingsOf(cluster),
    token: (token) => ({
      ...sasl,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': ca,
      'sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required username="token" password="${token}";`,
    }),
  };
  const librdkafka: Access = {
    certificate: librdkafkaSettingsOf(cluster),
    token: (token) => ({ ...sasl, 'ssl.ca.location': ca, 'sasl.username': 'token', 'sasl.password': token }),
  };
  const kafka = await kafkajsOf(cluster, { connectionTimeout: 10_000 });
  return { cluster, brokers, access: { java, librdkafka }, kafka };
}

/** Starts `commitlog dev`. */
export async function launchDev(flags: readonly string[] = []): Promise<Server> {
  const cluster = await ProcessCluster.create({ nodes: 1 });
  const node = cluster.nodes[0]!;
  // It would add a context to the user's own file.
  const env = ['env', `XDG_CONFIG_HOME=${join(cluster.dir, 'config')}`];
  const place = ['--data-dir', cluster.dataDir(node.name), '--port', `${node.port}`];
  cluster.run(node, [...env, process.execPath, installedProgram[0]!, 'dev', ...place, ...flags]);
  const printedAddress = async (): Promise<string> =>
    /^ +kafka +(\S+)\n/m.exec(await readFile(cluster.logPath(node), 'utf8'))![1]!;
  return withoutTls(cluster, [await eventually(printedAddress, { check: cluster.checkRunning })]);
}

/** Starts three brokers of Kafka, without TLS for clients. */
export async function launchKafka(properties: Properties): Promise<Server> {
  const cluster = await ProcessCluster.create();
  const open = {
    // The listener keeps its name.
    'listener.security.protocol.map': 'SSL:PLAINTEXT,CONTROLLER:SSL',
    // Like `commitlog dev`, they allow everything, until a client adds an ACL.
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': true,
    'super.users': cluster.nodes.map(({ name }) => `User:CN=${name}`).join(';'),
  };
  await startKafka(cluster, { properties: { ...open, ...properties }, javaFlags: [...javaFlags, '-Xmx1g'] });
  const server = withoutTls(cluster, brokersOf(cluster));
  // A broker accepts connections before it can store a partition.
  const topics = [{ topic: 'ready', replicationFactor: cluster.nodes.length }];
  await eventually(() => whileConnected(server.kafka.admin(), (admin) => admin.createTopics({ topics })));
  return server;
}

function withoutTls(cluster: ProcessCluster, brokers: string[]): Server {
  const kafka = new kafkajs.Kafka({ brokers, connectionTimeout: 10_000, logLevel: kafkajs.logLevel.NOTHING });
  return { cluster, brokers: brokers.join(), kafka };
}
