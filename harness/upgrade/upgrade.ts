import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ApiError, adminV1, logV1 } from '@commitlog/api';
import { peerProtocol, protocolNumbers } from '@commitlog/api/peer';
import { canStartS3Server, createS3Server, type S3Server } from '@commitlog/bucket/test-server';
import { recordBytesMaxLargest } from '@commitlog/record';
import { type NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { type Judgement, judge } from '../faults/judge.js';
import { RecordedLoad } from '../faults/recorded-load.js';
import { isCaughtUp } from '../faults/stage.js';
import { AgedCarrier } from './aged-carrier.js';
import { BucketData } from './bucket-data.js';
import { GrownLog } from './grown-log.js';
import { KeyedData } from './keyed-data.js';
import { checkLocks } from './locks.js';
import { MixedGroup } from './mixed-group.js';
import { NamedLogs } from './named-logs.js';
import { NumericConcurrency } from './numeric-concurrency.js';
import { type BackedUpData, backUp, requireRestored } from './old-backup.js';
import { PartitionedLog } from './partitioned-log.js';
import { Quotas } from './quotas.js';
import { currentRelease, programOf, protocolOf, runnableRelease, runRelease } from './release.js';
import { replace, statusOf } from './replacement.js';
import { RestorePoints } from './restore-points.js';
import { upgradeAndRollBack } from './rollback.js';
import { SdkClient } from './sdk-client.js';
import { SharedKeys } from './shared-keys.js';
import { Transactions } from './transactions.js';
import { WorkerProgress } from './worker-progress.js';
import { requireProducersKnown, type WrittenData, writeData } from './written-data.js';

export interface UpgradeResult extends Judgement {
  /** The released commit that the cluster was upgraded from. */
  readonly from: string;
  /** The longest time without an acknowledgement while nodes were replaced. */
  readonly longestPauseMs: number;
  /** What happens to a node that goes back to the old release. */
  readonly wayBack: { readonly duringUpgrade: string; readonly afterUpgrade: string };
}

export interface UpgradeSettings {
  /** The released commit that creates the cluster. */
  readonly commit: string;
  /** An empty directory. */
  readonly dir: string;
  /** Leaves out the changes to each kind of data just before and after a complete rollback. */
  readonly isShort: boolean;
}

/** What an upgrade starts from. */
interface Origin extends UpgradeSettings {
  /** The directory of the runnable release. */
  readonly release: string;
  /** Stores the release's archive and backup. */
  readonly server: S3Server | undefined;
  /** Whether the nodes have `upgrade.finalize: manual`, and are all rolled back once. */
  readonly isManual: boolean;
}

/** The protocol number of release 0.3.0. Upgrades from earlier ones test the automatic way. */
const manualFrom = 16;

/**
 * Has a released commit found a cluster and write data, and upgrades that cluster one node at a
 * time, under load.
 *
 * @throws Error when something is not as it should be, apart from what the judgement tells
 */
export async function upgradeFrom(settings: UpgradeSettings, say: (step: string) => void): Promise<UpgradeResult> {
  const { commit } = settings;
  say(`making ${commit} runnable`);
  const release = await runnableRelease(commit);
  await checkLocks(release, join(settings.dir, 'locked'));
  const isManual = (await protocolOf(release)) >= manualFrom;
  const server = await s3ServerFor(release);
  try {
    return await upgradeCluster({ ...settings, release, server, isManual }, say);
  } finally {
    await server?.close();
  }
}

/** The server warms up while the cluster starts. `undefined` if the release cannot use a bucket. */
async function s3ServerFor(release: string): Promise<S3Server | undefined> {
  if ((await protocolOf(release)) < protocolNumbers.archive) return undefined;
  if (canStartS3Server()) return await createS3Server();
  console.log('skipped the upgrade of an archived log and of a backup in a bucket: their S3 server needs micromamba');
  return undefined;
}

async function upgradeCluster(origin: Origin, say: (step: string) => void): Promise<UpgradeResult> {
  const { commit, dir, release, server, isManual } = origin;
  const protocol = await protocolOf(release);
  const hasKafka = protocol >= protocolNumbers.compaction;
  // Only the aged carrier needs HTTP.
  const hasHttp = protocol >= protocolNumbers.growth;
  const flags = ['--segment-max-bytes', '1 MiB'];
  const cluster = await ProcessCluster.create({
    dir,
    program: programOf(release),
    flags,
    hasKafka,
    hasHttp,
    hasTokens: hasHttp,
    environment: {
      // The first release refuses a variable that it does not know.
      COMMITLOG_BOOTSTRAP_WAIT: undefined,
      ...(server && { ...server.environment, COMMITLOG_ARCHIVE_URL: server.newUrl() }),
      // A release without this setting ignores the variable, but would refuse the flag.
      ...(isManual && { COMMITLOG_UPGRADE_FINALIZE: 'manual' }),
    },
  });
  try {
    await cluster.start(...cluster.nodes);
    say(`${commit} writes data`);
    const written = await writeData(cluster);
    return { from: commit, ...(await underLoad(cluster, origin, written, say)) };
  } finally {
    await cluster.stop();
  }
}

async function underLoad(
  cluster: ProcessCluster,
  origin: Origin,
  written: WrittenData,
  say: (step: string) => void,
): Promise<Omit<UpgradeResult, 'from'>> {
  const { release, isManual, isShort } = origin;
  const named = (await statusOf(cluster)).store && new NamedLogs(cluster, release);
  await named?.write();
  const leader = await cluster.leader(3);
  // The leader last: until then, an old leader serves new followers.
  const [first, ...others] = [...cluster.nodes.filter((node) => node !== leader), leader];
  const { backedUp, carrier, bucket } = await writeAndBackUp(cluster, origin, first!, say);
  if (isManual) {
    const data = isShort ? [] : [...backedUp, ...(bucket ? [bucket] : [])];
    await upgradeAndRollBack(cluster, { release, written, data }, say);
    await runRelease(cluster, release, `cluster transfer ${leader.name}`);
  }
  const group = named && (await MixedGroup.start(cluster, release));
  const partitioned = named && (await PartitionedLog.start(cluster, release));
  const load = await RecordedLoad.onDefault(cluster, { writers: 4, recordsPerBatch: 10 });
  const clients = [
    await SdkClient.start('the old SDK', release, cluster, load.history),
    await SdkClient.start('the new SDK', currentRelease, cluster, load.history),
  ];
  // Otherwise the old release reads everything that this one stores.
  const isNumberRaised = ((await statusOf(cluster)).protocol ?? 0) < peerProtocol.max;
  const beganMs = performance.now();
  say(`${first!.name} runs this release`);
  await replace(cluster, first!, currentRelease, written);
  await named?.useMixed();
  await group?.work();
  await partitioned?.work();
  for (const data of backedUp) await data.work();
  await bucket?.work();
  if (!isManual) {
    say(`${first!.name} goes back, and is upgraded again`);
    await replace(cluster, first!, release, written);
    await replace(cluster, first!, currentRelease, written);
  }
  for (const node of others) {
    if (node === leader) await carrier?.copy();
    say(`${node.name} runs this release`);
    await replace(cluster, node, currentRelease, written);
    await load.acknowledge(100);
  }
  const longestPauseMs = Math.round(load.longestPauseMs(beganMs));
  say('the cluster uses the new protocol number');
  await requireProducersKnown(cluster, written);
  if (isManual && isNumberRaised) await runRelease(cluster, currentRelease, 'cluster finalize');
  await until(
    'the highest protocol number is in use',
    async () => (await statusOf(cluster)).protocol === peerProtocol.max,
  );
  await until('every node votes in the key-value store', async () => (await statusOf(cluster)).store?.voters === 3);
  await group?.finish();
  await partitioned?.finish();
  for (const data of backedUp) await data.finish();
  if (await NumericConcurrency.concerns(release))
    await (await NumericConcurrency.write(cluster, release, 'numeric-final')).finish();
  // Of the old SDK's readers, none can read what comes now.
  for (const client of clients) await client.stop();
  let afterUpgrade = 'the old release serves again';
  if (isNumberRaised) {
    const { recordBytesMax = 0 } = await statusOf(cluster);
    if (recordBytesMax < recordBytesMaxLargest) await raiseRecordLimit(cluster, load);
    afterUpgrade = await refusalOf(cluster, others[0]!, release);
  } else {
    await replace(cluster, first!, release, written);
    await replace(cluster, first!, currentRelease, written);
  }
  await load.acknowledge(100);
  await load.stop();
  await load.collect();
  const judgement = judge(load.history);
  if (bucket !== undefined) {
    // Under load, this would take several times as long.
    say('this release continues the archive and the backup in the bucket');
    await bucket.finish();
  }
  say('this release checks the logs, and restores the backups in directories');
  await named?.requireWhole();
  if (backedUp.length > 0) await requireRestored(cluster, bucket ? [...backedUp, bucket] : backedUp);
  say('the log has no work, and sleeps');
  await requireSleep(cluster);
  const errors = clients.flatMap((client) => client.errors);
  return {
    ...judgement,
    passed: judgement.passed && errors.length === 0,
    problems: [...judgement.problems, ...errors],
    longestPauseMs,
    wayBack: { duringUpgrade: 'the old release serves again', afterUpgrade },
  };
}

interface OldData {
  readonly backedUp: readonly BackedUpData[];
  readonly carrier?: AgedCarrier | undefined;
  /** Not in `backedUp`, because it is finished after the load has stopped. */
  readonly bucket?: BucketData | undefined;
}

/** The old release writes the kinds of data that it supports. @param first is upgraded first */
async function writeAndBackUp(
  cluster: ProcessCluster,
  { release, server }: Origin,
  first: NodeProcess,
  say: (step: string) => void,
): Promise<OldData> {
  const protocol = await protocolOf(release);
  if (protocol < protocolNumbers.compaction) return { backedUp: [] };
  const backedUp: BackedUpData[] = [await KeyedData.write(cluster, release)];
  let carrier: AgedCarrier | undefined;
  if (protocol >= protocolNumbers.growth) {
    carrier = await AgedCarrier.write(cluster, release, first);
    backedUp.push(carrier, await GrownLog.write(cluster, release));
  }
  let bucket: BucketData | undefined;
  if (protocol >= protocolNumbers.groupProgress) {
    say('workers of the old release save their progress');
    backedUp.push(await WorkerProgress.write(cluster, { name: 'jobs', from: release, to: currentRelease }));
  }
  let transactions: Transactions | undefined;
  if (protocol >= protocolNumbers.transactions) {
    say('the old release writes transactions, shared keys, quotas and restore points');
    const forward = { from: release, to: currentRelease };
    transactions = await Transactions.write(cluster, { name: 'transfers', ...forward });
    backedUp.push(
      // They end before the restore points continue, because a backup waits for open ones.
      transactions,
      await SharedKeys.write(cluster, { name: 'shares', ...forward }),
      await Quotas.write(cluster, release),
      await RestorePoints.write(cluster, release),
    );
  }
  if (await NumericConcurrency.concerns(release))
    backedUp.push(await NumericConcurrency.write(cluster, release, 'numeric'));
  if (server !== undefined) {
    say('the old release archives a log, and backs up to the bucket');
    bucket = await BucketData.write(cluster, release, server);
  }
  say('the old release backs up to a directory');
  await backUp(cluster, release);
  await transactions?.open();
  return { backedUp, carrier, bucket };
}

/** Larger records are refused before the limit is raised, and taken after it. */
async function raiseRecordLimit(cluster: ProcessCluster, { history }: RecordedLoad): Promise<void> {
  const client = 'large records';
  const value = `${client} 0`;
  const produce = async (): Promise<bigint> => {
    const record = { value: Buffer.from(value.padEnd(recordBytesMaxLargest, '.')), offset: 0n, term: 0n, type: 0 };
    const log = cluster.client(await cluster.leader(), logV1.LogDefinition);
    return (await log.produce({ log: '', record }, { timeoutMs: 60_000 })).offset;
  };
  const refused = await produce().catch((error: unknown) => error);
  if (!(refused instanceof ApiError && refused.code === 'MESSAGE_TOO_LARGE')) {
    throw new Error('a record over 1 MiB was not refused before the limit was raised', { cause: refused });
  }
  const admin = cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition);
  await admin.setRecordLimit({ recordBytesMax: recordBytesMaxLargest });
  const startMs = performance.now();
  const offset = Number(await produce());
  const endMs = performance.now();
  history.push({ kind: 'append', client, value, startMs, endMs, outcome: 'acknowledged', offset });
}

