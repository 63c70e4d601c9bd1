import type { NodeProcess } from '../../cluster/process-cluster.js';
import { losePower, restorePower, type Scenario, type Stage } from '../stage.js';

interface Fault {
  readonly of: 'leader' | 'follower' | 'all';
  readonly isPowerLoss: boolean;
}

const faults: readonly Fault[] = [
  { of: 'all', isPowerLoss: true },
  { of: 'leader', isPowerLoss: false },
  { of: 'follower', isPowerLoss: true },
  { of: 'leader', isPowerLoss: true },
  { of: 'follower', isPowerLoss: false },
];
/** How much of its copy a run has written at the fault. Each fault meets each of these. */
const shares = [0.5, 0.85, 0, 0.7];

/**
 * Kills and power losses while a log is compacted. A replica of Kafka that is away for longer than
 * tombstones are kept can revive deleted keys, so the first cycle has such a node, and a table.
 */
export const compaction: Scenario = {
  name: 'compaction',
  cycles: 20,
  needs: ['network', 'disks'],
  // A shortage of space would start runs of its own, and lift their rate.
  diskMebibytes: 192,
  // A run takes more than a second, so that the fault can meet it.
  flags: ['--compaction-rate', '1 MiB'],
  writers: 2,
  isSdk: true,
  hasReaders: false,
  hasCompaction: true,
  cycle: async (stage) => {
    const { number, compacted } = stage;
    // The first fault ends all streams, so the paused table gets no tombstone into its buffers.
    if (number === 1) compacted!.table.pause();
    await interruptRun(stage, faults[(number - 1) % faults.length]!, shares[(number - 1) % shares.length]!);
    if (number === 1) await missDeletions(stage);
    await compacted!.check(`cycle ${number}`);
  },
};

async function interruptRun(stage: Stage, { of, isPowerLoss }: Fault, share: number): Promise<void> {
  const { cluster, compacted, disturb } = stage;
  const { leader, done } = await compacted!.runAt(share);
  const one = of === 'leader' ? leader : followerOf(stage, leader);
  const nodes = of === 'all' ? cluster.nodes : [one];
  const restart = (): Promise<void> => (isPowerLoss ? restorePower(stage, nodes) : cluster.start(...nodes));
  await disturb(async () => {
    await (isPowerLoss ? losePower(stage, nodes) : cluster.signal(one, 'SIGKILL'));
    if (of === 'all') await restart();
  });
  if (of !== 'all') await restart();
  await done();
}

/** A node and the table return when the tombstones of keys that they have are gone. */
async function missDeletions(stage: Stage): Promise<void> {
  const { cluster, compacted } = stage;
  const away = followerOf(stage, await compacted!.leader());
  await cluster.signal(away, 'SIGKILL');
  await compacted!.deleteForGood();
  await cluster.start(away);
  compacted!.table.resume();
}

function followerOf({ cluster, number }: Stage, leader: NodeProcess): NodeProcess {
  return cluster.nodes.filter((node) => node !== leader)[number % 2]!;
}
