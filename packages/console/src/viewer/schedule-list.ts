import type { LogAnswer, ScheduleAnswer, ShownBytes, ShownEntry } from '../answers.js';
import { type ActionDialogComponents, actionButton } from './action-dialog.js';
import type { Address } from './address.js';
import { element, fill } from './dom.js';
import { Pages } from './pages.js';
import { cancelEntry, setEntry } from './schedule-actions.js';
import { bytesText, countText, foldedOut, timeText } from './shown.js';
import { type Cell, type Row, Table } from './table.js';
import { Polling } from './view.js';

const everyMs = 2000;
/** A longer key or value is cut. */
const cellCharactersMax = 40;

/** The pending entries in the schedule of a log, one page at a time. */
export class ScheduleList {
  readonly root: HTMLElement;
  readonly #name: string;
  readonly #with: ActionDialogComponents;
  readonly #polling = new Polling(everyMs);
  readonly #pages: Pages;
  readonly #status = element('p', { role: 'status' });
  readonly #problem = element('p', { role: 'status', class: 'problem' });
  readonly #actions = element('div', { class: 'bar' });
  readonly #table = new Table(
    ['Id', 'Due', 'Cron', 'Key', 'Value', 'Actions'],
    'There are no pending entries to show.',
  );
  /** Says what the visitor may do. It comes with another request than the entries. */
  #log: LogAnswer | undefined;
  #answer: ScheduleAnswer | undefined;

  constructor(name: string, address: Address, components: ActionDialogComponents) {
    this.#name = name;
    this.#with = {
      ...components,
      onDone: (...done) => {
        this.#polling.restart();
        components.onDone(...done);
      },
    };
    this.#pages = new Pages(address, () => this.#polling.restart(), 'id');
    const summary = element('div', { class: 'bar' }, this.#actions, this.#status);
    this.root = element('div', { class: 'schedule' }, summary, this.#problem, this.#pages.root, this.#table.root);
    this.reset();
  }

  async run(signal: AbortSignal): Promise<void> {
    try {
      await this.#polling.run(signal, async (current) => {
        this.#answer = await this.#with.server.get('schedule', { log: this.#name, ...this.#pages.wanted }, current);
        this.#draw();
      });
    } finally {
      // Entries that are no longer refreshed may have been delivered.
      this.reset();
    }
  }

  reset(): void {
    this.#answer = undefined;
    this.#draw();
  }

  offerActions(log: LogAnswer): void {
    this.#log = log;
    const add = actionButton('Schedule a record', () => setEntry(this.#log!, this.#isAdmin), this.#with);
    fill(this.#actions, log.mayAppend ? add : '');
    this.#draw();
  }

  get #isAdmin(): boolean {
    return this.#log?.settings !== undefined && !this.#log.hasReadOnlySettings;
  }

  #draw(): void {
    const { entries = [], next = '', pending, problem } = this.#answer ?? {};
    fill(
      this.#status,
      pending === undefined ? '' : `${countText(pending)} pending ${pending === 1 ? 'entry' : 'entries'}`,
    );
    fill(this.#problem, problem === undefined ? '' : `The entries that are due cannot be delivered: ${problem}`);
    this.#pages.show(next);
    this.#table.show(entries.map((entry) => this.#rowOf(entry)));
    this.#table.root.hidden = pending === undefined;
  }

  #rowOf({ id, dueMs, cron, timeZone, key, value }: ShownEntry): Row {
    const mayCancel = this.#log?.mayAppend && (cron === undefined || this.#isAdmin);
    const cancel = mayCancel ? actionButton('Cancel entry', () => cancelEntry(this.#log!, id), this.#with) : '';
    const repetition = cron === undefined ? '' : `${cron} (${timeZone})`;
    return { key: id, cells: [id, timeText(dueMs), repetition, cellOf(key), cellOf(value), cancel] };
  }
}

/** The tooltip has the rest of a long text. */
function cellOf(bytes: ShownBytes): Cell {
  const text = bytesText(bytes);
  if (text.length <= cellCharactersMax) return element('span', { dir: 'auto' }, text);
  return element(
    'span',
    { dir: 'auto', title: `${foldedOut(bytes)}${bytes.isCut ? '…' : ''}` },
    `${text.slice(0, cellCharactersMax)}…`,
  );
}
