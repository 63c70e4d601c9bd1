import type { Commitlog, CommitlogError } from '@commitlog/client';
import type { SeededRandom } from '@commitlog/simulation';
import type { Numbered } from '../../../load/ledger.js';
import { pause } from '../../../load/load.js';
import type { Action, Part, World } from '../actor.js';
import type { PromisedLog } from '../model.js';

const place = 'backup';

/** Scheduled backups, and logs that are purged by mistake and restored under running programs. */
export async function backups(world: World): Promise<Part> {
  const { model, operator } = world;
  const logs = [model.orders, model.customers];
  const client = await world.connect();
  let runs = 0;
  // A run that removes old points must have every log, or it may remove the last copy of one. So
  // only the other runs overlap with a deletion.
  let pruning: Promise<boolean> | undefined;
  const backUp = async (): Promise<boolean> => {
    const promises = logs.map((log) => log.beginBackup());
    runs += 1;
    const prunes = runs % 2 === 0 && !logs.some(({ absence }) => absence.wasSince(performance.now()));
    const run = operator.command(['backup', place, ...(prunes ? ['--keep-within', '1min'] : [])]);
    if (prunes) pruning = run;
    const hasSucceeded = await run;
    if (hasSucceeded) for (const keep of promises) keep();
    return hasSucceeded;
  };
  await world.writers.acknowledgeAll();
  if (!(await backUp())) throw new Error('expected a first backup');
  const restoreOf = (log: PromisedLog): Action => ({
    name: `purge and restore ${log.name}`,
    everyMs: 70_000,
    run: (random) =>
      log.turns.take(async () => {
        await pruning;
        await log.absence.during(() => purgeAndRestore(world, client, log, random));
      }),
  });
  return { actions: [{ name: 'backup', everyMs: 10_000, run: backUp }, ...logs.map(restoreOf)] };
}

/** The effect of the restore is also judged by all programs of the log. */
async function purgeAndRestore(
  { operator, cluster }: World,
  client: Commitlog<Numbered>,
  log: PromisedLog,
  random: SeededRandom,
): Promise<void> {
  const exists = async (): Promise<boolean> => {
    try {
      return Boolean(await client.logs.describe(log.name));
    } catch (error) {
      if ((error as CommitlogError).code === 'LOG_NOT_FOUND') return false;
      throw error;
    }
  };
  const isPurged = async (): Promise<boolean> => {
    for await (const _deleted of client.logs.list({ prefix: log.name, deleted: true })) return false;
    return true;
  };
  const must = async (args: readonly string[], effect: () => Promise<boolean>): Promise<void> => {
    if (!(await operator.command(args, effect))) throw new Error(`cannot go on without ${args.join(' ')}`);
  };
  await must(['log', 'delete', log.name, '--yes'], async () => !(await exists()));
  log.giveUpSinceBackup();
  await must(['log', 'purge', log.name, '--yes'], isPurged);
  await pause(random.below(8000), cluster.stopped);
  log.announceRestore();
  await must(['log', 'restore', log.name, '--from', place], exists);
}
