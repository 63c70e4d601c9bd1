import { partitionName } from '@commitlog/api';
import type { Groups } from '@commitlog/client';
import { TaskLimit } from '@commitlog/runtime';
import { shellArgument } from '@commitlog/runtime/internal';
import type { Invocation } from '../invocation.js';
import { waitingText } from './log-status.js';

/** Number of groups that are described at a time. */
const concurrentMax = 16;

/** A new partition waits for all earlier records of its ancestor, also for one that is delayed. */
export async function warnOfWaitingLanes(
  groups: Groups,
  { name, partitions }: { readonly name: string; readonly partitions: number },
  { world }: Pick<Invocation, 'world'>,
): Promise<void> {
  const names = new Set(Array.from({ length: partitions }, (_, at) => partitionName(name, at)));
  const check = async (group: string): Promise<void> => {
    const { logs } = await groups.describe(group, { lag: false });
    const lanes = logs.reduce((sum, { log, waitingLanes = 0 }) => sum + (names.has(log) ? waitingLanes : 0), 0);
    if (lanes === 0) return;
    world.err.write(
      `commitlog: warning: group "${group}" has ${waitingText(lanes)} in "${name}". If it keeps the order of keys, it processes no keys that move out of those partitions until these records are finished. See: commitlog group describe ${shellArgument(group)}\n`,
    );
  };
  // The warning is only advice, so a failure must not prevent the growth.
  let isComplete = true;
  const failed = (): void => {
    isComplete = false;
  };
  const limit = new TaskLimit(concurrentMax);
  const checks: Promise<void>[] = [];
  try {
    for await (const group of groups.list()) checks.push(limit.run(() => check(group.name)).catch(failed));
  } catch {
    failed();
  }
  await Promise.all(checks);
  if (!isComplete) world.err.write('commitlog: warning: not all groups could be checked for pending retries\n');
}
