import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import type { S3Server } from '@commitlog/bucket/test-server';
import type { Commitlog } from '@commitlog/client';
import { runCommand } from '../../cluster/command-line.js';
import { leaderOf } from '../../cluster/log-leader.js';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { restoreCluster } from '../../cluster/restore.js';
import { connectSdk } from '../../cluster/sdk.js';
import { eventually, until, within } from '../../cluster/waiting.js';
import { type Counts, combine, isClean } from '../../load/checker.js';
import { LargeLog } from './large-log.js';

/** The counts are those of the worst reader. */
export interface BucketOutcome extends Counts {
  readonly acknowledged: number;
  readonly archivedBytes: number;
  /** The size of each node's disk. */
  readonly diskBytes: number;
  /** Acknowledged records that the restored cluster serves. */
  readonly restored: number;
  readonly passed: boolean;
}

export interface BucketSetup {
  readonly server: S3Server;
  /** The nodes' `archive.url`. */
  readonly url: string;
  readonly diskBytes: number;
}

interface BucketStage extends BucketSetup {
  readonly cluster: ProcessCluster;
  readonly client: Commitlog;
  readonly log: LargeLog;
}

const stepMsMax = 240_000;

/**
 * Grows a log until its archive has five times the size of a disk, through kills, a replaced disk
 * and an outage of the bucket. The cluster is then restored from a backup in the bucket.
 *
 * @param cleanups receives the functions that end what this one has started
 */
export async function runBucket(
  cluster: ProcessCluster,
  setup: BucketSetup,
  cleanups: (() => Promise<void>)[],
): Promise<BucketOutcome> {
  const { server, url, diskBytes } = setup;
  const { environment } = server;
  const log = new LargeLog();
  const connect = async (): Promise<Commitlog> => {
    await cluster.untilAllVote();
    const connected = await connectSdk(cluster, { deadlineMs: 120_000 });
    cleanups.push(() => connected.close());
    return connected;
  };
  const beganMs = performance.now();
  const step = async <T>(what: string, work: Promise<T>): Promise<T> => {
    const result = await within(stepMsMax, what, work);
    const seconds = Math.round((performance.now() - beganMs) / 1000);
    console.error(`bucket, ${seconds} s: ${what} (${log.acknowledged} records, ${log.refused} refused appends)`);
    return result;
  };

  const [client] = await Promise.all([connect(), server.start()]);
  const stage = { ...setup, cluster, client, log };
  await client.logs.create(log.name, { replicas: 3, archive: { after: '1s' } });
  await step('appends without faults', log.grow(client, diskBytes));
  await step('a kill of the leader', crash(stage, [await leaderOf(cluster, log.name)]));
  await step('a replaced disk', replaceDisk(stage));
  await step('an outage of the bucket', loseBucket(stage));
  await step('a kill of all nodes', crash(stage, cluster.nodes));
  const archivedBytes = await step('an archive of five disks', growArchive(stage, 5 * diskBytes));
  const bySdk = await step('a read by the SDK', log.readBySdk(client));
  const byKafka = await step('a read by kafkajs', log.readByKafka(cluster));
  await client.close();

  const backup = server.newUrl();
  await step('a backup', runCommand(cluster, ['backup', backup], { environment }));
  await step('a restore', restoreCluster(cluster, backup, { flags: ['--archive', url], environment }));
  const ofRestored = await step('a read of the restored log', log.readBySdk(await connect()));

  const counts = combine([bySdk, byKafka, ofRestored], (all) => Math.max(...all));
  const { acknowledged } = log;
  const restored = acknowledged - ofRestored.lost;
  return { acknowledged, ...counts, archivedBytes, diskBytes, restored, passed: isClean(counts) };
}

/** Kills nodes while appends and uploads are running, and starts them again. */
async function crash({ cluster, client, log, diskBytes }: BucketStage, nodes: readonly NodeProcess[]): Promise<void> {
  const uploadedBytes = (): Promise<number> => cluster.total('commitlog_archive_uploaded_bytes_total');
  const before = await uploadedBytes();
  const restart = async (): Promise<void> => {
    await until('an object is uploaded', async () => (await uploadedBytes()) > before, { pauseMs: 200 });
    await Promise.all(nodes.map((node) => cluster.signal(node, 'SIGKILL')));
    await cluster.start(...nodes);
  };
  await Promise.all([log.grow(client, diskBytes), restart()]);
}

/** The log is already larger than the new disk, so its replica can only copy the local part. */
async function replaceDisk({ cluster, client, log, diskBytes }: BucketStage): Promise<void> {
  // With an empty disk, the first node would create another cluster.
  const node = cluster.node('n2');
  await cluster.signal(node, 'SIGKILL');
  await rm(cluster.dataDir(node.name), { recursive: true });
  await Promise.all([log.grow(client, diskBytes), cluster.start(node)]);
  await cluster.untilAllVote();
  // Appends need the new replica while another node is down.
  await eventually(() => runCommand(cluster, ['cluster', 'status']), { pauseMs: 1000 });
  const other = cluster.node('n3');
  await cluster.signal(other, 'SIGKILL');
  await log.grow(client, diskBytes / 16);
  await cluster.start(other);
}

/** Appends and local reads continue, the status warns, and an archived read skips no record. */
async function loseBucket({ cluster, client, log, server, diskBytes }: BucketStage): Promise<void> {
  const archivedBytes = (): Promise<number> => cluster.total('commitlog_archive_bytes');
  await server.stop();
  const archivedRead = log.records(client, 0);
  const firstRecord = archivedRead.next();
  // The failure is reported below.
  firstRecord.catch(() => {});
  let next = log.acknowledged;
  await log.grow(client, diskBytes / 5);
  const warns = async (): Promise<boolean> =>
    (await runCommand(cluster, ['cluster', 'status'])).includes('wait for the archive');
  await until('the status warns of the backlog', warns, { pauseMs: 2000 });
  for await (const { number } of log.records(client, next)) assert.equal(number, next++);
  assert.equal(next, log.acknowledged);

  const before = await archivedBytes();
  await server.start();
  assert.equal((await firstRecord).value?.number, 0);
  await archivedRead.return(undefined);
  await until('uploads resume', async () => (await archivedBytes()) > before, { pauseMs: 500 });
}

/** @returns the size that the archive has reached */
async function growArchive({ cluster, client, log, diskBytes }: BucketStage, bytesMin: number): Promise<number> {
  for (;;) {
    const { commitlog_archive_bytes: bytes = 0 } = await cluster.gauges(await leaderOf(cluster, log.name));
    if (bytes >= bytesMin) return bytes;
    await log.grow(client, diskBytes / 16);
  }
}
