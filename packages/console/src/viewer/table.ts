import { element, fill } from './dom.js';
import { countText } from './shown.js';

/** Content of a cell. An element is replaced only if another one looks different. */
export type Cell = Node | string;

/** The heading of a column of text, or of a column of numbers, which are aligned to the right. */
export type Column = string | { readonly number: string } | { readonly trend: string };

export interface Row {
  /** Identifies the row when the table is shown again. */
  readonly key: string;
  readonly cells: readonly Cell[];
  /** Decides the colour. */
  readonly health?: string;
  /** The rows that a partitioned log opens to. */
  readonly partitions?: readonly Row[] | undefined;
}

type Line = Row & { readonly isPartition?: boolean };

/**
 * A table that is shown again every few seconds. Only what differs is changed, so that the visitor
 * can click, select text, and keep the focus.
 */
export class Table {
  readonly root: HTMLElement;
  readonly #elements: Map<string, HTMLTableRowElement> = new Map();
  /** Keys of the rows whose partitions are shown. */
  readonly #opened: Set<string> = new Set();
  readonly #body = element('tbody');
  readonly #note = element('p', { class: 'empty', hidden: true });
  readonly #classes: readonly string[];
  readonly #empty: string;
  #rows: readonly Row[] = [];

  /** @param empty text for a table without rows */
  constructor(columns: readonly Column[], empty: string) {
    const kinds = columns.map((column) => Object.entries(typeof column === 'string' ? { text: column } : column)[0]!);
    this.#classes = kinds.map(([kind]) => `${kind}-column`);
    this.#empty = empty;
    const headings = kinds.map(([, text], at) => element('th', { scope: 'col', class: this.#classes[at]! }, text));
    this.root = element(
      'div',
      { class: 'wide' },
      element('table', {}, element('thead', {}, element('tr', {}, ...headings)), this.#body),
      this.#note,
    );
  }

  /** @param search the text that the rows were searched for */
  show(rows: readonly Row[], search = ''): void {
    this.#rows = rows;
    this.#draw();
    fill(this.#note, search === '' ? this.#empty : 'No name matches the search.');
    this.#note.hidden = rows.length > 0;
  }

  #draw(): void {
    const lines = this.#rows.flatMap((row): Line[] => {
      const partitions = this.#opened.has(row.key) ? (row.partitions ?? []) : [];
      return [row, ...partitions.map((partition) => ({ ...partition, isPartition: true }))];
    });
    const kept = new Set(lines.map(({ key }) => key));
    for (const [key, row] of this.#elements) {
      if (kept.has(key)) continue;
      row.remove();
      this.#elements.delete(key);
    }
    for (const [at, line] of lines.entries()) {
      const { key, cells, health = '', isPartition = false } = line;
      const row = this.#elements.get(key) ?? element('tr', {}, ...this.#classes.map(emptyCell));
      this.#elements.set(key, row);
      if (row.dataset.health !== health) row.dataset.health = health;
      row.classList.toggle('partition', isPartition);
      for (const [cell, content] of cells.entries())
        fill(row.cells[cell]!, content, cell === 0 ? this.#opener(line) : '');
      const place = this.#body.children[at] ?? null;
      if (place !== row) this.#body.insertBefore(row, place);
    }
  }

  #opener({ key, partitions }: Row): Cell {
    if (partitions === undefined) return '';
    const click = ({ currentTarget }: Event): void => {
      if (!this.#opened.delete(key)) this.#opened.add(key);
      // The button then equals its successor, so it stays and keeps the focus.
      (currentTarget as HTMLElement).ariaExpanded = String(this.#opened.has(key));
      this.#draw();
    };
    const attributes = { type: 'button', class: 'opener', 'aria-expanded': String(this.#opened.has(key)), click };
    return element('button', attributes, countText(partitions.length, 'partition'));
  }
}

function emptyCell(kind: string, at: number): HTMLTableCellElement {
  return at === 0 ? element('th', { scope: 'row' }) : element('td', { class: kind });
}
