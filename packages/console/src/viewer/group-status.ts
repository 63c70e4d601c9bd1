import type { ShownCursor } from '../answers.js';
import { element } from './dom.js';
import { logLink } from './log-rows.js';
import { countText, timeText } from './shown.js';
import { type Row, Table } from './table.js';

/** The logs in which a group waits or has failed. It is hidden if there are none. */
export class GroupStatus {
  readonly #table = new Table(
    ['Log', 'Last failure', 'Reason for waiting', { number: 'Read position' }, { number: 'Pending retries' }],
    '',
  );
  readonly root: HTMLElement = element(
    'div',
    { class: 'group-status', hidden: true },
    element('h2', {}, 'Failures and retries'),
    this.#table.root,
  );

  show(logs: readonly ShownCursor[]): void {
    const rows = logs.filter(({ wait, lastFailure, progress }) => wait ?? lastFailure ?? progress).map(rowOf);
    this.#table.show(rows);
    this.root.hidden = rows.length === 0;
  }
}

function rowOf({ log, wait, lastFailure, progress }: ShownCursor): Row {
  const cells = [
    logLink(log),
    lastFailure ? failureOf(lastFailure) : '',
    wait ? element('div', {}, wait.explanation, timeLine('Until', wait.untilMs)) : '',
    progress ? countText(progress.front) : '',
    progress ? countText(progress.waitingLanes) : '',
  ];
  return { key: log, cells };
}

function failureOf({
  offset,
  attempts,
  timeMs,
  error = '',
  retryAtMs,
  isDeadLetter,
}: NonNullable<ShownCursor['lastFailure']>): HTMLElement {
  return element(
    'div',
    {},
    element('div', { class: 'problem' }, error),
    `Offset ${countText(offset)}, attempt ${countText(attempts)}${isDeadLetter ? ', became a dead letter' : ''}`,
    timeLine('Failed', timeMs),
    timeLine('Next retry', retryAtMs),
  );
}

function timeLine(label: string, timeMs: number | undefined): HTMLElement | string {
  return timeMs === undefined ? '' : element('div', {}, `${label}: `, element('time', {}, timeText(timeMs)));
}
