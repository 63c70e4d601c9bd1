import { deepStrictEqual } from 'node:assert';
import { protocolNumbers } from '@commitlog/api/peer';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { judge } from '../faults/judge.js';
import { RecordedLoad } from '../faults/recorded-load.js';
import { crashAndReplace } from './journal-crash.js';
import { NumericConcurrency } from './numeric-concurrency.js';
import type { BackedUpData } from './old-backup.js';
import { currentRelease, protocolOf } from './release.js';
import { replace, startAllWith, statusOf } from './replacement.js';
import { SharedKeys } from './shared-keys.js';
import { Transactions } from './transactions.js';
import { WorkerProgress } from './worker-progress.js';
import { requireProducersKnown, type WrittenData } from './written-data.js';

export interface RollbackSettings {
  /** The directory of the release that all nodes run before and afterwards. */
  readonly release: string;
  readonly written: WrittenData;
  /** This release changes these, and the old one continues with them. */
  readonly data: readonly BackedUpData[];
}

/**
 * Runs this release on all nodes under load, with `upgrade.finalize: manual`, and takes it back. If
 * the old release has a journal, each release also starts once on the journals of the other.
 *
 * @throws Error if the old release does not serve everything again
 */
export async function upgradeAndRollBack(
  cluster: ProcessCluster,
  { release, written, data }: RollbackSettings,
  say: (step: string) => void,
): Promise<void> {
  const protocol = await protocolOf(release);
  const hasJournal = protocol >= protocolNumbers.journal;
  say(`all nodes run this release${hasJournal ? ' after a crash' : ''}, and keep the protocol number`);
  await (hasJournal ? crashAndReplace(cluster, release, currentRelease) : upgradeAtOnce(cluster));
  for (const each of data) await each.work();
  const handedBack = await writeForOldRelease(cluster, release);
  if (hasJournal) {
    say('all nodes go back after a crash, and are upgraded again');
    await crashAndReplace(cluster, currentRelease, release);
    for (const each of handedBack) await each.work();
    await upgradeAtOnce(cluster);
  }
  const load = await RecordedLoad.onDefault(cluster, { writers: 4, recordsPerBatch: 10 });
  await load.acknowledge(1000);
  deepStrictEqual((await statusOf(cluster)).protocol, protocol, 'expected the old protocol number');
  const leader = await cluster.leader(3);
  for (const [at, node] of [leader, ...cluster.nodes.filter((each) => each !== leader)].entries()) {
    const signal = at === 1 ? 'SIGTERM' : 'SIGKILL';
    say(`${node.name} goes back after ${signal}`);
    await replace(cluster, node, release, written, signal);
    await load.acknowledge(100);
  }
  await load.stop();
  say('the old release continues');
  await load.collect();
  const { passed, problems } = judge(load.history);
  if (!passed) throw new Error(`the rollback has failed: ${problems.join('; ')}`);
  await requireProducersKnown(cluster, written);
  for (const each of handedBack) await each.finish();
  for (const each of data) await each.work();
}

/** This release leaves work unfinished, which the old one must complete. */
async function writeForOldRelease(cluster: ProcessCluster, release: string): Promise<BackedUpData[]> {
  const protocol = await protocolOf(release);
  const back = { from: currentRelease, to: release };
  const data: BackedUpData[] = [await WorkerProgress.write(cluster, { name: 'rolled-back', ...back })];
  if (protocol >= protocolNumbers.groupShares)
    data.push(await SharedKeys.write(cluster, { name: 'rolled-back-shares', ...back }));
  if (await NumericConcurrency.concerns(release))
    data.push(await NumericConcurrency.write(cluster, release, 'rolled-back-numeric'));
  if (protocol >= protocolNumbers.transactions) {
    const transactions = await Transactions.write(cluster, { name: 'rolled-back-transfers', ...back });
    await transactions.open();
    data.push(transactions);
  }
  return data;
}

/** This is quicker than the rolling upgrade, which is tested later. */
async function upgradeAtOnce(cluster: ProcessCluster): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => cluster.signal(node, 'SIGTERM')));
  await startAllWith(cluster, currentRelease);
}
