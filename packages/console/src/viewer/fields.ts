import { element } from './dom.js';
import type { Parameters } from './server.js';
import { zoneName } from './shown.js';

/** A value of an action that the visitor chooses. */
export interface Field {
  /** Name of the option on the command line, and of the parameter. */
  readonly option: string;
  readonly label: string;
  readonly controls: readonly HTMLElement[];
  /** Empty: the option is left out. */
  readonly value: () => string;
  /** Whether the option takes no value on the command line. Default: false. */
  readonly isFlag?: boolean;
  /** Whether the values of other fields leave this one without a meaning. Default: false. */
  readonly isHidden?: () => boolean;
}

type Attributes = Readonly<Record<string, string | boolean>>;

const plain = { autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' };

/** A field that must have a text. */
export function requiredField(option: string, label: string, attributes: Attributes = {}): Field {
  const input = element('input', { ...plain, required: true, ...attributes });
  return { option, label, controls: [input], value: () => input.value.trim() };
}

/** A field whose text counts as it is typed, with its spaces. */
export function textField(option: string, label: string, attributes: Attributes = {}): Field {
  const input = element('input', { ...plain, ...attributes });
  return { option, label, controls: [input], value: () => input.value };
}

/** A box that the visitor may check. */
export function flagField(option: string, label: string): Field {
  const box = element('input', { type: 'checkbox' });
  return { option, label, controls: [box], isFlag: true, value: () => (box.checked ? 'true' : '') };
}

/** A field for a limit. Empty means that there is none. Only a change counts. */
export function limitField(
  option: string,
  label: string,
  { before = '', none = 'unlimited', cleared = 'unlimited' } = {},
): Field {
  const input = element('input', { ...plain, value: before, placeholder: none });
  const value = (): string => {
    const text = input.value.trim();
    if (text === before) return '';
    return text === '' ? cleared : text;
  };
  return { option, label, controls: [input], value };
}

/** A field with a few choices, by their values. Only a change counts. */
export function choiceField(option: string, label: string, choices: Parameters, before = ''): Field {
  const options = Object.entries(choices).map(([value, text]) =>
    element('option', { value, selected: value === before }, text),
  );
  const select = element('select', {}, ...options);
  return { option, label, controls: [select], value: () => (select.value === before ? '' : select.value) };
}

const places = { start: 'Start of the log', end: 'End of the log', offset: 'Offset', time: `Time (${zoneName})` };

/** A place in a log: an end, an offset or a time. */
export interface Place {
  readonly kind: keyof typeof places;
  /** An offset or a local time, as its input has it. Empty for an end. */
  readonly value: string;
}

/** The inputs for an offset and a time. Only that of the chosen kind is shown and required. */
export function placeInputs(kind: HTMLSelectElement, first?: Place): Record<'offset' | 'time', HTMLInputElement> {
  const inputs = {
    offset: element('input', { type: 'number', min: 0, 'aria-label': 'Offset' }),
    time: element('input', { type: 'datetime-local', step: 1, 'aria-label': 'Time' }),
  };
  const show = (): void => {
    for (const [name, input] of Object.entries(inputs)) {
      input.required = kind.value === name;
      input.hidden = input.disabled = !input.required;
    }
  };
  if (first !== undefined) kind.value = first.kind;
  if (first?.kind === 'offset' || first?.kind === 'time') inputs[first.kind].value = first.value;
  kind.addEventListener('input', show);
  show();
  return inputs;
}

export function placeOptions(kinds: readonly Place['kind'][]): HTMLOptionElement[] {
  return kinds.map((value) => element('option', { value }, places[value]));
}

/** @param first the place that is chosen at first. Default: the first kind */
export function placeField(option: string, label: string, kinds: readonly Place['kind'][], first?: Place): Field {
  const kind = element('select', {}, ...placeOptions(kinds));
  const inputs = placeInputs(kind, first);
  const value = (): string => {
    if (kind.value === 'offset') return inputs.offset.value;
    // The command line may run in another time zone.
    if (kind.value === 'time') return inputs.time.value && new Date(inputs.time.value).toISOString();
    return kind.value;
  };
  return { option, label, controls: [kind, inputs.offset, inputs.time], value };
}
