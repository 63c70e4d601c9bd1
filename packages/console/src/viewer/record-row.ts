import { sizeText } from '@commitlog/runtime/internal';
import type { ShownRecord } from '../answers.js';
import { addressOf } from './address.js';
import { commandLine, commandText } from './command.js';
import { element } from './dom.js';
import { bytesText, foldedOut, timeText } from './shown.js';

/** Puts headings above a list of rows. The columns of partitions and keys appear when needed. */
export function withHeadings(list: HTMLElement): HTMLElement {
  const columns = { part: 'Partition', offset: 'Offset', time: 'Time', key: 'Key', content: 'Value' };
  const headings = Object.entries(columns).map(([column, text]) => element('span', { class: column }, text));
  return element('div', { class: 'record-table' }, element('div', { class: 'headings' }, ...headings), list);
}

/** A record on one line, which opens to the whole record. */
export function recordRow(record: ShownRecord, name: string): HTMLElement {
  const { offset, timeMs, key, value, partition, isTombstone } = record;
  const log = partition === undefined ? name : `${name}/${partition}`;
  const details = element(
    'details',
    {},
    element(
      'summary',
      {},
      ...(partition === undefined ? [] : [element('span', { class: 'part', title: 'Partition' }, `${partition}`)]),
      element('span', { class: 'offset', title: 'Offset' }, String(offset)),
      element('time', { class: 'time' }, timeText(timeMs)),
      element('b', { class: 'key', dir: 'auto' }, key === undefined ? '' : bytesText(key).slice(0, 100)),
      isTombstone
        ? element('span', { class: 'badge', title: 'This record deletes its key' }, 'tombstone')
        : element('span', { class: 'value', dir: 'auto' }, bytesText(value).slice(0, 500)),
    ),
  );
  details.addEventListener('toggle', () => details.append(contentOf(record, log)), { once: true });
  return element('li', { 'data-log': log, 'data-offset': offset }, details);
}

/** The whole record. It is made when the visitor opens it. */
function contentOf({ offset, timeMs, key, value, headers, partition }: ShownRecord, log: string): HTMLElement {
  const link = element('a', { href: addressOf(['log', log], { from: 'offset', offset: `${offset}` }) }, `${offset}`);
  const fields: [string, Node | string][] = [
    ...(partition === undefined ? [] : [['Partition', log] as [string, string]]),
    ['Offset', link],
    // On a phone, the line above has no room for it.
    ['Time', timeText(timeMs)],
    ...(key === undefined ? [] : [['Key', bytesText(key)] as [string, string]]),
    ...headers.map((header): [string, string] => [
      header.name,
      header.value === undefined ? '' : bytesText(header.value),
    ]),
    ['Size', sizeText(value.bytes)],
  ];
  return element(
    'div',
    { class: 'record' },
    element(
      'dl',
      {},
      ...fields.flatMap(([name, text]) => [element('dt', {}, name), element('dd', {}, element('bdi', {}, text))]),
    ),
    element('pre', { tabindex: 0, dir: 'auto' }, foldedOut(value)),
    ...(value.isCut ? [element('p', {}, 'Only the beginning of this value is shown.')] : []),
    commandLine(commandText('consume', '--log', log, '--from', `${offset}`, '--limit', '1')),
  );
}
