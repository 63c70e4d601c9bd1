import type { LogAnswer, ShownRecord } from '../answers.js';
import type { Address } from './address.js';
import { element, fill } from './dom.js';
import type { Place } from './fields.js';
import { type Choice, RecordForm } from './record-form.js';
import { pageRecords, RecordReader } from './record-reader.js';
import { recordRow, withHeadings } from './record-row.js';
import { RecordSearch } from './record-search.js';
import { type Parameters, RequestError, type Server } from './server.js';
import { countText, recordsText } from './shown.js';
import { aborted, pause } from './view.js';

/** Number of records on the page. The first ones are removed when further ones follow. */
const rowsMax = 1000;
/** Maximum number of records in an answer. */
const answerRecordsMax = 200;
const everyMs = 1000;

/** The records of a log: from a place on, live, or those that a search finds. */
export class RecordList {
  readonly root: HTMLElement;
  readonly #log: string;
  readonly #server: Server;
  readonly #form: RecordForm;
  readonly #status = element('p', { role: 'status' });
  readonly #ranges = element('ul');
  readonly #details = element(
    'details',
    { class: 'ranges', hidden: true },
    element('summary', {}, 'Offsets searched'),
    this.#ranges,
  );
  readonly #records = element('ol', { class: 'records' });
  readonly #more = element('button', { type: 'button', click: () => this.#readMore() });
  /** Aborted when the visitor wants other records, or more of them. */
  #restart = new AbortController();
  #source!: RecordReader | RecordSearch;
  /** Whether the page that the visitor has asked for is shown. */
  #isComplete = false;
  /** Whether new records belong on the page: it began at the end of the log, or has reached it. */
  #isAtEnd = false;
  #logId: string | undefined;

  constructor(log: string, address: Address, server: Server) {
    this.#log = log;
    this.#server = server;
    this.#form = new RecordForm(address, { onChoice: () => this.reset(), onLive: () => this.#restart.abort() });
    this.reset();
    const bar = element('div', { class: 'bar' }, this.#status, this.#more);
    this.root = element('div', {}, this.#form.root, bar, this.#details, withHeadings(this.#records));
  }

  get choice(): Choice {
    return this.#form.choice;
  }

  /** Removes the records that the log no longer has. */
  adaptTo(log: LogAnswer): void {
    this.#form.offerOffsets(log.partitions === undefined);
    if ((this.#logId ?? log.logId) !== log.logId) this.reset();
    this.#logId = log.logId;
    const parts = (log.partitions ?? [log]).map(({ name, start = 0, sharesRecords }) => ({
      name,
      start: sharesRecords ? 0 : start,
    }));
    const starts = new Map(parts.map(({ name, start }) => [name, start]));
    const gone = this.#rows.filter(({ dataset }) => Number(dataset.offset) < (starts.get(dataset.log!) ?? 0));
    for (const row of gone) row.remove();
    if (gone.length === 0) return;
    if (this.#source instanceof RecordSearch) this.#source.trim([...starts.values()], gone.length);
    this.#report();
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#restart = new AbortController();
      const either = AbortSignal.any([signal, this.#restart.signal]);
      try {
        if (!this.#isComplete) await this.#readPage(either);
        this.#report();
        if (this.#form.isLive && this.#isAtEnd) await this.#follow(either);
        await aborted(either);
      } catch (error) {
        if (either.aborted) continue;
        if (!(error instanceof RequestError && error.message.startsWith('fields:'))) throw error;
        // Only another filter can succeed.
        fill(this.#status, element('span', { class: 'problem' }, `JSON ${error.message}`));
        await aborted(either);
      }
    }
  }

  /** Removes the records. Reading starts again at the place that the visitor has chosen. */
  reset(): void {
    const { text, fields, from: place } = this.choice;
    const isSearch = text !== '' || fields !== '';
    const from = place && parametersOf(place);
    this.#source = isSearch
      ? new RecordSearch({ log: this.#log, text, fields }, from, this.#server)
      : new RecordReader(this.#log, from, this.#server);
    this.#more.textContent = isSearch ? 'Continue search' : 'Load more';
    this.#details.hidden = true;
    this.#records.replaceChildren();
    this.#status.textContent = '';
    this.#readMore();
  }

  #readMore(): void {
    this.#isComplete = false;
    this.#more.hidden = true;
    this.#restart.abort();
  }

  async #readPage(signal: AbortSignal): Promise<void> {
    const source = this.#source;
    const scrolls = this.choice.from === undefined;
    if (source instanceof RecordSearch) {
      fill(this.#status, 'Searching…');
      const found = await source.more(signal);
      if (source.isBackward && this.#records.hasChildNodes()) this.#showOlder(found);
      else this.#show(found, scrolls);
    } else {
      let shown = 0;
      do {
        const { records } = await source.next(signal);
        this.#show(records, scrolls);
        shown += records.length;
      } while (source.hasMore && shown < pageRecords);
    }
    this.#isComplete = true;
    this.#isAtEnd = this.choice.from === undefined || !source.hasMore;
  }

  /** Shows new records until the signal is aborted. */
  async #follow(signal: AbortSignal): Promise<void> {
    const source = this.#source;
    for (let mayPause = false; ; mayPause = source instanceof RecordSearch || source.isNearEnd) {
      // A page that follows a log causes at most 100 reads per second.
      if (mayPause) await pause(everyMs * Math.max(1, source.partitions / 100), signal);
      signal.throwIfAborted();
      if (this.#wouldLosePlace) {
        this.#more.hidden = false;
        await pause(everyMs, signal);
        continue;
      }
      const { records, skipped } =
        source instanceof RecordSearch
          ? { records: await source.newer(signal), skipped: 0 }
          : await source.next(signal, true);
      this.#show(records, this.#isWatchingEnd, skipped);
      this.#report();
    }
  }

  /** From a chosen place, the list moves only after the visitor has scrolled to its end. */
  get #isWatchingEnd(): boolean {
    const { scrollTop, clientHeight, scrollHeight } = this.#records;
    return scrollTop + clientHeight >= scrollHeight - 10 && (this.choice.from === undefined || scrollTop > 0);
  }

  /** Whether further records could push those at the chosen place off the page. */
  get #wouldLosePlace(): boolean {
    const isFull = this.#records.childElementCount + answerRecordsMax > rowsMax;
    return isFull && this.choice.from !== undefined && !this.#isWatchingEnd;
  }

  get #rows(): HTMLElement[] {
    return [...this.#records.querySelectorAll<HTMLElement>(':scope > [data-offset]')];
  }

  #report(): void {
    const source = this.#source;
    const count = this.#rows.length;
    const isFollowing = this.#form.isLive && this.#isAtEnd;
    if (source instanceof RecordReader) {
      fill(this.#status, source.summary(count));
      this.#more.hidden = !source.hasMore || isFollowing;
      return;
    }
    fill(this.#status, source.summary, count === rowsMax ? ` The page shows at most ${recordsText(rowsMax)}.` : '');
    fill(this.#ranges, ...source.details.map((text) => element('li', {}, text)));
    this.#details.hidden = source.details.length === 0;
    this.#more.hidden = !source.hasMore;
  }

  #show(records: readonly ShownRecord[], scrolls: boolean, skipped = 0): void {
    const list = this.#records;
    if (skipped > 0) list.append(element('li', { class: 'gap' }, `${countText(skipped)} records are not shown`));
    list.append(...records.map((record) => recordRow(record, this.#log)));
    while (list.childElementCount > rowsMax) list.firstElementChild!.remove();
    if (records.length > 0 && scrolls) list.scrollTo(0, list.scrollHeight);
  }

  #showOlder(records: readonly ShownRecord[]): void {
    const list = this.#records;
    list.prepend(...records.map((record) => recordRow(record, this.#log)));
    while (list.childElementCount > rowsMax) list.lastElementChild!.remove();
    list.scrollTo(0, 0);
  }
}

function parametersOf({ kind, value }: Place): Parameters {
  if (kind === 'time') return { timeMs: String(new Date(value).getTime()) };
  return { offset: kind === 'offset' ? value : 'start' };
}
