import { inspect } from 'node:util';
import type { groupsV1 } from '@commitlog/api/client';
import { askAnyServer } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { invalid } from '../failures.js';
import { requireOptions } from '../public/known-options.js';
import type {
  TransactionListOptions,
  TransactionState,
  TransactionSummary,
  Transactions,
} from '../public/transactions.js';

/** Maximum number of entries in one response. */
const pageMax = 1000;

/** Lists and aborts transactions through any server of the cluster. */
export class TransactionsClient implements Transactions {
  readonly #scope: ClientScope;

  constructor(scope: ClientScope) {
    this.#scope = scope;
  }

  async *list(options: TransactionListOptions = {}): AsyncGenerator<TransactionSummary, void, undefined> {
    const scope = this.#scope;
    requireOptions('transactions.list', options);
    const log = options.log === undefined ? '' : named('log', options.log);
    let after = '';
    do {
      const request = { log, includesFinished: options.all === true, after, limit: pageMax };
      const page = await askAnyServer(scope, (how) => scope.groups.listTransactions(request, how));
      yield* page.transactions.map(summaryOf);
      after = page.next;
    } while (after !== '');
  }

  async abort(id: string): Promise<{ readonly state: 'aborting' | 'aborted' }> {
    const scope = this.#scope;
    const request = { id: named('id', id) };
    const options = { isRepeatable: false };
    const { state } = await askAnyServer(scope, (how) => scope.groups.abortTransaction(request, how), options);
    return { state: state === 'aborted' ? state : 'aborting' };
  }
}

/** The server checks the content. */
function named(field: string, name: unknown): string {
  if (typeof name === 'string' && name !== '') return name;
  throw invalid(`${field}: expected a string that is not empty, got ${inspect(name, { depth: 0 })}`);
}

function summaryOf({ id, subject, state, ageMs, deadlineMs, logs }: groupsV1.TransactionSummary): TransactionSummary {
  return {
    ...{ id, subject, state: state as TransactionState },
    ...(ageMs !== undefined && { ageMs: Number(ageMs) }),
    ...(deadlineMs !== undefined && { deadlineMs: Number(deadlineMs) }),
    logs,
  };
}
