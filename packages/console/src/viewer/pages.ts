import { type Address, remember } from './address.js';
import { button, element } from './dom.js';
import type { Parameters } from './server.js';
import { countText } from './shown.js';

/** How a list is searched: the name of the parameter, and what visitors read. */
const searches = { contains: 'Name contains', prefix: 'Name starts with', id: 'Exact id' };

/** Chooses a page of a long list: by a part of the names, and with "Previous" and "Next". */
export class Pages {
  readonly root: HTMLElement;
  readonly #search = element('input', { type: 'search', 'data-search': true, input: () => this.#goTo(['']) });
  readonly #previous = button('Previous', { press: () => this.#goTo(this.#starts.slice(0, -1)) });
  readonly #next = button('Next', { press: () => this.#goTo([...this.#starts, this.#after]) });
  readonly #page = element('span', { role: 'status' });
  readonly #onTurn: () => void;
  readonly #kind: keyof typeof searches | undefined;
  /** The tab stays in the address. */
  readonly #kept: Parameters;
  /** The names after which the page that is shown and those before it begin. */
  #starts: readonly string[];
  #after = '';

  /**
   * @param onTurn called when the visitor wants another page
   * @param kind how to search; `undefined` without a search
   */
  constructor({ parameters }: Address, onTurn: () => void, kind?: keyof typeof searches) {
    const start = parameters.get('after') ?? '';
    if (kind !== undefined) {
      this.#search.value = parameters.get(kind) ?? '';
      this.#search.placeholder = `${searches[kind]}…`;
      this.#search.ariaLabel = searches[kind];
    }
    this.#starts = start === '' ? [''] : ['', start];
    this.#onTurn = onTurn;
    this.#kind = kind;
    this.#kept = { show: parameters.get('show') ?? '' };
    const search = kind === undefined ? [] : [this.#search];
    this.root = element('div', { class: 'bar' }, ...search, this.#previous, this.#page, this.#next);
  }

  /** The page to request. */
  get wanted(): Parameters & { readonly after: string } {
    return { ...(this.#kind !== undefined && { [this.#kind]: this.search }), after: this.#starts.at(-1)! };
  }

  /** What the visitor searches for. */
  get search(): string {
    return this.#search.value;
  }

  /** @param next the name after which the next page begins; empty if there is none */
  show(next: string): void {
    this.#after = next;
    this.#previous.disabled = this.#starts.length === 1;
    this.#next.disabled = next === '';
    const isOnly = this.#previous.disabled && this.#next.disabled;
    for (const control of [this.#previous, this.#page, this.#next]) control.hidden = isOnly;
    this.root.hidden = this.#kind === undefined && isOnly;
    const page = `Page ${countText(this.#starts.length)}`;
    if (this.#page.textContent !== page) this.#page.textContent = page;
  }

  #goTo(starts: readonly string[]): void {
    this.#starts = starts;
    remember({ ...this.#kept, ...this.wanted });
    this.#onTurn();
  }
}
