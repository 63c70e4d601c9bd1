import { deepStrictEqual } from 'node:assert';
import type { Commitlog } from '@commitlog/client';
import { judge } from '../faults/judge.js';
import { RecordedLoad } from '../faults/recorded-load.js';
import { crashWithJournals, requireReplayed } from './journal-crash.js';
import { NumericConcurrency } from './numeric-concurrency.js';
import { currentRelease } from './release.js';
import { replace, startAllWith, statusOf, stopAll } from './replacement.js';
import { SharedKeys } from './shared-keys.js';
import type { StoredData, Writer } from './stored-data.js';
import { Transactions } from './transactions.js';
import { WorkerProgress } from './worker-progress.js';
import { requireProducersKnown, type WrittenData } from './written-data.js';

export interface RollbackSettings {
  /** The release that all nodes run before and afterwards. */
  readonly writer: Writer;
  readonly written: WrittenData;
  /** This release changes these, and the old one continues with them. */
  readonly data: readonly StoredData[];
  /** The SDK of this release. */
  readonly current: Commitlog;
}

/**
 * Runs this release on all nodes under load, without finalizing, and takes it back. Each release
 * also starts once on the journals of the other.
 *
 * @throws Error if the old release does not serve everything again
 */
export async function upgradeAndRollBack(
  { writer, written, data, current }: RollbackSettings,
  say: (step: string) => void,
): Promise<void> {
  const { cluster, release, protocol, client: old } = writer;
  const forward = { successor: current, all: [old, current] };
  const back = { successor: old, all: [current, old] };
  const crashAndReplace = async (from: string, to: string): Promise<void> => {
    const journaled = await crashWithJournals(cluster, from);
    await startAllWith(cluster, to);
    await requireReplayed(current, journaled);
  };

  say('all nodes run this release after a crash, and keep the protocol number');
  await crashAndReplace(release, currentRelease);
  for (const each of data) await each.work(forward);
  const handedBack = await writeForOldRelease(writer, current);
  say('all nodes go back after a crash, and are upgraded again');
  await crashAndReplace(currentRelease, release);
  for (const each of handedBack) await each.work(back);
  // This is quicker than the rolling upgrade, which is tested later.
  await stopAll(cluster);
  await startAllWith(cluster, currentRelease);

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
  for (const each of handedBack) await each.finish(back);
  for (const each of data) await each.work(forward);
}

/** This release leaves work unfinished, which the old one must complete. */
async function writeForOldRelease(old: Writer, current: Commitlog): Promise<StoredData[]> {
  const writer = { ...old, release: currentRelease, client: current };
  const data: StoredData[] = [
    await WorkerProgress.write(writer, 'rolled-back'),
    await SharedKeys.write(writer, 'rolled-back-shares'),
  ];
  if (NumericConcurrency.concerns(old.protocol)) data.push(await NumericConcurrency.write(old, 'rolled-back-numeric'));
  const transactions = await Transactions.write(writer, 'rolled-back-transfers');
  await transactions.open(current);
  return [...data, transactions];
}
