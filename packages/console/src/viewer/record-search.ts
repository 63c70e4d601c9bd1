import type { SearchedRange, ShownRecord } from '../answers.js';
import { type Parameters, type Server, withLogId } from './server.js';
import { countText, heldBackText, recordsText } from './shown.js';

/** A text that a record contains, and conditions on its JSON fields. Each may be empty. */
export type Filter = Readonly<Record<'text' | 'fields', string>>;

/** A search on the server. Each request widens the range that was searched. */
export class RecordSearch {
  readonly #wanted: Parameters;
  readonly #from: Parameters | undefined;
  readonly #server: Server;
  /** One for each partition. Empty before the first answer. */
  #ranges: readonly SearchedRange[] = [];
  #logId: string | undefined;
  /** Stands for the records before the ends of the ranges. */
  #lineage = '';
  #found = 0;

  /** @param from where to begin; `undefined` to go back from the newest record */
  constructor({ fields, ...wanted }: Filter & { readonly log: string }, from: Parameters | undefined, server: Server) {
    this.#wanted = { ...wanted, ...(fields && { fields }) };
    this.#from = from;
    this.#server = server;
  }

  get isBackward(): boolean {
    return this.#from === undefined;
  }

  /** Whether `more` has records left to search. */
  get hasMore(): boolean {
    return this.#ranges.some(({ start, from, to, end }) => (this.isBackward ? from > start : to < end));
  }

  get partitions(): number {
    return this.#ranges.length;
  }

  /** What was found, and which records were searched. */
  get summary(): string {
    const sum = (of: (range: SearchedRange) => number): number => this.#ranges.reduce((all, each) => all + of(each), 0);
    const searched = sum(({ from, to }) => to - from);
    const [older, newer] = [sum(({ start, from }) => from - start), sum(({ to, end }) => end - to)];
    const where =
      this.#ranges.length > 1
        ? `${recordsText(searched)} in ${countText(this.#ranges.length, 'partition')}`
        : rangeText(this.#ranges[0]!);
    const left = [older > 0 && countText(older, 'older record'), newer > 0 && countText(newer, 'newer record')];
    const heldBack = heldBackText(this.#ranges.flatMap(({ blockedBy }) => blockedBy ?? []));
    const isWhole = this.isBackward || this.#from?.offset === 'start';
    const all = heldBack !== '' ? '' : isWhole ? ': the whole log' : ', up to the end';
    const rest = older + newer === 0 ? all : `. Not searched: ${left.filter(Boolean).join(', ')}`;
    return `Found ${recordsText(this.#found)}. Searched ${where}${rest}.${heldBack}`;
  }

  /** The range of each partition. Empty for a single log. */
  get details(): readonly string[] {
    if (this.#ranges.length < 2) return [];
    return this.#ranges.map((range, partition) => `${this.#wanted.log}/${partition}: ${rangeText(range)}`);
  }

  /** Begins the search, or continues it in its direction. */
  more(signal: AbortSignal): Promise<readonly ShownRecord[]> {
    if (this.#ranges.length === 0) return this.#ask(this.#from ?? {}, signal, (range) => range);
    if (!this.isBackward) return this.newer(signal);
    const before = this.#ranges.map(({ from }) => from).join();
    return this.#ask({ before }, signal, ({ start, from }) => ({ start, from }));
  }

  /** Searches the records after the range. */
  newer(signal: AbortSignal): Promise<readonly ShownRecord[]> {
    const offset = this.#ranges.map(({ to }) => to).join();
    return this.#ask({ offset, lineage: this.#lineage }, signal, ({ to, end, blockedBy }) => ({ to, end, blockedBy }));
  }

  /** Notes the offset at which each partition starts now, and how many matches were before it. */
  trim(starts: readonly number[], matches: number): void {
    this.#found -= matches;
    this.#ranges = this.#ranges.map((range, at) => {
      const left = (offset: number): number => Math.max(offset, starts[at] ?? 0);
      return { ...range, start: left(range.start), from: left(range.from), to: left(range.to), end: left(range.end) };
    });
  }

  async #ask(
    place: Parameters,
    signal: AbortSignal,
    widened: (range: SearchedRange) => Partial<SearchedRange>,
  ): Promise<readonly ShownRecord[]> {
    const parameters = withLogId({ ...this.#wanted, ...place }, this.#logId);
    const { records, ranges, logId, lineage = '' } = await this.#server.get('search', parameters, signal);
    // The log may have got more partitions.
    this.#ranges = ranges.map((range, at) => ({ ...range, ...this.#ranges[at], ...widened(range) }));
    this.#logId = logId;
    if (place.before === undefined) this.#lineage = lineage;
    this.#found += records.length;
    return records;
  }
}

function rangeText({ from, to }: SearchedRange): string {
  return from === to ? 'no records' : `offsets ${countText(from)} to ${countText(to - 1)}`;
}
