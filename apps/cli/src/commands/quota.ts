import type { Quota, QuotaKind, QuotaList } from '@commitlog/client';
import { byteUnits, quantityText } from '@commitlog/runtime';
import { Argument, type Command, InvalidArgumentError } from 'commander';
import { type ConnectionOptions, withConnection } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { bytes, integer, nonEmpty } from '../kinds.js';
import { withChange, withRequests } from '../log-client.js';
import { visible } from '../presentation/invisible.js';
import { count, duration, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';

const kinds: readonly QuotaKind[] = ['append', 'read', 'logs'];

/** Commands for the limits on rates and on numbers of logs. */
export function quotaCommands(parent: Command, invocation: Invocation): void {
  const quota = parent
    .command('quota')
    .helpCommand(false)
    .description('limit how fast subjects append and read, and how many logs a prefix has');
  setCommand(quota, invocation);
  withConnection(quota.command('list'))
    .description('list the quotas, and the subjects that they slow down')
    .action((options: ConnectionOptions) =>
      withRequests(options, invocation, async ({ quotas }) => {
        const list = await quotas.list();
        invocation.print({ json: list, text: listText(list) });
      }),
    );
  withTarget(withConnection(quota.command('delete')))
    .description('remove a quota')
    .action((kind: QuotaKind, name: string, options: ConnectionOptions) =>
      withChange(options, invocation, async ({ quotas }) => {
        const existed = await quotas.delete(kind, name);
        const text = `${existed ? 'Deleted the' : 'There is no'} quota on ${kind} for "${visible(name)}".\n`;
        invocation.print({ json: { kind, name, existed }, text });
      }),
    );
}

function setCommand(quota: Command, invocation: Invocation): void {
  withTarget(withConnection(quota.command('set')))
    .description('add a quota, or change its limit')
    .argument('<limit>', 'bytes per second on each node, such as 10MB; for logs, their number')
    .addHelpText(
      'after',
      `
A client over its rate is slowed down. Each partition counts as a log.

Examples:
  commitlog quota set append importer 10MB
  commitlog quota set read '*' 50MB
  commitlog quota set logs 'shop/*' 1000`,
    )
    .action((kind: QuotaKind, name: string, text: string, options: ConnectionOptions, command: Command) => {
      const limit = limitOf(kind, text, command);
      return withChange(options, invocation, async ({ quotas }) => {
        await quotas.set(kind, name, limit);
        invocation.print({ json: { kind, name, limit }, text: `${sentenceOf({ kind, name, limit })}\n` });
      });
    });
}

function withTarget(command: Command): Command {
  return command
    .addArgument(new Argument('<kind>', 'what it limits').choices(kinds))
    .argument('<name>', 'a subject, or * for each subject; for logs, a prefix followed by *', nonEmpty);
}

/** The kind decides how the limit is parsed, so commander cannot do it. */
function limitOf(kind: QuotaKind, text: string, command: Command): number {
  try {
    return kind === 'logs' ? integer()(text) : bytes(text.replace(/\/s$/, ''));
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    return command.error(`error: the limit '${visible(text)}' is invalid. ${error.message}`);
  }
}

function sentenceOf({ kind, name, limit }: Quota): string {
  if (kind === 'logs') return `There may be ${some(limit, 'log')} that match "${name}".`;
  const who = name === '*' ? 'Each subject without its own quota' : `"${visible(name)}"`;
  return `${who} may ${kind} ${quantityText(limit, byteUnits)}/s on each node.`;
}

function listText({ quotas, throttled, silentNodes }: QuotaList): string {
  if (quotas.length === 0) return 'There are no quotas.\n';
  const rows = quotas.map(({ kind, name, limit, used }) =>
    used === undefined
      ? [kind, name, `${quantityText(limit, byteUnits)}/s`, '']
      : [kind, name, count(limit), count(used)],
  );
  const pauses = throttled.map(({ subject, kind, node, pauseMs }) => [subject, kind, node, duration(pauseMs)]);
  const ofPauses = table(['subject', 'kind', 'node', numeric('last pause')], pauses);
  return [
    table(['kind', 'name', numeric('limit'), numeric('used')], rows),
    pauses.length === 0 ? '' : `\nThrottled in the last 10 s:\n${ofPauses}`,
    silentNodes.length === 0 ? '' : `\nNo answer from ${silentNodes.join(', ')}, where others may be throttled.\n`,
  ].join('');
}
