import type { LogsAnswer } from '../answers.js';
import { type ActionDialogComponents, actionButton } from './action-dialog.js';
import type { Address } from './address.js';
import { element } from './dom.js';
import { createLog } from './log-actions.js';
import { logColumns, logRow } from './log-rows.js';
import { Pages } from './pages.js';
import { AccessError } from './server.js';
import { Table } from './table.js';
import { Polling, type View } from './view.js';

const everyMs = 3000;

/** The logs, one page at a time, with their rates and lags. */
export class LogsView implements View {
  readonly root: HTMLElement;
  readonly #with: ActionDialogComponents;
  readonly #polling = new Polling(everyMs);
  readonly #pages: Pages;
  readonly #create: HTMLButtonElement;
  readonly #table = new Table(logColumns, 'There are no logs that you have access to.');

  constructor(address: Address, components: ActionDialogComponents) {
    this.#with = components;
    this.#create = actionButton('New log', () => createLog(this.#pages.search), components);
    this.#create.hidden = true;
    this.#create.className = 'primary';
    this.#pages = new Pages(address, () => this.#polling.restart(), 'contains');
    this.#pages.root.append(this.#create);
    this.root = element('section', {}, element('h1', {}, 'Logs'), this.#pages.root, this.#table.root);
  }

  run(signal: AbortSignal): Promise<void> {
    const { server } = this.#with;
    return this.#polling.run(signal, async (current) => {
      const answer = await server.get('logs', this.#pages.wanted, current);
      const isEmpty = answer.logs.length === 0 && !answer.mayCreate && this.#pages.search === '';
      if (isEmpty && !server.hasToken) throw new AccessError('Enter a token to see the logs.');
      this.#show(answer);
    });
  }

  #show({ logs, next, mayCreate }: LogsAnswer): void {
    this.#pages.show(next);
    this.#create.hidden = !mayCreate;
    this.#table.show(logs.map(logRow), this.#pages.search);
  }
}
