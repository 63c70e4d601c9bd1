/**
 * Clients get short-lived tokens from an issuer, and work across several expiries. Besides the
 * commands of ../client.ts, their programs have `count TOPIC NAME=VALUE…`. It sends the values 0,
 * 1, 2… until its input ends, and prints `ack PARTITION OFFSET` for each. It is not idempotent, so
 * a lost answer shows as a repeated record.
 */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Properties } from '../../cluster/kafka-access.js';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { javaProgram, nodeProgram, pathOf, pythonProgram } from '../installers.js';
import type { Program } from '../program.js';
import { type Target, targetOf } from '../target.js';
import { committedOffsets, createTopic, recordsOf } from '../topics.js';
import type { Installer, Trial } from '../trial.js';
import { type Issuer, startIssuer, tokenLifetimeS } from './issuer.js';

interface OauthTarget extends Target {
  readonly issuer: Issuer;
}

/** The settings that differ between clients. @param ca the path of the CA certificate */
type Dialect = (ca: string) => Properties;

const expiries = 3;
const javaPackage = 'org.apache.kafka.common.security.oauthbearer';

const java: Dialect = (ca) => ({
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': ca,
  'sasl.login.callback.handler.class': `${javaPackage}.OAuthBearerLoginCallbackHandler`,
  'sasl.jaas.config': `${javaPackage}.OAuthBearerLoginModule required;`,
  'sasl.oauthbearer.client.credentials.client.id': 'writer',
  'sasl.oauthbearer.client.credentials.client.secret': 'any',
});

const librdkafka: Dialect = (ca) => ({
  'ssl.ca.location': ca,
  'sasl.oauthbearer.method': 'oidc',
  'sasl.oauthbearer.client.id': 'writer',
  'sasl.oauthbearer.client.secret': 'any',
});

export const oauth: Readonly<Record<string, Installer<OauthTarget>>> = {
  javaOauth: client(() => javaProgram(pathOf('programs/Client.java')), java),
  librdkafkaOauth: client(() => pythonProgram(pathOf('programs/confluent_client.py')), librdkafka),
  kafkajsOauth: client(() => nodeProgram('kafkajs'), librdkafka),
};

export async function launchWithIssuer(): Promise<OauthTarget> {
  const issuer = await startIssuer();
  const rules = 'p, jwt:writer, *, *, allow\n';
  const cluster = await ProcessCluster.launch({ hasKafka: true, flags: issuer.flags, rules });
  return { ...(await targetOf(cluster)), issuer };
}

function client(install: () => Promise<string[]>, dialect: Dialect): Installer<OauthTarget> {
  return async () => {
    const command = await install();
    return { version: [...command, 'version'], check: (trial) => checkExpiries(command, dialect, trial) };
  };
}

async function checkExpiries(command: readonly string[], dialect: Dialect, trial: Trial<OauthTarget>): Promise<void> {
  const { name, target } = trial;
  const { cluster, issuer } = target;
  const settings = Object.entries({
    'bootstrap.servers': target.brokers,
    'security.protocol': 'SASL_SSL',
    'sasl.mechanism': 'OAUTHBEARER',
    'sasl.oauthbearer.token.endpoint.url': issuer.tokenUrl,
    ...dialect(cluster.tlsFiles('writer').ca),
  }).map((pair) => pair.join('='));
  const env = ['env', `JAVA_TOOL_OPTIONS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${issuer.tokenUrl}`];
  await createTopic(target, name, 1);
  const closedBefore = await closedConnections(cluster);
  // On a busy machine, frequent commits would queue up in front of a re-authentication.
  const group = [`group.id=${name}`, 'auto.commit.interval.ms=5000'];
  const consumer = trial.start([...env, ...command, 'consume', name, ...settings, ...group]);
  const producer = trial.start([...env, ...command, 'count', name, ...settings]);
  for (let expired = 0; expired <= expiries; expired += 1) {
    if (expired > 0) await sleep(tokenLifetimeS * 1000);
    const acknowledged = producer.lines.length;
    await trial.eventually(() => assert.ok(valuesReadBy(consumer).length > acknowledged, 'expected more records'));
  }
  await producer.finish();
  const sent = producer.lines.map((_, value) => `${value}`);
  const stored = (await recordsOf(target, name)).flat().map(({ value }) => String(value));
  assert.deepEqual(stored, sent);
  await trial.eventually(async () => assert.deepEqual(await committedOffsets(target, name, name), [sent.length]));
  await consumer.finish();
  assert.deepEqual(valuesReadBy(consumer), sent);
  assert.deepEqual(await closedConnections(cluster), closedBefore, 'expected that no node closes a connection');
}

function valuesReadBy({ lines }: Program): string[] {
  return lines.filter((line) => line.startsWith('record\t')).map((line) => line.split('\t')[4]!);
}

/** The warnings of all nodes about them. */
async function closedConnections(cluster: ProcessCluster): Promise<string[]> {
  const logs = await Promise.all(cluster.nodes.map((node) => readFile(cluster.logPath(node), 'utf8')));
  return logs.flatMap((log) => log.match(/closed the connection of a Kafka client.*/g) ?? []);
}
