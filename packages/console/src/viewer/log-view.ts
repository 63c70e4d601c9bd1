import type { ActionDialogComponents } from './action-dialog.js';
import type { Address } from './address.js';
import { element } from './dom.js';
import { LogFacts } from './log-facts.js';
import { RecordList } from './record-list.js';
import { RequestError } from './server.js';
import type { View } from './view.js';

/** A log: its state, and its records. */
export class LogView implements View {
  readonly root: HTMLElement;
  readonly #facts: LogFacts;
  readonly #records: RecordList;

  constructor(name: string, address: Address, components: ActionDialogComponents) {
    this.#records = new RecordList(name, address, components.server);
    this.#facts = new LogFacts(name, { ...components, records: this.#records });
    this.root = element('section', {}, this.#facts.root, this.#records.root);
  }

  /** Both parts stop when one of them fails. */
  async run(signal: AbortSignal): Promise<void> {
    const stopped = new AbortController();
    const either = AbortSignal.any([signal, stopped.signal]);
    try {
      await Promise.all([this.#facts.run(either), this.#records.run(either)]);
    } catch (error) {
      stopped.abort();
      // The log was deleted or trimmed. A new log with its name must not continue this list.
      if (error instanceof RequestError) this.#records.reset();
      // The facts may be available without the records: to an administrator who may not read them,
      // or without a quorum. They can take long then, so the first error is shown at once.
      this.#facts.refresh(signal).catch(() => {});
      throw error;
    }
  }
}
