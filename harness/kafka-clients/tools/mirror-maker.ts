/** Follows "Moving from Kafka" in the manual, with the rules, settings and check of that page. */

import assert from 'node:assert/strict';
import { appendFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import kafkajs from 'kafkajs';
import { toolPath } from '../../../deploy/test/tools.js';
import { runCommand } from '../../cluster/command-line.js';
import { javaTls, whileConnected, writeProperties } from '../../cluster/kafka-access.js';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { startKafka } from '../../tools/kafka.js';
import { javaCommand, javaFlags, pathOf } from '../installers.js';
import { type Target, targetOf } from '../target.js';
import { administer, committedOffsets, recordsOf } from '../topics.js';
import type { Trial } from '../trial.js';
import { prefixed } from './tool.js';

const client = 'mirror';
const topic = 'orders';
const group = 'billing';
const partitions = [0, 1, 2];
const retention = { name: 'retention.ms', value: '86400000' };
/** Records of one transaction in each partition. */
const recordsEach = 20;
/** Records that Kafka has deleted, so that a record has another offset in each cluster. */
const deletedEach = 10;
/** Two transactions are committed. */
const copiedEach = 2 * recordsEach - deletedEach;

/** MirrorMaker brings a topic and the offsets of a group from a real Kafka. */
export async function checkMirrorMaker(trial: Trial, classPath: string): Promise<void> {
  await toolPath('kcat');
  const cluster = await ProcessCluster.create({ nodes: 1 });
  try {
    const properties = {
      'offsets.topic.replication.factor': 1,
      'offsets.topic.num.partitions': 1,
      'transaction.state.log.replication.factor': 1,
      'transaction.state.log.min.isr': 1,
      'transaction.state.log.num.partitions': 1,
    };
    await startKafka(cluster, { properties, javaFlags });
    const source = await targetOf(cluster);
    await fill(source, trial);
    await addClient(trial);
    await mirror(source, trial, classPath);
    await checkCopy(source, trial);
  } finally {
    await cluster.stop();
  }
}

/** The first block of code with this language in the migration guide. */
async function documented(language: string): Promise<string> {
  const page = await readFile(pathOf('../../docs/moving-from-kafka.md'), 'utf8');
  const block = page.split('```').find((text) => text.startsWith(`${language}\n`));
  assert(block !== undefined, `expected a block of ${language} in docs/moving-from-kafka.md`);
  return block.slice(language.length + 1);
}

/** Creates a topic with a rolled-back transaction, and a group that has read it to its end. */
async function fill(source: Target, trial: Trial): Promise<void> {
  const topics = [{ topic, numPartitions: partitions.length, configEntries: [retention] }];
  // A broker accepts connections before it is ready.
  await trial.eventually(() => administer(source, (admin) => admin.createTopics({ topics })));
  const producer = source.kafka.producer({ transactionalId: 'shop', idempotent: true, maxInFlightRequests: 1 });
  const outcomes = ['commit', 'abort', 'commit'] as const;
  await whileConnected(producer, async () => {
    for (const outcome of outcomes) {
      const transaction = await trial.eventually(() => producer.transaction());
      await transaction.send({ topic, messages: messagesOf(outcome) });
      await transaction[outcome]();
    }
  });
  // The marker at the end of a transaction has an offset, too.
  const end = outcomes.length * (recordsEach + 1);
  const at = (offset: number) => partitions.map((partition) => ({ partition, offset: `${offset}` }));
  await administer(source, async (admin) => {
    // kafkajs deletes only in topics whose leaders it has looked up.
    await admin.fetchTopicOffsets(topic);
    await admin.deleteTopicRecords({ topic, partitions: at(deletedEach) });
    await trial.eventually(() => admin.setOffsets({ groupId: group, topic, partitions: at(end) }));
  });
}

function messagesOf(outcome: string): kafkajs.Message[] {
  return Array.from({ length: partitions.length * recordsEach }, (_, index) => ({
    partition: index % partitions.length,
    key: index % 5 === 0 ? null : `key ${index}`,
    value: index % 7 === 0 ? null : `value ${index}`,
    headers: { outcome },
    timestamp: `${Date.now() - 3_600_000 + index}`,
  }));
}

/** Gives MirrorMaker a certificate, and only the permissions that the manual lists. */
async function addClient(trial: Trial): Promise<void> {
  const { cluster } = trial.target;
  await runCommand(cluster, ['cert', 'client', client]);
  await appendFile(join(cluster.dir, 'policy.csv'), await documented('csv'));
  for (const node of cluster.nodes) {
    await trial.eventually(async () => assert.match(await readFile(cluster.logPath(node), 'utf8'), /policy-changed/));
  }
}

/** Runs MirrorMaker until the group is at the end of the copy. */
async function mirror(source: Target, trial: Trial, classPath: string): Promise<void> {
  const { target } = trial;
  const lines = (await documented('properties')).matchAll(/^([^#=\n]+)=(.*)$/gm);
  const settings = await trial.properties('mirror-maker', {
    ...Object.fromEntries([...lines].map(([, name, value]) => [name!, value!])),
    ...prefixed('kafka', source.access.java.certificate),
    ...prefixed('commitlog', await javaTls(target.cluster, client)),
    'commitlog.bootstrap.servers': target.brokers,
    // This only shortens the start.
    'commitlog.plugin.discovery': 'service_load',
  });
  const command = javaCommand(classPath, 'org.apache.kafka.connect.mirror.MirrorMaker');
  const mirrorMaker = trial.start([...command, settings, '--clusters', 'commitlog']);
  const ends = partitions.map(() => copiedEach);
  await trial.eventually(async () => assert.deepEqual(await committedOffsets(target, group, topic), ends));
  await mirrorMaker.terminate();
  assert.doesNotMatch(await readFile(trial.logPath, 'utf8'), /AuthorizationException/);
}

async function checkCopy(source: Target, trial: Trial): Promise<void> {
  const { target, dir } = trial;
  const outcomes = (await recordsOf(target, topic)).flat().map(({ headers }) => String(headers?.outcome));
  assert.deepEqual(outcomes, Array(partitions.length * copiedEach).fill('commit'));

  await writeProperties(join(dir, 'kafka.conf'), source.access.librdkafka.certificate);
  await writeProperties(join(dir, 'commitlog.conf'), target.access.librdkafka.certificate);
  const printed = await trial.run(['env', '-C', dir, 'bash', '-eo', 'pipefail', '-c', await documented('sh')]);
  assert.match(printed, /^(?:(\d+ [1-9]\d*)\n\1(?:\n|$)){3}$/, `expected three pairs of equal lines:\n${printed}`);

  const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: topic, configNames: [retention.name] }];
  const described = await administer(target, (admin) => admin.describeConfigs({ resources, includeSynonyms: false }));
  assert.equal(described.resources[0]!.configEntries[0]!.configValue, retention.value);
}
