import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePorts } from '@commitlog/runtime/node';
import kafkajs from 'kafkajs';
import { javaTls } from '../bench/peers/kafka.js';
import { Testbed } from '../bench/peers/testbed.js';
import { installedProgram, type ProcessCluster } from '../cluster/process-cluster.js';

export type Settings = Readonly<Record<string, string | number | boolean>>;

/** How a client connects: with a certificate, or with a token by SASL. */
export interface Access {
  readonly certificate: Settings;
  token(token: string): Settings;
}

/** A cluster that serves Kafka's protocol over TLS. */
export interface Target {
  readonly testbed: Testbed;
  readonly brokers: string;
  /** Settings with the names of the Java client, and with those of librdkafka. */
  readonly access: { readonly java: Access; readonly librdkafka: Access };
  /** The client with which checks prepare and verify. */
  readonly kafka: kafkajs.Kafka;
}

/** Starts three nodes of the program that users install. */
export async function startCommitlog(): Promise<Target> {
  const testbed = await Testbed.create({});
  const { cluster } = testbed;
  const tokenKeys = join(cluster.dir, 'tokens.keyring');
  await writeFile(tokenKeys, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
  const brokers = (await freePorts(cluster.nodes.length)).map((port) => `127.0.0.1:${port}`);
  for (const [index, node] of cluster.nodes.entries()) {
    node.program = [...node.program, '--kafka-listen', brokers[index]!, '--http-token-keys', tokenKeys];
  }
  await cluster.start(...cluster.nodes);
  await cluster.leader(cluster.nodes.length);
  return await targetOf(testbed, brokers);
}

export async function targetOf(testbed: Testbed, addresses: string[]): Promise<Target> {
  const brokers = addresses.join(',');
  const { ca, cert, key } = testbed.cluster.tlsFiles('writer');
  const sasl = { 'bootstrap.servers': brokers, 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'PLAIN' };
  const tls = { 'bootstrap.servers': brokers, 'security.protocol': 'SSL' };
  const java: Access = {
    certificate: { ...tls, ...(await javaTls(testbed.cluster, 'writer')) },
    token: (token) => ({
      ...sasl,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': ca,
      'sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required username="token" password="${token}";`,
    }),
  };
  const librdkafka: Access = {
    certificate: { ...tls, 'ssl.ca.location': ca, 'ssl.certificate.location': cert, 'ssl.key.location': key },
    token: (token) => ({ ...sasl, 'ssl.ca.location': ca, 'sasl.username': 'token', 'sasl.password': token }),
  };
  const ssl = { ca: await readFile(ca), cert: await readFile(cert), key: await readFile(key) };
  const kafka = new kafkajs.Kafka({
    brokers: addresses,
    ssl,
    connectionTimeout: 10_000,
    logLevel: kafkajs.logLevel.NOTHING,
  });
  return { testbed, brokers, access: { java, librdkafka }, kafka };
}

/** Runs `commitlog` with the certificate of `writer`, and returns its output. */
export async function commitlog(cluster: ProcessCluster, ...args: readonly string[]): Promise<string> {
  const { ca, cert, key } = cluster.tlsFiles('writer');
  const flags = [
    '--servers',
    cluster.addressOf(cluster.nodes[0]!),
    '--tls-ca',
    ca,
    '--tls-cert',
    cert,
    '--tls-key',
    key,
  ];
  const { stdout } = await promisify(execFile)(process.execPath, [installedProgram[0]!, ...args, ...flags]);
  return stdout.trim();
}
