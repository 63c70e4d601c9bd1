import { type Action, commandOf, parametersOf } from './action.js';
import { commandLine } from './command.js';
import { button, element, fill } from './dom.js';
import type { Field } from './fields.js';
import type { Server } from './server.js';

export interface ActionDialogComponents {
  readonly server: Server;
  /** Tells the visitor what was done, and goes to another address if there is one. */
  readonly onDone: (what: string, goTo: string | undefined) => void;
}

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
  readonly #submit = element('button', { type: 'submit' });
  readonly #cancel = button('Cancel', { press: () => this.#dialog.close() });
  readonly #stopped = new AbortController();
  /** Whether the visitor has read what will be lost. */
  #isWarned = false;

  constructor(action: Action, components: ActionDialogComponents) {
    this.#action = action;
    this.#with = components;
    const { title, subject, fields = [] } = action;
    const asked = typeof subject === 'string' ? fields : [subject, ...fields];
    const submitted = (event: Event): void => {
      event.preventDefault();
      void this.#run();
    };
    const form = element(
      'form',
      { submit: submitted, input: () => this.#changed() },
      element('h2', { id: 'action-title' }, title),
      ...asked.map(rowOf),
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
    for (const { controls, isHidden } of this.#action.fields ?? []) {
      controls[0]!.closest('label')!.hidden = isHidden?.() ?? false;
    }
    const command = commandOf(this.#action);
    this.#command.replaceChildren(element('p', { class: 'hint' }, 'Equivalent command:'), commandLine(command));
    this.#command.hidden = command === '';
    this.#say('');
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
        return;
      }
      const done = await run(call);
      this.#dialog.close();
      onDone(done, goTo?.(parameters));
    } catch (error) {
      if (!signal.aborted) this.#say(error instanceof Error ? error.message : String(error), true);
    } finally {
      this.#submit.disabled = false;
    }
  }

  /** The warning that the visitor has yet to read. */
  #pendingWarning(): Action['warning'] {
    const { warning, needsWarning = () => true } = this.#action;
    return !this.#isWarned && needsWarning(parametersOf(this.#action)) ? warning : undefined;
  }

  #say(text: string, isProblem = false): void {
    const { label } = this.#action;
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
