import { type Address, remember } from './address.js';
import { element } from './dom.js';
import { type Place, placeInputs, placeOptions } from './fields.js';
import type { Filter } from './record-search.js';

/** The records that a page shows. */
export interface Choice extends Filter {
  /** `undefined`: the newest ones. */
  readonly from: Place | undefined;
}

export interface RecordFormListeners {
  readonly onChoice: () => void;
  readonly onLive: () => void;
}

/** Where the visitor chooses which records to read. The address keeps that choice. */
export class RecordForm {
  readonly root: HTMLElement;
  readonly #from = element(
    'select',
    { 'aria-label': 'From' },
    element('option', { value: '' }, 'Newest records'),
    ...placeOptions(['start', 'offset', 'time']),
  );
  readonly #inputs: ReturnType<typeof placeInputs>;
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
  #choice: Choice;

  constructor({ parameters }: Address, { onChoice, onLive }: RecordFormListeners) {
    const kind = (parameters.get('from') ?? '') as Place['kind'] | '';
    this.#inputs = placeInputs(this.#from, kind === '' ? undefined : { kind, value: parameters.get(kind) ?? '' });
    this.#filter.value = parameters.get('filter') ?? '';
    this.#fields.value = parameters.get('fields') ?? '';
    this.#isLive.checked = parameters.get('live') !== 'no';
    this.#choice = this.#typed();
    const submit = (event: Event): void => {
      event.preventDefault();
      this.#choice = this.#typed();
      this.#remember();
      onChoice();
    };
    this.#isLive.addEventListener('change', () => {
      this.#remember();
      onLive();
    });
    this.root = element(
      'form',
      { class: 'bar', submit },
      ...[this.#from, this.#inputs.offset, this.#inputs.time, this.#filter, this.#fields],
      element('label', { class: 'check' }, this.#isLive, 'Live'),
      element('button', { type: 'submit' }, 'Read'),
    );
  }

  /** What the visitor has confirmed with "Read". Later typing does not change it. */
  get choice(): Choice {
    return this.#choice;
  }

  get isLive(): boolean {
    return this.#isLive.checked;
  }

  /** Partitions have no offsets in common. */
  offerOffsets(isOffered: boolean): void {
    this.#from.querySelector<HTMLOptionElement>('[value=offset]')!.disabled = !isOffered;
  }

  #typed(): Choice {
    const filter = { text: this.#filter.value, fields: this.#fields.value.trim() };
    const kind = this.#from.value as Place['kind'] | '';
    if (kind === '') return { ...filter, from: undefined };
    const value = this.#inputs[kind === 'offset' ? kind : 'time'].value;
    // An address may lack the value.
    return { ...filter, from: kind === 'start' || value === '' ? { kind: 'start', value: '' } : { kind, value } };
  }

  #remember(): void {
    const { from, text: filter, fields } = this.#choice;
    const place = from && { from: from.kind, [from.kind]: from.value };
    remember({ ...place, filter, fields, live: this.isLive ? '' : 'no' });
  }
}
