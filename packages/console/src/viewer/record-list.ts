import type { ShownRecord } from '../answers.js';
import { type Address, remember } from './address.js';
import { element, fill } from './dom.js';
import { recordRow, withHeadings } from './record-row.js';
import { type Filter, RecordSearch } from './record-search.js';
import { type Parameters, RequestError, type Server, withLogId } from './server.js';
import { countText, recordsText, zoneName } from './shown.js';
import { aborted, pause } from './view.js';

/** Number of records that are shown before the visitor asks for more. */
const pageRecords = 100;
/** Number of records on the page. Older ones are removed while it follows the log. */
const rowsMax = 1000;
const everyMs = 1000;

/** The records of a log: from a place on, live, or those that a search finds. */
export class RecordList {
  readonly root: HTMLElement;
  readonly #log: string;
  readonly #server: Server;
  readonly #from = element(
    'select',
    { 'aria-label': 'From', change: () => this.#fromChanged() },
    element('option', { value: '' }, 'Newest records'),
    element('option', { value: 'start' }, 'Start of the log'),
    element('option', { value: 'offset' }, 'Offset'),
    element('option', { value: 'time' }, `Time (${zoneName})`),
  );
  readonly #offset = element('input', { type: 'number', min: 0, 'aria-label': 'Offset' });
  readonly #time = element('input', { type: 'datetime-local', step: 1, 'aria-label': 'Time' });
  readonly #filter = element('input', {
    type: 'search',
    placeholder: 'Key, value or header contains…',
    'aria-label': 'Key, value or header contains',
    'data-search': true,
  });
  readonly #fields = element('input', {
    class: 'fields',
    placeholder: 'JSON fields: status = paid and total > 100',
    'aria-label': 'JSON fields',
    autocapitalize: 'off',
    spellcheck: 'false',
  });
  readonly #isLive = element('input', { type: 'checkbox' });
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
  /** Where to continue after an error. */
  #next: Parameters | undefined;
  #search: RecordSearch | undefined;
  /** Whether all requested records are shown, apart from new matches of a live search. */
  #isComplete = false;

  constructor(log: string, { parameters }: Address, server: Server) {
    this.#log = log;
    this.#server = server;
    this.#from.value = parameters.get('from') ?? '';
    this.#offset.value = parameters.get('offset') ?? '';
    this.#time.value = parameters.get('time') ?? '';
    this.#filter.value = parameters.get('filter') ?? '';
    this.#fields.value = parameters.get('fields') ?? '';
    this.#isLive.checked = parameters.get('live') !== 'no';
    this.#fromChanged();
    const read = (event: Event): void => {
      event.preventDefault();
      this.#remember();
      this.reset();
    };
    this.reset();
    this.root = element(
      'div',
      {},
      element(
        'form',
        { class: 'bar', submit: read },
        this.#from,
        this.#offset,
        this.#time,
        this.#filter,
        this.#fields,
        element('label', { class: 'check' }, this.#isLive, 'Live'),
        element('button', { type: 'submit' }, 'Read'),
      ),
      element('div', { class: 'bar' }, this.#status, this.#more),
      this.#details,
      withHeadings(this.#records),
    );
  }

  /** The filter that the visitor has typed. */
  get filter(): Filter {
    return { text: this.#filter.value, fields: this.#fields.value.trim() };
  }

  /** Partitions have no offsets in common. */
  offerOffsets(isOffered: boolean): void {
    this.#from.querySelector<HTMLOptionElement>('[value=offset]')!.disabled = !isOffered;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#restart = new AbortController();
      const either = AbortSignal.any([signal, this.#restart.signal]);
      try {
        if (this.#search !== undefined) await this.#find(this.#search, either);
        else if (!this.#isComplete) await this.#read(this.#next ?? this.#start(), either);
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
    const { text, fields } = this.filter;
    const isSearch = text !== '' || fields !== '';
    const from = this.#from.value === '' ? undefined : this.#start();
    this.#search = isSearch ? new RecordSearch({ log: this.#log, text, fields }, from, this.#server) : undefined;
    this.#more.textContent = isSearch ? 'Continue search' : 'Load more';
    this.#details.hidden = true;
    this.#next = undefined;
    this.#isComplete = false;
    this.#records.replaceChildren();
    this.#status.textContent = '';
    this.#more.hidden = true;
    this.#restart.abort();
  }

  #readMore(): void {
    this.#isComplete = false;
    this.#restart.abort();
  }

  /** Lets the server search within its budget. A live search then looks at new records. */
  async #find(search: RecordSearch, signal: AbortSignal): Promise<void> {
    const report = (): void => {
      const isCut = this.#records.childElementCount === rowsMax;
      fill(this.#status, search.summary, isCut ? ` The page shows at most ${recordsText(rowsMax)}.` : '');
      fill(this.#ranges, ...search.details.map((text) => element('li', {}, text)));
      this.#details.hidden = search.details.length === 0;
      this.#more.hidden = !search.hasMore;
    };
    if (!this.#isComplete) {
      this.#more.hidden = true;
      fill(this.#status, 'Searching…');
      const found = await search.more(signal);
      if (search.isBackward && this.#records.hasChildNodes()) this.#showOlder(found);
      else this.#show(found);
      this.#isComplete = true;
    }
    report();
    if (!search.isBackward && search.hasMore) return;
    while (this.#isLive.checked) {
      await pause(pauseMs(search.details.length), signal);
      this.#show(await search.newer(signal));
      report();
    }
  }

  /** Shows records from a place on: a page of them, or all that follow. */
  async #read(from: Parameters, signal: AbortSignal): Promise<void> {
    const isLive = this.#isLive.checked;
    const isNewest = this.#from.value === '';
    this.#more.hidden = true;
    let place = from;
    /** Offset of the first record that was not shown. */
    let missing: number | undefined;
    /** End of the requested last records. In a compacted log, they span any number of offsets. */
    let lastEnd: number | undefined;
    for (let shown = 0; ;) {
      const answer = await this.#server.get('records', { log: this.#log, ...place }, signal);
      const { records, next, end, logId, offsets, lineage } = answer;
      const skipped = missing === undefined ? 0 : next - records.length - missing;
      if (skipped > 0) this.#records.append(gapOf(skipped));
      this.#show(records);
      shown += records.length;
      if (place.last !== undefined) lastEnd = end;
      // A busy log has more new records than a person can read, so only some of them are shown.
      const isBehind = isLive && isNewest && end - Math.max(next, lastEnd ?? 0) > rowsMax;
      missing = isBehind ? next : undefined;
      const reached = { offset: String(offsets ?? next), ...(lineage && { lineage }) };
      place = withLogId({ ...reached, ...(isBehind && { last: String(pageRecords) }) }, logId);
      this.#next = place;
      const extent = offsets ? ` from ${countText(offsets.length, 'partition')}` : `; end offset ${countText(end)}`;
      fill(this.#status, `${recordsText(this.#records.childElementCount)}${extent}`);
      const isAtEnd = next >= end;
      // A busy log is never read to its very end.
      const isNearEnd = isAtEnd || (isNewest && end - next < pageRecords);
      if (isLive && (isNearEnd || isBehind)) await pause(pauseMs(offsets?.length), signal);
      signal.throwIfAborted();
      if (isLive || (!isAtEnd && shown < pageRecords)) continue;
      this.#more.hidden = isAtEnd;
      this.#isComplete = true;
      return;
    }
  }

  #show(records: readonly ShownRecord[]): void {
    const list = this.#records;
    const isAtBottom = list.scrollTop + list.clientHeight >= list.scrollHeight - 10;
    list.append(...records.map((record) => recordRow(record, this.#log)));
    while (list.childElementCount > rowsMax) list.firstElementChild!.remove();
    if (records.length > 0 && isAtBottom) list.scrollTo(0, list.scrollHeight);
  }

  #showOlder(records: readonly ShownRecord[]): void {
    const list = this.#records;
    list.prepend(...records.map((record) => recordRow(record, this.#log)));
    while (list.childElementCount > rowsMax) list.lastElementChild!.remove();
    list.scrollTo(0, 0);
  }

  /** The place that the visitor has chosen. */
  #start(): Parameters {
    switch (this.#from.value) {
      case 'start':
        return { offset: 'start' };
      case 'offset':
        return { offset: this.#offset.value || 'start' };
      case 'time':
        return this.#time.value === '' ? { offset: 'start' } : { timeMs: String(new Date(this.#time.value).getTime()) };
      default:
        return { last: String(pageRecords) };
    }
  }

  #fromChanged(): void {
    this.#offset.hidden = this.#from.value !== 'offset';
    this.#time.hidden = this.#from.value !== 'time';
  }

  #remember(): void {
    const from = this.#from.value;
    remember({
      from,
      offset: from === 'offset' ? this.#offset.value : '',
      time: from === 'time' ? this.#time.value : '',
      filter: this.#filter.value,
      fields: this.#fields.value,
      live: this.#isLive.checked ? '' : 'no',
    });
  }
}

/** A page that follows a log causes at most 100 reads per second. */
function pauseMs(partitions = 1): number {
  return everyMs * Math.max(1, partitions / 100);
}

function gapOf(count: number): HTMLElement {
  return element('li', { class: 'gap' }, `${countText(count)} records are not shown`);
}
