import { deepStrictEqual } from 'node:assert';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { judge } from '../faults/judge.js';
import { Load } from '../faults/load.js';
import type { BackedUpData } from './old-backup.js';
import { currentRelease, programOf, protocolOf } from './release.js';
import { replace, statusOf, untilAnswers } from './replacement.js';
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
 * Runs this release on all nodes under load, with `upgrade.finalize: manual`, and takes it back.
 *
 * @throws Error if the old release does not serve everything again
 */
export async function upgradeAndRollBack(
  cluster: ProcessCluster,
  { release, written, data }: RollbackSettings,
  say: (step: string) => void,
): Promise<void> {
  say('all nodes run this release, and keep the protocol number');
  await upgradeAtOnce(cluster);
  for (const each of data) await each.work();
  const progress = await WorkerProgress.write(cluster, { name: 'rolled-back', from: currentRelease, to: release });
  const load = await Load.start(cluster, { writers: 4, recordsPerBatch: 10 });
  await load.acknowledge(1000);
  deepStrictEqual((await statusOf(cluster)).protocol, await protocolOf(release), 'expected the old protocol number');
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
  await progress.finish();
  for (const each of data) await each.work();
}

/** This is quicker than the rolling upgrade, which is tested later. */
async function upgradeAtOnce(cluster: ProcessCluster): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => cluster.signal(node, 'SIGTERM')));
  for (const node of cluster.nodes) node.program = programOf(currentRelease);
  await cluster.startAll();
  for (const node of cluster.nodes) await untilAnswers(cluster, node);
}
