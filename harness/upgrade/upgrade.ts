import { rejects } from 'node:assert';
import { join } from 'node:path';
import { adminV1, logV1 } from '@commitlog/api';
import { peerProtocol } from '@commitlog/api/peer';
import { canStartS3Server, createS3Server, type S3Server } from '@commitlog/bucket/test-server';
import { recordBytesMaxLargest } from '@commitlog/record';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { upgradeWithFullStop } from './full-stop.js';
import { checkLocks } from './locks.js';
import { requireContinued, requireRestored } from './old-backup.js';
import { writeOldData } from './old-data.js';
import { connectRelease, currentRelease, programOf, protocolOf, runnableRelease, since } from './release.js';
import { statusOf } from './replacement.js';
import { type RollingResult, upgradeRolling } from './rolling.js';
import type { Clients } from './stored-data.js';
import { requireProducersKnown, writeData } from './written-data.js';

export interface UpgradeSettings {
  /** The released commit that creates the cluster. */
  readonly commit: string;
  /** An empty directory. */
  readonly dir: string;
  /** Leaves out the changes to each kind of data just before and after a complete rollback. */
  readonly isShort: boolean;
}

type Say = (step: string) => void;

/**
 * Has a released commit found a cluster, write data and back it up. Then upgrades that cluster, and
 * checks the data and the backup.
 *
 * @returns what the clients have seen, if the upgrade was a rolling one
 * @throws Error when something is not as it should be
 */
export async function upgradeFrom(settings: UpgradeSettings, say: Say): Promise<RollingResult | undefined> {
  const { commit, dir } = settings;
  say(`making ${commit} runnable`);
  const release = await runnableRelease(commit);
  const protocol = await protocolOf(release);
  await checkLocks(release, join(dir, 'locked'));
  await using cleanup = new AsyncDisposableStack();
  const server = cleanup.adopt(await s3ServerFor(protocol), (started) => started?.close());
  const cluster = cleanup.adopt(await clusterOf(release, dir, server), (created) => created.stop());
  await cluster.start(...cluster.nodes);

  say(`${commit} writes data, and backs it up`);
  const written = await writeData(cluster);
  const old = cleanup.adopt(await connectRelease(release, cluster), (client) => client.close());
  const writer = { cluster, release, protocol, client: old };
  const data = await writeOldData(writer, server);

  const isRolling = protocol >= peerProtocol.min;
  let result: RollingResult | undefined;
  if (isRolling) result = await upgradeRolling({ writer, written, data, isShort: settings.isShort }, say);
  else await upgradeWithFullStop({ writer, written, data }, say);

  say('this release checks the data, and continues with it');
  const current = cleanup.use(await connectRelease(currentRelease, cluster));
  const clients: Clients = { successor: current, all: isRolling ? [old, current] : [current] };
  await requireProducersKnown(cluster, written);
  for (const each of data) await each.finish(clients);
  await requireLargeRecords(cluster);
  say('this release restores the old backup');
  await requireRestored(cluster, written, data);
  if (protocol >= since.backups) await requireContinued(writer, written, current);
  say('the log has no work, and sleeps');
  await requireSleep(cluster);
  return result;
}

/** The server warms up while the cluster starts. `undefined` if the release cannot use a bucket. */
async function s3ServerFor(protocol: number): Promise<S3Server | undefined> {
  if (protocol < since.archive) return undefined;
  if (canStartS3Server()) return await createS3Server();
  console.log('skipped the upgrade of an archived log and of a backup in a bucket: their S3 server needs micromamba');
  return undefined;
}

async function clusterOf(release: string, dir: string, server: S3Server | undefined): Promise<ProcessCluster> {
  const protocol = await protocolOf(release);
  // Only the aged carrier needs HTTP.
  const hasHttp = protocol >= since.growth;
  return await ProcessCluster.create({
    dir,
    program: programOf(release),
    flags: ['--segment-max-bytes', '1 MiB'],
    hasKafka: protocol >= since.compaction,
    hasHttp,
    hasTokens: hasHttp,
    environment: {
      // The first release refuses a variable that it does not know.
      COMMITLOG_BOOTSTRAP_WAIT: undefined,
      ...(server && { ...server.environment, COMMITLOG_ARCHIVE_URL: server.newUrl() }),
    },
  });
}

/** A cluster of the first release keeps its limit of 1 MiB until an operator raises it. */
async function requireLargeRecords(cluster: ProcessCluster): Promise<void> {
  const { recordBytesMax = 0 } = await statusOf(cluster);
  if (recordBytesMax === recordBytesMaxLargest) return;
  const value = Buffer.alloc(recordBytesMaxLargest, '.');
  await rejects(produce(cluster, value), { code: 'MESSAGE_TOO_LARGE' });
  const admin = cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition);
  await admin.setRecordLimit({ recordBytesMax: recordBytesMaxLargest });
  await produce(cluster, value);
}

/** A log without work sleeps on all nodes, and takes an append at once. */
async function requireSleep(cluster: ProcessCluster): Promise<void> {
  await until('the log sleeps', async () => {
    const gauges = await Promise.all(cluster.running.map((node) => cluster.gauges(node)));
    return gauges.every(({ commitlog_raft_sleeping_groups: sleeping = 0 }) => sleeping > 0);
  });
  await produce(cluster, Buffer.from('awake'));
}

async function produce(cluster: ProcessCluster, value: Buffer): Promise<void> {
  const log = cluster.client(await cluster.leader(), logV1.LogDefinition);
  await log.produce({ log: '', record: { value, offset: 0n, term: 0n, type: 0 } }, { timeoutMs: 60_000 });
}
