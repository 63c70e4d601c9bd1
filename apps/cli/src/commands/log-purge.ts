import type { LogDescription, Logs } from '@commitlog/client';
import { type Command, Option } from 'commander';
import { confirmName } from '../confirmation.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty } from '../kinds.js';
import { withClient } from '../log-client.js';
import { deletedSources, folded } from '../log-lists.js';
import { awaitChange } from '../pause.js';
import { forksText } from '../presentation/log-descriptions.js';
import { some } from '../presentation/quantity.js';

interface Selection {
  readonly id?: string;
  readonly prefix?: boolean;
}

interface PurgeOptions extends ConnectionOptions, Selection {
  readonly yes?: boolean;
}

type DeletedLog = Pick<LogDescription, 'name' | 'id' | 'archive'>;

/** Number of logs that are purged at the same time. */
const parallelMax = 100;

export function logPurgeCommand(parent: Command, invocation: Invocation): void {
  const { print, world } = invocation;
  withConnection(parent.command('purge'))
    .description(
      'erase a deleted log and its schedule now, after you have typed its name; it cannot be undeleted afterwards',
    )
    .argument('<name>', 'name that the log had; all deleted logs with this name are erased', nonEmpty)
    .option('--id <id>', 'erase only the deleted log with this id', nonEmpty)
    .addOption(new Option('--prefix', 'erase all deleted logs whose names begin with <name>').conflicts('id'))
    .option('-y, --yes', 'erase without asking')
    .addHelpText('after', '\nExamples:\n  commitlog log purge orders\n  commitlog log purge --prefix runs/')
    .action((name: string, { yes = false, ...options }: PurgeOptions) =>
      withClient(options, invocation, async ({ logs }, signal) => {
        const choose = async (): Promise<readonly DeletedLog[]> => {
          const { found, forked } = await deletedLogs(logs, name, options);
          if (found.length === 0) throw nothingToPurge(name, options);
          for (const log of forked)
            world.err.write(`These forks lose the records of "${log.name}", and keep their own: ${forksText(log)}\n`);
          if (yes) return found;
          world.err.write(`This erases ${some(found.length, 'deleted log')} for good, also any schedule.\n`);
          await confirmName(name, options.prefix ? 'prefix' : 'log', world);
          return found;
        };
        const chosen = await awaitChange(choose(), signal, 'nothing was purged');
        for (let at = 0; at < chosen.length; at += parallelMax) {
          const purges = chosen.slice(at, at + parallelMax).map((log) => logs.purge(log.name, { id: log.id }));
          const outcome = `at least ${at} of ${chosen.length} logs were purged`;
          const results = await awaitChange(Promise.allSettled(purges), signal, outcome);
          const failures = results.filter((result) => result.status === 'rejected');
          if (failures.length === 0) continue;
          const purged = at + results.length - failures.length;
          if (purged > 0)
            world.err.write(`Purged ${purged} of ${some(chosen.length, 'deleted log')} before this error:\n`);
          throw failures[0]!.reason;
        }
        const later = chosen.some(({ archive }) => archive) ? ', and archived ones after an hour or more' : '';
        const text = `purged ${some(chosen.length, 'deleted log')}. The nodes erase the records and any schedule now${later}\n`;
        print({ json: { logs: chosen.map((log) => ({ name: log.name, id: log.id })) }, text });
      }),
    );
}

/** @returns in `forked`, the logs with forks among them, their partitions and their dead letters */
async function deletedLogs(
  logs: Logs,
  wanted: string,
  selection: Selection,
): Promise<{ readonly found: readonly DeletedLog[]; readonly forked: readonly LogDescription[] }> {
  const isWanted = ({ name, id }: DeletedLog): boolean =>
    (selection.prefix || name === wanted) && id === (selection.id ?? id);
  const list = async (partitioned: boolean): Promise<readonly LogDescription[]> => {
    const found: LogDescription[] = [];
    for await (const log of logs.list({ prefix: wanted, deleted: true, partitioned })) {
      // Logs with exactly this name come first.
      if (log.name !== wanted && !selection.prefix) break;
      if (isWanted(log)) found.push(log);
    }
    return found;
  };
  const sources = await deletedSources(logs, wanted);
  const found = folded([...sources.filter(isWanted), ...(await list(false))], await list(true));
  const isPartOf = (log: LogDescription, { id, name, partitions }: LogDescription): boolean =>
    [log.id, log.partition?.id, log.deadLettersOf].includes(id) ||
    (partitions !== undefined && log.deadLettersOf !== undefined && log.name.startsWith(`${name}/`));
  return {
    found,
    forked: sources.filter((log) => log.forks && found.some((whole) => isPartOf(log, whole))),
  };
}

function nothingToPurge(name: string, { id, prefix }: Selection): CommandError {
  const which = `${prefix ? 'whose name begins with ' : ''}${JSON.stringify(name)}${id ? ' with this id' : ''}`;
  const advice = 'delete the log first, or see `commitlog log list --deleted`';
  return new CommandError('usage', `there is no deleted log ${which}: ${advice}`);
}
