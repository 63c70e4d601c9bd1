import assert from 'node:assert/strict';
import type { KafkaMessage } from 'kafkajs';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { startKafka } from '../../tools/kafka.js';
import { javaCommand, javaFlags } from '../installers.js';
import { type Target, targetOf } from '../target.js';
import { administer, committedOffsets, createTopic, recordsOf, send } from '../topics.js';
import type { Trial } from '../trial.js';
import { prefixed } from './tool.js';

const topic = 'mirrored';
const group = 'mirrored';
const partitions = [0, 1, 2];
const recordsEach = 50;
/** Records that Kafka has deleted, so that a record has another offset in each cluster. */
const deletedEach = 10;

/** MirrorMaker brings a topic and the offsets of a group from a real Kafka. */
export async function checkMirrorMaker(trial: Trial, classPath: string): Promise<void> {
  const cluster = await ProcessCluster.create({ nodes: 1 });
  try {
    const properties = { 'offsets.topic.replication.factor': 1, 'offsets.topic.num.partitions': 1 };
    await startKafka(cluster, { properties, javaFlags });
    await mirror(await targetOf(cluster), trial, classPath);
  } finally {
    await cluster.stop();
  }
}

async function mirror(source: Target, trial: Trial, classPath: string): Promise<void> {
  const { target } = trial;
  await fill(source, trial);
  const settings = await trial.properties('mirror-maker', {
    clusters: 'kafka,commitlog',
    ...prefixed('kafka', source.access.java.certificate),
    ...prefixed('commitlog', target.access.java.certificate),
    'kafka->commitlog.enabled': true,
    'kafka->commitlog.topics': topic,
    'replication.policy.class': 'org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    'replication.factor': 3,
    'offset-syncs.topic.location': 'target',
    'offset.lag.max': 0,
    'sync.group.offsets.enabled': true,
    'sync.group.offsets.interval.seconds': 1,
    'emit.checkpoints.interval.seconds': 1,
    'emit.heartbeats.enabled': false,
    // MirrorMaker stores the last translations of offsets only at this interval.
    'commitlog.offset.flush.interval.ms': 1000,
    'commitlog.plugin.discovery': 'service_load',
  });
  const command = javaCommand(classPath, 'org.apache.kafka.connect.mirror.MirrorMaker');
  const mirrorMaker = trial.start([...command, settings, '--clusters', 'commitlog']);

  const ends = partitions.map(() => recordsEach - deletedEach);
  await trial.eventually(async () => assert.deepEqual(await committedOffsets(target, group, topic), ends));
  await mirrorMaker.terminate();
  const contentsOf = async (cluster: Target): Promise<Partial<KafkaMessage>[][]> =>
    (await recordsOf(cluster, topic)).map((records) =>
      records.map(({ key, value, timestamp, headers = {} }) => ({ key, value, timestamp, headers })),
    );
  assert.deepEqual(await contentsOf(target), await contentsOf(source));
}

/** Creates a topic that a group has read to its end. */
async function fill(source: Target, trial: Trial): Promise<void> {
  // A broker accepts connections before it is ready.
  await trial.eventually(() => createTopic(source, topic, partitions.length));
  const messages = Array.from({ length: partitions.length * recordsEach }, (_, index) => ({
    partition: index % partitions.length,
    key: index % 5 === 0 ? null : `key ${index}`,
    value: index % 7 === 0 ? null : `value ${index}`,
    headers: { index: `${index}` },
    timestamp: `${Date.now() - 3_600_000 + index}`,
  }));
  await send(source, topic, messages);
  const at = (offset: number) => partitions.map((partition) => ({ partition, offset: `${offset}` }));
  await administer(source, async (admin) => {
    // kafkajs deletes only in topics whose leaders it has looked up.
    await admin.fetchTopicOffsets(topic);
    await admin.deleteTopicRecords({ topic, partitions: at(deletedEach) });
    await trial.eventually(() => admin.setOffsets({ groupId: group, topic, partitions: at(recordsEach) }));
  });
}
