import { sizeText } from '@commitlog/runtime/internal';
import type { ShownLog } from '../answers.js';
import { addressOf } from './address.js';
import { element } from './dom.js';
import { countText, timeText } from './shown.js';
import type { Cell, Column, Row } from './table.js';
import { lagTrend, rateTrend } from './trends.js';

export const logColumns: readonly Column[] = [
  'Log',
  { number: 'Records' },
  { number: 'Size' },
  { trend: 'Records/s' },
  { trend: 'Lag' },
  { number: 'Dead letters' },
  'Last append',
];

export function logRow(log: ShownLog): Row {
  const { name, end, bytes, archive, lag, lastAppendMs, partitions } = log;
  const problem = problemOf(log);
  const archived = archive?.bytes ? ` + ${sizeText(archive.bytes)} archived` : '';
  return {
    key: name,
    cells: [
      problem === ''
        ? logLink(name)
        : element('span', {}, logLink(name), ' ', element('span', { class: 'problem' }, problem)),
      recordCountOf(log),
      bytes === undefined ? '' : `${sizeText(bytes)}${archived}`,
      rateTrend(name, end),
      lagTrend(`log ${name}`, lag),
      deadLettersOf(log),
      lastAppendMs === undefined ? '' : element('time', {}, timeText(lastAppendMs)),
    ],
    partitions: partitions?.map(logRow),
  };
}

/** The number of records. Of a compacted log, only the number of its offsets is known. */
export function recordCountOf({ start, end, isCompacted }: ShownLog): string {
  if (start === undefined || end === undefined) return '';
  return `${isCompacted && end > start ? '≤ ' : ''}${countText(end - start)}`;
}

function problemOf({ risk, isMissing, partitions }: ShownLog): string {
  if (isMissing) return 'missing';
  if (partitions?.some((partition) => partition.isMissing)) return 'partition missing';
  return risk === 'stopped' ? 'no quorum' : '';
}

export function logLink(log: string): HTMLElement {
  return element('a', { href: addressOf(['log', log]) }, log);
}

/** A link to the dead letters of all partitions of a log. */
export function lettersLink(log: string, text: string): HTMLElement {
  return element('a', { href: addressOf(['log', `${log}.dead`]) }, text);
}

/** The number of dead letters of a log, as a link. Of a partitioned log, it is their sum. */
export function deadLettersOf({
  name,
  deadLetters,
  partitions,
}: Pick<ShownLog, 'name' | 'deadLetters' | 'partitions'>): Cell {
  const logs = partitions?.flatMap((partition) => partition.deadLetters ?? []) ?? deadLetters ?? [];
  if (logs.length === 0) return '';
  if (partitions !== undefined && logs.length > 1) {
    const isKnown = logs.every(({ count }) => count !== undefined);
    return lettersLink(name, isKnown ? countText(logs.reduce((sum, { count = 0 }) => sum + count, 0)) : '?');
  }
  const links = logs.flatMap(({ log, count }) => [
    ' + ',
    element('a', { href: addressOf(['log', log]), title: log }, count === undefined ? '?' : countText(count)),
  ]);
  return element('span', {}, ...links.slice(1));
}
