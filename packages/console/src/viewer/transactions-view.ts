import type { ShownTransaction } from '../answers.js';
import type { Action } from './action.js';
import { type ActionDialogComponents, actionButton } from './action-dialog.js';
import type { Address } from './address.js';
import { element } from './dom.js';
import { logLink } from './log-rows.js';
import { Pages } from './pages.js';
import { countText, timeText } from './shown.js';
import { type Row, Table } from './table.js';
import { Polling, type View } from './view.js';

const everyMs = 3000;

/** The unfinished transactions, one page at a time. */
export class TransactionsView implements View {
  readonly root: HTMLElement;
  readonly #with: ActionDialogComponents;
  readonly #polling = new Polling(everyMs);
  readonly #pages: Pages;
  readonly #table = new Table(
    ['Id', 'Subject', 'State', { number: 'Age' }, 'Deadline', 'Logs', 'Actions'],
    'There are no unfinished transactions that you have access to.',
  );

  constructor(address: Address, components: ActionDialogComponents) {
    this.#with = components;
    this.#pages = new Pages(address, () => this.#polling.restart());
    this.root = element('section', {}, element('h1', {}, 'Transactions'), this.#pages.root, this.#table.root);
  }

  run(signal: AbortSignal): Promise<void> {
    return this.#polling.run(signal, async (current) => {
      const { transactions, next } = await this.#with.server.get('transactions', this.#pages.wanted, current);
      this.#pages.show(next);
      this.#table.show(transactions.map((transaction) => this.#rowOf(transaction)));
    });
  }

  #rowOf({ id, subject, state, ageMs, deadlineMs, logs, logCount, isAdmin }: ShownTransaction): Row {
    const links = logs.flatMap((log, at) => [at === 0 ? '' : ', ', logLink(log)]);
    const others = logCount > logs.length ? ` and ${countText(logCount - logs.length)} more` : '';
    const abort =
      isAdmin && state === 'open' ? actionButton('Abort', () => abortTransaction(id, logCount), this.#with) : '';
    const age = `${countText(Math.floor(ageMs / 1000))} s`;
    const cells = [id, subject, state, age, timeText(deadlineMs), element('span', {}, ...links, others), abort];
    return { key: id, cells };
  }
}

function abortTransaction(id: string, logCount: number): Action {
  return {
    name: 'abort-transaction',
    title: `Abort the transaction of ${id}`,
    subject: id,
    label: 'Abort',
    warning: async () =>
      `The transaction that this id has open now will be aborted. Its records stay hidden in ${countText(logCount, 'log')}, and its producer gets an error.`,
    run: async ({ parameters, server, signal }) => {
      const { isPending } = await server.act('abort-transaction', parameters, signal);
      return `Aborted the transaction of ${id}.${isPending ? ' A log has not stored that yet.' : ''}`;
    },
  };
}
