import type { ShownGroup } from '../answers.js';
import { type Address, addressOf } from './address.js';
import { element } from './dom.js';
import { Pages } from './pages.js';
import type { Server } from './server.js';
import { countText } from './shown.js';
import { type Row, Table } from './table.js';
import { lagTrend } from './trends.js';
import { Polling, type View } from './view.js';

const everyMs = 3000;

/** The consumer groups, one page at a time, with the number of records that wait for each. */
export class GroupsView implements View {
  readonly root: HTMLElement;
  readonly #server: Server;
  readonly #polling = new Polling(everyMs);
  readonly #pages: Pages;
  readonly #table = new Table(
    ['Group', { number: 'Workers' }, { number: 'Logs' }, { number: 'Unfinished jobs' }, { trend: 'Lag' }],
    'There are no groups that you have access to.',
  );

  constructor(address: Address, server: Server) {
    this.#server = server;
    this.#pages = new Pages(address, () => this.#polling.restart(), 'prefix');
    this.root = element('section', {}, element('h1', {}, 'Consumer groups'), this.#pages.root, this.#table.root);
  }

  run(signal: AbortSignal): Promise<void> {
    return this.#polling.run(signal, async (current) => {
      const { groups, next } = await this.#server.get('groups', this.#pages.wanted, current);
      this.#pages.show(next);
      this.#table.show(groups.map(rowOf), this.#pages.search);
    });
  }
}

function rowOf({ name, members, logs, lag, unfinished, failing, paused, isLagPartial }: ShownGroup): Row {
  const link = element('a', { href: addressOf(['group', name]) }, name);
  const bound = isLagPartial ? 'at least ' : '';
  const jobs = unfinished === undefined ? '' : `${bound}${countText(unfinished)}`;
  const trend = element('span', {}, bound, lagTrend(`group ${name}`, lag));
  const advice = 'Open the group to skip them, or use giveUp() or maxAttempts in its worker.';
  const problem = failing
    ? element('div', { class: 'problem' }, `Held back by ${countText(failing, 'job')}. ${advice}`)
    : '';
  const cells = [
    element('div', {}, link, paused ? ` (paused: ${paused.join(', ')})` : '', problem),
    countText(members),
    countText(logs),
    jobs,
    trend,
  ];
  return { key: name, cells };
}
