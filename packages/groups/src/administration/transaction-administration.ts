import { ApiError, type groupsV1, isAnyGroupName, type Principal, requireLogName } from '@commitlog/api';
import { anyAction, groupActions } from '@commitlog/broker';
import type { Clock } from '@commitlog/runtime';
import type { GroupAccess } from '../logs/group-access.js';
import type { LogIndex } from '../logs/log-index.js';
import { invalid, shown } from '../requests.js';
import {
  type TransactionCalls,
  TransactionError,
  type TransactionLog,
  type TransactionState,
  transactionLimits,
} from '../transactions/transaction-calls.js';
import { pageOf } from './administration.js';

export interface TransactionAdministrationComponents {
  readonly transactions: Pick<TransactionCalls, 'list' | 'abort'>;
  readonly access: GroupAccess;
  readonly index: Pick<LogIndex, 'get'>;
  readonly clock: Clock;
}

const unfinishedStates: readonly TransactionState[] = ['open', 'committing', 'aborting'];
/** A response ends after this many bytes of log names, so that it fits into a message. */
const namesBytesMax = 2 ** 20;

/** What operators do with transactions. Errors are those of the service `log.v1.Groups`. */
export class TransactionAdministration {
  readonly #with: TransactionAdministrationComponents;

  constructor(components: TransactionAdministrationComponents) {
    this.#with = components;
  }

  async list(
    { log: wanted, includesFinished, after, limit }: groupsV1.ListTransactionsRequest,
    principal: Principal,
  ): Promise<groupsV1.ListTransactionsResponse> {
    const { transactions, access, index, clock } = this.#with;
    if (wanted !== '') requireLogName(wanted);
    const isWanted = ({ name, id }: TransactionLog): boolean =>
      name === wanted || index.get(id)?.partitioned === wanted;
    const all = await transactions.list(includesFinished ? undefined : unfinishedStates).catch(rethrow);
    const rest = all.filter(({ id }) => id > after).sort((one, other) => (one.id < other.id ? -1 : 1));
    const page: groupsV1.TransactionSummary[] = [];
    let namesBytes = 0;
    for (const { id, subject, state, startedMs, deadlineMs, logs } of rest) {
      if (!access.has(principal, groupActions.describe, id, 'group')) continue;
      // The filter must not reveal a hidden log either.
      const visible = logs.filter(({ name }) => access.has(principal, anyAction, name));
      if (wanted !== '' && !visible.some(isWanted)) continue;
      if (page.length === pageOf(limit) || namesBytes >= namesBytesMax) {
        return { transactions: page, next: page.at(-1)!.id };
      }
      for (const { name } of visible) namesBytes += name.length;
      page.push({
        ...{ id, subject, state, logs: visible.map(({ name }) => name).sort() },
        ...(startedMs !== undefined && { ageMs: BigInt(Math.max(Math.round(clock.wallMs() - startedMs), 0)) }),
        ...(deadlineMs !== undefined && { deadlineMs: BigInt(Math.round(deadlineMs)) }),
      });
    }
    return { transactions: page, next: '' };
  }

  async abort(
    { id }: groupsV1.AbortTransactionRequest,
    principal: Principal,
  ): Promise<groupsV1.AbortTransactionResponse> {
    if (!isAnyGroupName(id)) {
      const expected = `a transactional id of 1 to ${transactionLimits.idBytes} bytes without control characters`;
      throw invalid('id', `expected ${expected}, got ${shown(id)}`);
    }
    this.#with.access.requireOnGroup(principal, ['admin'], id);
    const { state } = await this.#with.transactions.abort(id).catch(rethrow);
    return { state };
  }
}

function rethrow(error: unknown): never {
  if (!(error instanceof TransactionError)) throw error;
  if (error.code === 'not-coordinator') throw new ApiError('UNAVAILABLE', error.message, { cause: error });
  const advice = error.code === 'invalid-state' ? ': only an undecided transaction can be aborted' : '';
  throw invalid('id', `${error.message}${advice}`);
}
