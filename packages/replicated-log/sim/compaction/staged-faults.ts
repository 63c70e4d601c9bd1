import type { Cluster } from '@commitlog/simulation/cluster';
import type { Checks } from './checked-read.js';
import type { CompactedMember } from './member.js';
import { tagPattern } from './writer.js';

/*
 * Faults that must hit one moment of a run, which random ones rarely do. Each begins in a healed
 * cluster of several members, and heals it again.
 */

interface Stage extends Checks {
  readonly cluster: Cluster<CompactedMember>;
  /** Each of these lets time pass until it is done. */
  readonly compact: () => Promise<void>;
  readonly write: () => Promise<void>;
}

/** Readers usually find damage first. Here a run does. */
export async function damageHistory({ model, cluster, compact }: Stage): Promise<void> {
  const tag = [...model.fold(model.firstOffset, model.endOffset).values()].join().match(tagPattern)?.[0];
  const disk = cluster.leader?.disk;
  if (tag === undefined || disk === undefined) return;
  const segments = disk.paths().filter((path) => path.endsWith('.log'));
  for (const path of segments.slice(0, -1)) {
    const at = Buffer.from(disk.bytesOf(path)).indexOf(tag);
    if (at >= 0) disk.flipBit(path, 8 * at);
  }
  await compact();
}

/**
 * A follower's disk fills up during a run, if possible just after a checkpoint. It gets the
 * snapshot of the switch before the switch itself, and may start again with both.
 */
export async function fillFollower({ world, cluster, write }: Stage): Promise<void> {
  const { leader } = cluster;
  const follower = world.random.pick(cluster.members.filter((member) => member !== leader));
  await write();
  await cluster.converge();
  const before = follower.log?.describe();
  const hasCheckpoint = (): boolean => follower.log?.describe().segments !== before?.segments;
  await beginSlowRun(leader, world);
  while (leader?.isCompacting && !hasCheckpoint()) await write();
  follower.disk.capacityBytes = follower.disk.usedBytes;
  await world.until(() => leader?.isCompacting !== true, 3000);
  // A further run would replace a wrong history before it is read.
  leader?.delayCopies(5000);
  await cluster.until(() => follower.log?.describe().firstIndex !== before?.firstIndex, 4000);
  if (world.random.chance(0.5)) await follower.kill();
  await cluster.healAndConverge([]);
}

/** A member starts with a damaged snapshot. If it refuses to, it is replaced. */
export async function damageSnapshot(decaying: CompactedMember, cluster: Stage['cluster']): Promise<void> {
  await decaying.kill();
  decaying.flipBitOf(decaying.disk.paths().filter((path) => path.endsWith('/SNAPSHOT')));
  await cluster.healAndConverge([]);
}

/** The leader loses power during a run. The next one must compact the log. */
export async function cutLeaderPower({ world, cluster, compact }: Stage): Promise<void> {
  const { leader } = cluster;
  await beginSlowRun(leader, world);
  await leader?.cutPower();
  await cluster.healAndConverge([]);
  await compact();
}

async function beginSlowRun(leader: CompactedMember | undefined, world: Stage['world']): Promise<void> {
  leader?.delayCopies(1500);
  void leader?.ask(
    (log) => log.compact(),
    (error): error is Error => error instanceof Error,
  );
  await world.until(() => leader?.isCompacting === true, 200);
}
