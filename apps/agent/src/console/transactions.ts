import type { ActionResults, ShownTransaction, TransactionsAnswer } from '@commitlog/console';
import type { ConsoleRequest } from './request.js';

const pageTransactions = 50;
/** A row names this many logs, and counts the others. */
const namedLogsMax = 5;

/** One page of the unfinished transactions that the visitor may see. */
export async function transactionsOf(request: ConsoleRequest): Promise<TransactionsAnswer> {
  const { parameters, context, services, session } = request;
  const { permissions } = session;
  const found: ShownTransaction[] = [];
  let after = parameters.after ?? '';
  do {
    context.signal.throwIfAborted();
    const wanted = { log: '', includesFinished: false, after, limit: pageTransactions };
    const { transactions, next } = await services.groupsService.listTransactions(wanted, context);
    for (const { id, subject, state, ageMs, deadlineMs, logs } of transactions) {
      // The service knows what the subject may do. The visitor's token may allow less.
      if (!permissions.mayUseGroup('describe', id)) continue;
      if (found.length === pageTransactions) return { transactions: found, next: found.at(-1)!.id };
      const visible = logs.filter((log) => permissions.may('any', log));
      found.push({
        ...{ id, subject, state, ageMs: Number(ageMs), deadlineMs: Number(deadlineMs) },
        ...{ logs: visible.slice(0, namedLogsMax), logCount: visible.length },
        isAdmin: permissions.mayUseGroup('admin', id),
      });
    }
    after = next;
  } while (after !== '');
  return { transactions: found, next: '' };
}

export async function abortTransaction(request: ConsoleRequest): Promise<ActionResults['abort-transaction']> {
  const { parameters, context, services, session } = request;
  const { transaction: id = '' } = parameters;
  session.permissions.requireGroup('admin', id);
  const { state } = await services.groupsService.abortTransaction({ id }, context);
  return { isPending: state !== 'aborted' };
}
