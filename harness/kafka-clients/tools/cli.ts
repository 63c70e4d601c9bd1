import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runCommand } from '../../cluster/command-line.js';
import { javaCommand } from '../installers.js';
import { administer } from '../topics.js';
import type { Trial } from '../trial.js';

/** The main class of each script `kafka-NAME.sh`, and its flag for the client's settings. */
const scripts = {
  topics: ['org.apache.kafka.tools.TopicCommand', '--command-config'],
  configs: ['kafka.admin.ConfigCommand', '--command-config'],
  'console-producer': ['org.apache.kafka.tools.ConsoleProducer', '--producer.config'],
  'console-consumer': ['org.apache.kafka.tools.consumer.ConsoleConsumer', '--consumer.config'],
  'consumer-groups': ['org.apache.kafka.tools.consumer.group.ConsumerGroupCommand', '--command-config'],
  'get-offsets': ['org.apache.kafka.tools.GetOffsetShell', '--command-config'],
  'delete-records': ['org.apache.kafka.tools.DeleteRecordsCommand', '--command-config'],
} as const;

/** Kafka's command line takes a topic and a group from their creation to their deletion. */
export async function checkCli(trial: Trial, classPath: string): Promise<void> {
  const { target } = trial;
  const settings = await trial.properties('client', target.access.java.certificate);
  const kafka = (script: keyof typeof scripts, args: string, input?: string): Promise<string> => {
    const [mainClass, flag] = scripts[script];
    const connection = ['--bootstrap-server', target.brokers, flag, settings];
    return trial.run([...javaCommand(classPath, mainClass), ...connection, ...args.split(' ')], input);
  };

  await kafka('topics', '--create --topic cli --partitions 2 --replication-factor 3 --config retention.ms=3600000');
  const described = await kafka('topics', '--describe --topic cli');
  assert.match(described, /PartitionCount: 2\s+ReplicationFactor: 3\s+Configs: .*retention\.ms=3600000/);
  assert.match(described, /Partition: 1\s+Leader: \d+\s+Replicas: \d+,\d+,\d+\s+Isr: \d+,\d+,\d+/);
  await kafka('configs', '--topic cli --alter --add-config max.message.bytes=50000 --delete-config retention.ms');
  const configs = await kafka('configs', '--topic cli --describe');
  assert.match(configs, /^\s+max\.message\.bytes=50000 /m);
  assert.doesNotMatch(configs, /retention\.ms=3600000/);

  // The key `a` belongs to partition 0.
  await kafka('console-producer', '--topic cli --property parse.key=true', 'a\t0\na\t1\na\t2\na\t3\n');
  assert.equal(await kafka('get-offsets', '--topic cli'), 'cli:0:4\ncli:1:0');
  const consume = (args: string): Promise<string> => kafka('console-consumer', `--topic cli --group cli ${args}`);
  assert.equal(await consume('--from-beginning --max-messages 3 --property print.key=true'), 'a\t0\na\t1\na\t2');

  // The columns are group, topic, partition, committed offset, end and lag.
  assert.match(await kafka('consumer-groups', '--describe --group cli'), /^cli\s+cli\s+0\s+3\s+4\s+1\s/m);
  assert.match(await kafka('consumer-groups', '--list --state'), /^cli\s+Empty/m);
  assert.match(await runCommand(target.cluster, ['group', 'list']), /^\s*cli\s/m);
  await kafka('consumer-groups', '--reset-offsets --group cli --topic cli:0 --to-offset 1 --execute');
  assert.equal(await consume('--max-messages 3'), '1\n2\n3');

  const cuts = join(trial.dir, 'cuts.json');
  await writeFile(cuts, JSON.stringify({ version: 1, partitions: [{ topic: 'cli', partition: 0, offset: 2 }] }));
  assert.match(await kafka('delete-records', `--offset-json-file ${cuts}`), /cli-0\s+low_watermark: 2/);
  assert.equal(await kafka('get-offsets', '--topic cli --time earliest'), 'cli:0:2\ncli:1:0');

  assert.match(await kafka('consumer-groups', '--delete --group cli'), /was successful/);
  await kafka('topics', '--delete --topic cli');
  await trial.eventually(async () => {
    assert(!(await administer(target, (admin) => admin.listTopics())).includes('cli'), 'expected no topic cli');
  });
}
