import type { ValuesAnswer } from '../answers.js';
import { type Address, remember } from './address.js';
import { commandText } from './command.js';
import { button, element, fill } from './dom.js';
import { recordRow, withHeadings } from './record-row.js';
import type { Server } from './server.js';
import { countText, timeText } from './shown.js';
import { Polling } from './view.js';

const rows = { first: 100, max: 1000 };
const everyMs = 2000;
/** Each answer reads the log again, so a page takes at most a tenth of a node's time. */
const pauseFactor = 9;

/** The current values of a compacted log. Each answer replaces the whole list. */
export class ValueList {
  readonly root: HTMLElement;
  readonly #log: string;
  readonly #server: Server;
  readonly #polling = new Polling(everyMs, pauseFactor);
  readonly #status = element('p', { role: 'status' });
  readonly #time = element('p', { class: 'note' });
  readonly #list = element('ol', { class: 'records' });
  readonly #more = button('Load more', { press: () => this.#ask(this.#key, rows.max) });
  /** By their records. A row that stays keeps its focus, and stays open. */
  #rows = new Map<string, HTMLElement>();
  #key: string;
  #limit = rows.first;

  constructor(log: string, { parameters }: Address, server: Server) {
    this.#log = log;
    this.#server = server;
    this.#key = parameters.get('key') ?? '';
    const search = element('input', {
      ...{ type: 'search', value: this.#key, maxlength: 1000, 'data-search': true },
      ...{ placeholder: 'Key contains…', 'aria-label': 'Key contains' },
    });
    const submit = (event: Event): void => {
      event.preventDefault();
      this.reset();
      this.#ask(search.value, rows.first);
    };
    this.reset();
    this.root = element(
      'div',
      { class: 'values' },
      element('form', { class: 'bar', submit }, search, element('button', { type: 'submit' }, 'Search')),
      element('div', { class: 'bar' }, this.#status, this.#time, this.#more),
      withHeadings(this.#list),
    );
  }

  async run(signal: AbortSignal): Promise<void> {
    fill(this.#status, 'Reading…');
    try {
      await this.#polling.run(signal, async (current) => {
        const askedMs = Date.now();
        const parameters = { log: this.#log, key: this.#key, limit: String(this.#limit) };
        this.#show(await this.#server.get('values', parameters, current));
        fill(this.#time, `As of ${timeText(askedMs)}.`);
      });
    } finally {
      // Values that are no longer refreshed are not current.
      this.reset();
    }
  }

  reset(): void {
    for (const part of [this.#list, this.#status, this.#time]) part.replaceChildren();
    this.#more.hidden = true;
  }

  #ask(key: string, limit: number): void {
    [this.#key, this.#limit] = [key, limit];
    remember({ show: 'values', key });
    fill(this.#status, 'Reading…');
    this.#polling.restart();
  }

  #show(answer: ValuesAnswer): void {
    const before = this.#rows;
    this.#rows = new Map();
    for (const record of answer.records) {
      const id = [record.partition, record.offset, record.timeMs].join();
      this.#rows.set(id, before.get(id) ?? recordRow(record, this.#log));
    }
    for (const [id, row] of before) if (!this.#rows.has(id)) row.remove();
    for (const [at, row] of [...this.#rows.values()].entries()) {
      const place = this.#list.children[at] ?? null;
      if (place !== row) this.#list.insertBefore(row, place);
    }
    this.#more.hidden = !answer.hasMore || this.#limit === rows.max;
    fill(this.#status, this.#summaryOf(answer));
  }

  #summaryOf({ records, hasMore, unread, isKeyUnknown }: ValuesAnswer): string {
    const keys = countText(records.length, this.#key === '' ? 'key' : 'matching key');
    if (!hasMore && unread === 0) return `The log has ${keys}.`;
    const rest = hasMore ? 'There are more.' : `Not searched: up to ${countText(unread, 'older record')}.`;
    const advice = isKeyUnknown
      ? `This key may be in older records: ${commandText('get', '--log', this.#log, '--max-bytes', '4GiB', '--', this.#key)}`
      : 'To find an older key, search for the exact key.';
    return `${keys}, most recently updated first. ${rest} ${advice}`;
  }
}
