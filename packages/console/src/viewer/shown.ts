import type { ShownBytes } from '../answers.js';

const number = new Intl.NumberFormat('en');
const twoDigits = (value: number): string => String(value).padStart(2, '0');

/** The visitor's time zone, such as `Europe/Paris`. */
export const zoneName: string = new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** @param noun what is counted, in the singular */
export function countText(count: number, noun?: string): string {
  const text = number.format(count);
  return noun === undefined ? text : `${text} ${noun}${count === 1 ? '' : 's'}`;
}

export function recordsText(count: number): string {
  return countText(count, 'record');
}

/** A sentence after a space. Empty without transactions. */
export function heldBackText(transactions: readonly string[]): string {
  const [first, ...others] = new Set(transactions);
  if (first === undefined) return '';
  const more = others.length === 0 ? 'holds' : `and ${countText(others.length, 'other')} hold`;
  return ` The open transaction "${first}" ${more} back the newer records.`;
}

/** Local time with its zone, as in `2026-01-31 12:00:05 +01:00`. */
export function timeText(ms: number): string {
  const at = new Date(ms);
  const date = [at.getFullYear(), twoDigits(at.getMonth() + 1), twoDigits(at.getDate())].join('-');
  return `${date} ${[at.getHours(), at.getMinutes(), at.getSeconds()].map(twoDigits).join(':')} ${zoneText(-at.getTimezoneOffset())}`;
}

function zoneText(aheadMinutes: number): string {
  if (aheadMinutes === 0) return 'UTC';
  const minutes = Math.abs(aheadMinutes);
  return `${aheadMinutes < 0 ? '-' : '+'}${twoDigits(Math.floor(minutes / 60))}:${twoDigits(minutes % 60)}`;
}

/** Bytes on one line. */
export function bytesText({ text, hex = '' }: ShownBytes): string {
  return text ?? hex.replaceAll(/(..)(?=.)/g, '$1 ');
}

/** Bytes on several lines: JSON is indented. */
export function foldedOut(bytes: ShownBytes): string {
  const shown = bytesText(bytes);
  if (bytes.text === undefined || !/^\s*[[{]/.test(bytes.text)) return shown;
  try {
    const indented = JSON.stringify(JSON.parse(bytes.text), null, 2);
    // Numbers with more digits than JavaScript has would change.
    return indented.replaceAll(/\s/g, '') === bytes.text.replaceAll(/\s/g, '') ? indented : shown;
  } catch {
    return shown;
  }
}
