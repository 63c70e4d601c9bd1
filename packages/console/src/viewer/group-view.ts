import type { GroupAnswer, ShownCursor } from '../answers.js';
import { type ActionDialogComponents, actionButton } from './action-dialog.js';
import { type Address, addressOf } from './address.js';
import { element } from './dom.js';
import { deleteGroup, pauseGroup, replayGroup, resetGroup, resumeGroup } from './group-actions.js';
import { GroupJobs } from './group-jobs.js';
import { GroupStatus } from './group-status.js';
import { lettersLink, logLink } from './log-rows.js';
import { Pages } from './pages.js';
import { RequestError } from './server.js';
import { countText } from './shown.js';
import { type Row, Table } from './table.js';
import { lagTrend } from './trends.js';
import { Polling, type View } from './view.js';

const everyMs = 2000;

/** A consumer group: its members, and how far it is in each log. */
export class GroupView implements View {
  readonly root: HTMLElement;
  readonly #name: string;
  readonly #with: ActionDialogComponents;
  readonly #polling = new Polling(everyMs);
  readonly #pages: Pages;
  readonly #actions: HTMLElement;
  readonly #content: HTMLElement;
  readonly #obstacles = element('div', {});
  readonly #logs = new Table(
    [
      'Log',
      'Assigned to',
      { number: 'Cursor' },
      { number: 'Unfinished jobs' },
      { trend: 'Lag' },
      { number: 'Pending dead letters' },
    ],
    'The group has not read any logs yet.',
  );
  readonly #status = new GroupStatus();
  readonly #jobs: GroupJobs;
  readonly #members = new Table(['Host', 'Subject', { number: 'Logs' }], 'The group has no active workers.');

  constructor(name: string, address: Address, components: ActionDialogComponents) {
    this.#name = name;
    this.#with = components;
    this.#pages = new Pages(address, () => this.#polling.restart());
    this.#jobs = new GroupJobs(name, components);
    this.#actions = element(
      'div',
      { class: 'bar', hidden: true },
      actionButton('Pause', () => pauseGroup(name), components),
      actionButton('Resume', () => resumeGroup(name), components),
      actionButton('Reset cursors', () => resetGroup(name), components),
      actionButton('Replay dead letters', () => replayGroup(name), components),
      actionButton('Delete group', () => deleteGroup(name), components),
    );
    this.#content = element(
      'div',
      {},
      this.#obstacles,
      element('h2', {}, 'Logs'),
      this.#logs.root,
      this.#status.root,
      this.#jobs.root,
      this.#pages.root,
      element('h2', {}, 'Workers'),
      this.#members.root,
    );
    const title = element('div', { class: 'title' }, element('h1', {}, name), this.#actions);
    this.root = element('section', {}, title, this.#content);
  }

  async run(signal: AbortSignal): Promise<void> {
    try {
      await this.#polling.run(signal, async (current) => {
        const wanted = { group: this.#name, after: this.#pages.wanted.after };
        this.#show(await this.#with.server.get('group', wanted, current));
      });
    } catch (error) {
      // The group was deleted.
      if (error instanceof RequestError) this.#actions.hidden = this.#content.hidden = true;
      throw error;
    }
  }

  #show(answer: GroupAnswer): void {
    const { logs, members, next, isAdmin, obstacles = [] } = answer;
    this.#pages.show(next);
    this.#actions.hidden = !isAdmin;
    this.#content.hidden = false;
    this.#obstacles.replaceChildren(...obstacles.map((text) => element('p', { class: 'problem' }, text)));
    this.#logs.show(rowsOf(this.#name, logs));
    this.#status.show(logs);
    this.#jobs.show(answer);
    this.#members.show(
      members.map(({ host, subject, logs: count }, at) => ({ key: `${at}`, cells: [host, subject, countText(count)] })),
    );
  }
}

/** The partitions of a log are one row. */
function rowsOf(group: string, cursors: readonly ShownCursor[]): Row[] {
  const names = new Set(cursors.map(({ log, partitionOf = log }) => partitionOf));
  return Array.from(names, (name) => {
    const parts = cursors.filter(({ log, partitionOf = log }) => partitionOf === name);
    if (parts[0]!.partitionOf === undefined) return rowOf(group, parts[0]!);
    parts.sort((one, other) => one.log.length - other.log.length || (one.log < other.log ? -1 : 1));
    const hosts = [...new Set(parts.flatMap(hostsOf))];
    const isKnown = parts.every(({ lag }) => lag !== undefined);
    const letters = parts.reduce((sum, { deadLetters }) => sum + (deadLetters?.count ?? 0), 0);
    const cells = [
      logLink(name),
      hosts.length > 2 ? countText(hosts.length, 'host') : hosts.join(', '),
      '',
      unfinishedText(parts),
      lagTrend(`group ${group} ${name}`, isKnown ? parts.reduce((sum, { lag = 0 }) => sum + lag, 0) : undefined),
      letters === 0 ? '' : lettersLink(name, countText(letters)),
    ];
    return { key: name, cells, partitions: parts.map((part) => rowOf(group, part)) };
  });
}

function rowOf(group: string, shown: ShownCursor): Row {
  const { log, cursor, lag, deadLetters } = shown;
  const hosts = element('div', {}, ...hostsOf(shown).map((host) => element('div', {}, host)));
  const dead =
    deadLetters === undefined
      ? ''
      : element('a', { href: addressOf(['log', deadLetters.log]) }, countText(deadLetters.count));
  return {
    key: log,
    cells: [
      logLink(log),
      hosts,
      countText(cursor),
      unfinishedText([shown]),
      lagTrend(`group ${group} ${log}`, lag),
      dead,
    ],
  };
}

function hostsOf({ host, hosts }: ShownCursor): readonly string[] {
  return hosts ?? (host === undefined ? [] : [host]);
}

function unfinishedText(cursors: readonly ShownCursor[]): string {
  const isKnown = cursors.every(({ unfinished }) => unfinished !== undefined);
  return isKnown ? countText(cursors.reduce((sum, { unfinished = 0 }) => sum + unfinished, 0)) : '';
}
