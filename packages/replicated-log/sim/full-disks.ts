import { encodeBatch } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import { type Cluster, Violation, type World } from '@commitlog/simulation/cluster';
import { ask } from '../src/conformance/index.js';
import { ReplicatedLogError, type ServedLog } from '../src/index.js';
import type { Member } from './member.js';
import type { Plan } from './plan.js';

const withinMs = 15_000;

/**
 * Fills the disks of all members at the end of a run. Then there must be a leader, which confirms
 * reads, refuses records and accepts a trim. Once there is space, appends must succeed again.
 */
export async function fillTogether(
  cluster: Pick<Cluster<Member>, 'members' | 'until'>,
  { world, sometimes }: { readonly world: World<Plan>; readonly sometimes: Sometimes },
): Promise<void> {
  const { members } = cluster;
  world.trace('all disks full', {});
  const fill = (): void => {
    for (const { disk } of members) disk.capacityBytes = disk.usedBytes;
  };
  const call = async <T>(
    what: string,
    run: (log: ServedLog, signal: AbortSignal) => Promise<T>,
    isDone: (answer: unknown) => boolean,
  ) => {
    let isOver = false;
    let last: unknown;
    const calling = async (): Promise<void> => {
      for (const untilMs = world.nowMs + withinMs; world.nowMs < untilMs && !isOver; await world.wait(100)) {
        const leader = members.find((member) => member.isLeader);
        if (leader === undefined) continue;
        last = await ask(leader, run);
        isOver = isDone(last);
      }
    };
    let isReturned = false;
    calling().then(
      () => {
        isReturned = true;
      },
      (error: unknown) => world.violated('no exception', String((error as Error).stack)),
    );
    await cluster.until(() => isReturned, 2 * withinMs);
    if (!isOver) throw new Violation(what, `last answer: ${String(last)}; ${describe(members)}`);
  };
  // If only its leader has no space, the append may be in the log, and that leader cannot learn it.
  const append = (log: ServedLog, signal: AbortSignal): Promise<unknown> =>
    log.append(encodeBatch([{ value: Buffer.alloc(world.plan.valueBytesMax) }]), { signal });
  const isAppended = (answer: unknown): boolean =>
    typeof answer === 'object' && !(answer instanceof ReplicatedLogError);

  // Retention may free space again, so fill the disks before each attempt.
  await call(
    'a full disk refuses records',
    (log, signal) => {
      fill();
      return append(log, signal);
    },
    (answer) => codeOf(answer) === 'no-space',
  );
  await call(
    'a full disk serves reads',
    (log) => log.confirm().then(() => 'done'),
    (answer) => answer === 'done',
  );
  await call(
    'a full disk takes a trim',
    (log) => log.trim(log.endOffset),
    (answer) => typeof answer === 'number',
  );
  await world.pass(3000);
  if (members.some(({ isLeader, log }) => isLeader && log?.member.status.isRefusingData === false)) {
    sometimes.reached('a trim alone made room on full disks');
  }
  // Space on a majority of the disks is enough: one of these members must become the leader.
  const roomy = [...members];
  while (roomy.length > members.length / 2 + 1) roomy.splice(roomy.indexOf(world.random.pick(roomy)), 1);
  for (const { disk } of roomy) disk.capacityBytes = Number.POSITIVE_INFINITY;
  await call('appends come back once there is room', append, isAppended);
  for (const { disk } of members) disk.capacityBytes = Number.POSITIVE_INFINITY;
}

function codeOf(answer: unknown): string | undefined {
  return answer instanceof ReplicatedLogError ? answer.code : undefined;
}

function describe(members: readonly Member[]): string {
  return JSON.stringify(
    members.map(({ log, disk }) => ({ ...log?.member.status, freeBytes: disk.capacityBytes - disk.usedBytes })),
  );
}
