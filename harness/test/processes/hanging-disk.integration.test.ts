import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { logV1 } from '@commitlog/api';
import { expect, it, onTestFinished } from 'vitest';
import { type NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { until } from '../../cluster/waiting.js';

/**
 * Runs in each agent before its program. Once the FIFO exists, each sync of the log `default` opens
 * it, which blocks a thread of the process until the FIFO gets a writer. It never does. Other files
 * still work: otherwise no thread would be left to write the messages that the tests read.
 */
const hangingSync = `
  import fs from 'node:fs';
  const { fdatasync } = fs;
  const { FAULT_PATH: fifo } = process.env;
  const hangs = (descriptor) =>
    fs.existsSync(fifo) && fs.readlinkSync('/proc/self/fd/' + descriptor).includes('/logs/default/');
  fs.fdatasync = (descriptor, done) => hangs(descriptor) ? fs.open(fifo, 'r', done) : fdatasync(descriptor, done);
`;

async function start(...names: readonly string[]) {
  const cluster = await ProcessCluster.create({ nodes: names.length, preload: hangingSync });
  onTestFinished(() => cluster.stop());
  await cluster.start(...cluster.nodes);
  const leader = await cluster.leader(names.length);
  const produce = (node: NodeProcess) =>
    cluster
      .client(node, logV1.LogDefinition)
      .produce({ log: '', record: { value: Buffer.from('hello'), offset: 0n, term: 0n, type: 0 } });
  await produce(leader);
  return { cluster, leader, produce, hang: () => execFileSync('mkfifo', [cluster.faultPath(leader)]) };
}

it.runIf(process.platform === 'linux')(
  'a leader whose disk hangs transfers leadership, and its process ends after SIGTERM',
  async () => {
    const { cluster, leader, produce, hang } = await start('n1', 'n2', 'n3');
    hang();
    // The other nodes have it on disk.
    await produce(leader);
    await until('another node leads', async () => (await cluster.leader(3)) !== leader);
    const ended = once(leader.process!, 'exit');
    leader.process!.kill('SIGTERM');
    await produce(await cluster.leader(3));
    expect(await ended).toEqual([null, 'SIGTERM']);
    expect(await readFile(cluster.logPath(leader), 'utf8')).toContain('does the disk hang?');
  },
);

it.runIf(process.platform === 'linux')(
  'the second signal ends a process at once, although its disk hangs',
  async () => {
    const { cluster, leader, produce, hang } = await start('n1');
    hang();
    produce(leader).catch(() => {
      // The node ends before the record is on its disk.
    });
    await until('the disk hangs', async () => {
      const { commitlog_raft_last_index: last, commitlog_raft_commit_index: commit } = await cluster.gauges(leader);
      return last! > commit!;
    });
    const ended = once(leader.process!, 'exit');
    leader.process!.kill('SIGTERM');
    await until('the node stops', async () => (await readFile(cluster.logPath(leader), 'utf8')).includes('"stopping"'));
    leader.process!.kill('SIGTERM');
    expect(await ended).toEqual([null, 'SIGTERM']);
    expect(await readFile(cluster.logPath(leader), 'utf8')).not.toContain('does the disk hang?');
  },
);
