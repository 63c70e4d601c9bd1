import type { ActionDialogComponents } from './action-dialog.js';
import { type Address, addressOf } from './address.js';
import { element, fill } from './dom.js';
import { LogFacts } from './log-facts.js';
import { RecordList } from './record-list.js';
import { ScheduleList } from './schedule-list.js';
import { AccessError, RequestError } from './server.js';
import { ValueList } from './value-list.js';
import type { View } from './view.js';

/** A log: its state, and its records, current values or schedule. */
export class LogView implements View {
  readonly root: HTMLElement;
  readonly #facts: LogFacts;
  readonly #list: RecordList | ValueList | ScheduleList;
  readonly #mayNameLetters: boolean;

  constructor(name: string, address: Address, components: ActionDialogComponents) {
    this.#mayNameLetters = name.endsWith('.dead');
    const showsValues = address.parameters.get('show') === 'values';
    const showsSchedule = address.parameters.get('show') === 'schedule';
    const schedule = showsSchedule ? new ScheduleList(name, address, components) : undefined;
    const records = showsValues || showsSchedule ? undefined : new RecordList(name, address, components.server);
    this.#list = records ?? schedule ?? new ValueList(name, address, components.server);
    const tab = (label: string, show: string, isCurrent: boolean): HTMLElement =>
      element('a', { href: addressOf(['log', name], { show }), 'aria-current': isCurrent ? 'page' : 'false' }, label);
    const tabs = element('nav', { class: 'tabs', 'aria-label': 'Content of the log' });
    this.#facts = new LogFacts(name, {
      ...components,
      choice: () => records?.choice ?? { text: '', fields: '', from: undefined },
      onAnswer: (log) => {
        const { isCompacted, canSchedule, lettersOf, hasReadOnlySettings, mayRead } = log;
        const isMonitor = hasReadOnlySettings === true && !mayRead;
        this.#list.root.hidden = lettersOf !== undefined || isMonitor;
        records?.adaptTo(log);
        schedule?.offerActions(log);
        const others = [
          ...(isCompacted || showsValues ? [tab('Current values', 'values', showsValues)] : []),
          ...(canSchedule || showsSchedule ? [tab('Schedule', 'schedule', showsSchedule)] : []),
        ];
        fill(tabs, ...(isMonitor || others.length === 0 ? [] : [tab('Records', '', records !== undefined), ...others]));
      },
    });
    this.root = element('section', {}, this.#facts.root, tabs, this.#list.root);
  }

  /** Both parts stop when one of them fails. */
  async run(signal: AbortSignal): Promise<void> {
    const stopped = new AbortController();
    const either = AbortSignal.any([signal, stopped.signal]);
    try {
      await Promise.all([this.#facts.run(either), this.#runList(either)]);
    } catch (error) {
      stopped.abort();
      // The log was deleted or trimmed. A new log with its name must not continue this list.
      if (error instanceof RequestError) this.#list.reset();
      // The facts may be available without the records: to an administrator who may not read them,
      // or without a quorum. They can take long then, so the first error is shown at once.
      this.#facts.refresh(signal).catch(() => {});
      throw error;
    }
  }

  /** The page for the dead letters of all partitions has no records: it links to their logs. */
  async #runList(signal: AbortSignal): Promise<void> {
    if (this.#mayNameLetters) await this.#facts.refresh(signal);
    try {
      if (!this.#list.root.hidden) await this.#list.run(signal);
    } catch (error) {
      // The facts hide the list from a visitor who may only describe the log, and they continue.
      if (error instanceof AccessError) await this.#facts.refresh(signal).catch(() => Promise.reject(error));
      if (!this.#list.root.hidden) throw error;
    }
  }
}
