import assert from 'node:assert/strict';
import { appendFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '@commitlog/runtime/node';
import { runCommand } from '../../cluster/command-line.js';
import { javaCommand } from '../installers.js';
import type { Server } from '../target.js';
import { compact, createTopic, recordsOf } from '../topics.js';
import type { Trial } from '../trial.js';
import { prefixed } from './tool.js';

/**
 * A distributed worker copies a file through a topic. After a restart, it finds its connectors and
 * their offsets in its compacted topics, and copies only the new lines. It does that twice,
 * with a source that now writes its records and offsets in transactions.
 */
export async function checkConnect(trial: Trial, classPath: string): Promise<void> {
  const { certificate } = trial.target.access.java;
  const url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const settings = {
    ...certificate,
    ...prefixed('producer', certificate),
    ...prefixed('consumer', certificate),
    ...prefixed('admin', certificate),
    'group.id': 'connect',
    'config.storage.topic': 'connect-configs',
    'offset.storage.topic': 'connect-offsets',
    'status.storage.topic': 'connect-status',
    'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
    'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
    listeners: url,
    // These only shorten the check.
    'plugin.discovery': 'service_load',
    'scheduled.rebalance.max.delay.ms': 0,
    'offset.flush.interval.ms': 500,
  };
  const worker = javaCommand(classPath, 'org.apache.kafka.connect.cli.ConnectDistributed');
  const [source, copy] = [join(trial.dir, 'source.txt'), join(trial.dir, 'copy.txt')];
  const addLines = (name: string): Promise<void> =>
    appendFile(source, Array.from({ length: 1000 }, (_, index) => `${name} ${index}\n`).join(''));
  const assertCopied = async (): Promise<void> =>
    assert.equal(await readFile(copy, 'utf8'), await readFile(source, 'utf8'));
  const addConnector = (name: string, config: object): Promise<void> =>
    putConnector(trial, `${url}/connectors/${encodeURIComponent(name)}`, config);

  await createTopic(trial.target, 'lines', 1);
  await addLines('before');
  const first = trial.start([...worker, await trial.properties('worker', settings)]);
  const ofSource = { 'connector.class': 'FileStreamSource', file: source, topic: 'lines' };
  await addConnector('source', ofSource);
  // The name of its group has a space, too.
  await addConnector('my sink', { 'connector.class': 'FileStreamSink', file: copy, topics: 'lines' });
  await trial.eventually(assertCopied);
  // Each of the three topics gets a record that replaces another one.
  await trial.eventually(async () => assert((await recordsOf(trial.target, 'connect-offsets')).flat().length > 0));
  await addConnector('source', { ...ofSource, 'batch.size': 500 });
  await addLines('more');
  await trial.eventually(assertCopied);
  await first.terminate();
  for (const topic of ['connect-configs', 'connect-offsets', 'connect-status']) {
    const { before, after } = await compact(trial.target, topic);
    assert(after < before, `expected fewer than ${before} records in ${topic}, found ${after}`);
  }

  const exactlyOnce = { 'exactly.once.source.support': 'enabled', 'consumer.isolation.level': 'read_committed' };
  for (const name of ['after', 'last']) {
    await addLines(name);
    const next = trial.start([...worker, await trial.properties('worker', { ...settings, ...exactlyOnce })]);
    await trial.eventually(assertCopied);
    await next.terminate();
    await assertCopied();
  }
  assert.match(await runCommand(trial.target.cluster, ['transaction', 'list', '--all']), /connect-source-0/);
}

/** Creates or changes the connector with this URL, as soon as its worker answers. */
export async function putConnector(trial: Trial<Server>, url: string, config: object): Promise<void> {
  const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: JSON.stringify(config) };
  await trial.eventually(async () => {
    const response = await fetch(`${url}/config`, request);
    assert(response.ok, await response.text());
  });
}
