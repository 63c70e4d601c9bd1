import type { Commitlog, LogDescription, Logs } from '@commitlog/client';
import { confirmName } from '../confirmation.js';
import { warnOfWaitingLanes } from '../groups/growth-warning.js';
import type { Invocation } from '../invocation.js';
import { awaitChange, pause } from '../pause.js';
import { unconfirmedOf, unconfirmedText } from '../presentation/log-descriptions.js';

export interface GrowthOptions {
  readonly partitions?: number | undefined;
  readonly unordered?: boolean | undefined;
  readonly yes?: boolean;
}

/** Longer than an election. */
const confirmationMsMax = 5000;
const checkEveryMs = 200;

/**
 * Checks that a log can grow, says what that means for its users, and asks.
 *
 * @throws CommitlogError if it cannot; CommandError unless the user agrees
 */
export async function confirmGrowth(
  name: string,
  { partitions = 0, unordered, yes = false }: GrowthOptions,
  { logs, groups }: Pick<Commitlog, 'logs' | 'groups'>,
  { world }: Invocation,
): Promise<void> {
  const answerTo = <T>(question: Promise<T>): Promise<T> =>
    awaitChange(question, world.interruption(), 'nothing was changed');
  const { partitions: before = 0 } = await answerTo(logs.change(name, { partitions, unordered, dryRun: true }));
  if (before === partitions) return;
  const order =
    partitions % before === 0
      ? "The SDK's consumer groups keep each key in order. Kafka's clients get no order across the change."
      : `${partitions} is no multiple of ${before}, so any consumer can get a key's new records before its earlier ones.`;
  world.err.write(`"${name}" grows from ${before} to ${partitions} partitions. No record moves, and this cannot be undone.
${order}
Access rules and tokens that name single partitions do not cover the new ones.
Programs that use the SDK follow the change.
`);
  await answerTo(warnOfWaitingLanes(groups, { name, partitions: before }, { world }));
  if (!yes) await answerTo(confirmName(name, 'log', world, 'grow'));
}

/** Waits for the partitions to confirm a growth. Warns of late ones, and returns their names. */
export async function awaitGrowth(
  { name }: LogDescription,
  logs: Logs,
  { world }: Invocation,
): Promise<readonly string[]> {
  const { clock } = world;
  const untilMs = clock.monotonicMs() + confirmationMsMax;
  for (;;) {
    const unconfirmed = unconfirmedOf(await logs.describe(name));
    if (unconfirmed.length === 0) return [];
    if (clock.monotonicMs() >= untilMs) {
      world.err.write(
        `commitlog: warning: ${unconfirmedText(unconfirmed)}. To check again: commitlog log describe ${name}\n`,
      );
      return unconfirmed;
    }
    await pause(checkEveryMs, clock, world.interruption());
  }
}
