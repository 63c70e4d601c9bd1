import { type Action, commandOf, parametersOf } from './action.js';
import { commandLine } from './command.js';
import { button, element, fill } from './dom.js';
import type { Field } from './fields.js';
import type { Server } from './server.js';
import { pause } from './view.js';

export interface ActionDialogComponents {
  readonly server: Server;
  /** Tells the visitor what was done, and goes to another address if there is one. */
  readonly onDone: (what: string, goTo: string | undefined) => void;
}

/** A warning cannot be confirmed sooner than this, so that a slow double-click does not do it. */
const readingMs = 500;

/**
 * Asks for the values of an action, shows the command that does the same, and does it. If something
 * would be lost, it first says what, and the visitor presses the button again.
 */
class ActionDialog {
  readonly #action: Action;
  readonly #with: ActionDialogComponents;
  readonly #dialog = element('dialog', { 'aria-labelledby': 'action-title', close: () => this.#closed() });
  readonly #command = element('div');
  readonly #message = element('p', { role: 'alert' });
  readonly #submit = element('button', { type: 'submit', click: ignoreRepeated });
  readonly #fields: readonly Field[];
  readonly #cancel = button('Cancel', { press: () => this.#dialog.close() });
  readonly #stopped = new AbortController();
  /** Whether the visitor has read what will be lost. */
  #isWarned = false;

  constructor(action: Action, components: ActionDialogComponents) {
    this.#action = action;
    this.#with = components;
    const { title, subject, fields = [] } = action;
    this.#fields = typeof subject === 'string' ? fields : [subject, ...fields];
    const submitted = (event: Event): void => {
      event.preventDefault();
      if (this.#isValid()) void this.#run();
    };
    const form = element(
      'form',
      { novalidate: true, submit: submitted, input: () => this.#changed() },
      element('h2', { id: 'action-title' }, title),
      ...this.#fields.map(rowOf),
      this.#command,
      this.#message,
      element('div', { class: 'bar' }, this.#cancel, this.#submit),
    );
    this.#dialog.append(form);
    this.#changed();
  }

  open(): void {
    document.body.append(this.#dialog);
    this.#dialog.showModal();
  }

  #changed(): void {
    this.#isWarned = false;
    for (const field of this.#fields) labelOf(field).hidden = field.isHidden?.() ?? false;
    const command = commandOf(this.#action);
    this.#command.replaceChildren(element('p', { class: 'hint' }, 'Equivalent command:'), commandLine(command));
    this.#command.hidden = command === '';
    this.#say('');
  }

  /** Makes the checks that need no request, and says what is wrong at the field. */
  #isValid(): boolean {
    const wrong = this.#dialog.querySelector<HTMLInputElement>('label:not([hidden]) :invalid');
    if (wrong !== null) this.#sayAt(wrong, wrong.validationMessage);
    return wrong === null;
  }

  async #run(): Promise<void> {
    const { run, goTo } = this.#action;
    const warning = this.#pendingWarning();
    const { server, onDone } = this.#with;
    const { signal } = this.#stopped;
    const parameters = parametersOf(this.#action);
    const call = { parameters, server, signal, onProgress: (text: string) => this.#say(text) };
    this.#submit.disabled = true;
    try {
      const lost = await warning?.(call);
      // The visitor has changed a value meanwhile, so this warning may be the wrong one.
      if (JSON.stringify(parametersOf(this.#action)) !== JSON.stringify(parameters)) return;
      if (lost !== undefined) {
        this.#isWarned = true;
        this.#say(lost, true);
        // A second press of the same key must not confirm what the visitor has not read.
        this.#cancel.focus();
        return await pause(readingMs, signal);
      }
      const done = await run(call);
      this.#dialog.close();
      onDone(done, goTo?.(parameters));
    } catch (error) {
      if (!signal.aborted) this.#refused(error instanceof Error ? error.message : String(error));
    } finally {
      this.#submit.disabled = false;
    }
  }

  /** The warning that the visitor has yet to read. */
  #pendingWarning(): Action['warning'] {
    const { warning, needsWarning = () => true } = this.#action;
    return !this.#isWarned && needsWarning(parametersOf(this.#action)) ? warning : undefined;
  }

  /** The node begins the message about a parameter with its name. */
  #refused(message: string): void {
    const [, name = '', reason = ''] = /^([\w-]+): (.*)/s.exec(message) ?? [];
    const field = this.#fields.find(({ option, isHidden }) => option === name.replaceAll('_', '-') && !isHidden?.());
    const control = field && [...labelOf(field).querySelectorAll<HTMLElement>(':enabled:not(option)')].at(-1);
    if (control === undefined) this.#say(message, true);
    else this.#sayAt(control, reason);
  }

  #sayAt(control: HTMLElement, problem: string): void {
    this.#isWarned = false;
    this.#say(problem, true);
    control.closest('label')!.after(this.#message);
    control.ariaInvalid = 'true';
    control.focus();
  }

  #say(text: string, isProblem = false): void {
    const { label } = this.#action;
    this.#dialog.querySelector('[aria-invalid]')?.removeAttribute('aria-invalid');
    if (this.#command.nextSibling !== this.#message) this.#command.after(this.#message);
    fill(this.#message, text);
    this.#message.classList.toggle('problem', isProblem);
    this.#submit.classList.toggle('danger', this.#isWarned);
    // With an ellipsis, the button asks first.
    this.#submit.textContent = this.#pendingWarning() === undefined ? label : `${label}…`;
  }

  #closed(): void {
    this.#stopped.abort();
    this.#dialog.remove();
  }
}

/** The second click of a double-click may land on a button that was not there at the first. */
function ignoreRepeated(event: Event): void {
  if ((event as MouseEvent).detail > 1) event.preventDefault();
}

function labelOf({ controls }: Field): HTMLElement {
  return controls[0]!.closest('label')!;
}

function rowOf({ label, controls }: Field): HTMLElement {
  return element('label', {}, element('span', {}, label), ...controls);
}

/** A button that opens the dialog of an action. */
export function actionButton(
  label: string,
  action: () => Action,
  components: ActionDialogComponents,
): HTMLButtonElement {
  return button(`${label}…`, { name: label, press: () => new ActionDialog(action(), components).open() });
}
