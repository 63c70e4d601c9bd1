import type { TransactionSummary } from '@commitlog/client';
import type { Command } from 'commander';
import { type ConnectionOptions, withConnection } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty } from '../kinds.js';
import { withChange, withRequests } from '../log-client.js';
import { visible } from '../presentation/invisible.js';
import { count, delay, moment } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';

interface ListOptions extends ConnectionOptions {
  readonly log?: string;
  readonly all?: boolean;
}

/** A row names this many logs, and counts the others. */
const namedLogsMax = 5;

const abortHelp = `
Its records stay hidden, and its producer gets an error, as after a timeout. A decided transaction
cannot be aborted. This needs the permission admin for group:ID.

Example:
  commitlog transaction abort billing-1`;

/** Commands for the transactions that delay the readers of a log. */
export function transactionCommands(parent: Command, invocation: Invocation): void {
  const transaction = parent.command('transaction').helpCommand(false).description('list and abort transactions');
  withConnection(transaction.command('list'))
    .description('list the unfinished transactions, with their ages, deadlines and logs')
    .option('--log <name>', 'only those with this log, or with a partition of it', nonEmpty)
    .option('--all', 'also list the transactional ids that have no unfinished transaction')
    .action(({ log, all = false, ...options }: ListOptions) =>
      withRequests(options, invocation, async ({ transactions }) => {
        const found: TransactionSummary[] = [];
        for await (const each of transactions.list({ all, ...(log !== undefined && { log }) })) found.push(each);
        const where = log === undefined ? '' : ` in "${visible(log)}"`;
        const none = `there are no ${all ? '' : 'unfinished '}transactions${where} that you may see\n`;
        const text = found.length === 0 ? none : tableOf(found);
        invocation.print({ json: { transactions: found }, lines: found, text });
      }),
    );
  withConnection(transaction.command('abort'))
    .description('abort an open transaction, so that the readers of its logs continue')
    .argument('<id>', 'its transactional id, as `transaction list` prints it', nonEmpty)
    .addHelpText('after', abortHelp)
    .action((id: string, options: ConnectionOptions) =>
      withChange(options, invocation, async ({ transactions }) => {
        const { state } = await transactions.abort(id);
        const rest = state === 'aborted' ? '' : ', but a log has not stored that yet: see `commitlog cluster status`';
        invocation.print({ json: { id, state }, text: `aborted the transaction of "${visible(id)}"${rest}\n` });
      }),
    );
}

function tableOf(transactions: readonly TransactionSummary[]): string {
  const rows = transactions.map(({ id, subject, state, ageMs = 0, deadlineMs = 0, logs }) => {
    const others = logs.length > namedLogsMax ? ` and ${count(logs.length - namedLogsMax)} more` : '';
    const names = logs.slice(0, namedLogsMax).join(', ') || '-';
    return [id, subject || '-', state, delay(ageMs), moment(deadlineMs), `${names}${others}`];
  });
  return table(['id', 'subject', 'state', numeric('age'), 'deadline', 'logs'], rows);
}