/** A log without work sleeps on all nodes, and takes an append at once. */
async function requireSleep(cluster: ProcessCluster): Promise<void> {
  await until('the log sleeps', async () => {
    const gauges = await Promise.all(cluster.running.map((node) => cluster.gauges(node)));
    return gauges.every(({ commitlog_raft_sleeping_groups: sleeping = 0 }) => sleeping > 0);
  });
  const log = cluster.client(await cluster.leader(), logV1.LogDefinition);
  const record = { value: Buffer.from('awake'), offset: 0n, term: 0n, type: 0 };
  await log.produce({ log: '', record }, { timeoutMs: 10_000 });
}

/** What the old release says when it is started on the data of an upgraded cluster. */
async function refusalOf(cluster: ProcessCluster, node: NodeProcess, release: string): Promise<string> {
  await cluster.signal(node, 'SIGTERM');
  node.program = programOf(release);
  await cluster.spawn(node);
  await until(`the old release refuses to start on ${node.name}`, async () => node.process === undefined);
  const lines = (await readFile(cluster.logPath(node), 'utf8')).split('\n');
  const refusal = lines.findLast((line) => line.includes('IDENTITY'));
  if (refusal === undefined) throw new Error(`${node.name} ended without saying why: ${lines.slice(-5).join('\n')}`);
  node.program = programOf(currentRelease);
  await cluster.start(node);
  await until(`${node.name} is back`, () => isCaughtUp(cluster, node.name));
  return refusal;
}
