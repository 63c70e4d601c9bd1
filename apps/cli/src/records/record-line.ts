import type { LogRecord } from '@commitlog/client';
import { bufferOf } from '@commitlog/runtime';
import { visible } from '../presentation/invisible.js';
import { moment } from '../presentation/quantity.js';

/**
 * A record on one line for people: offset, time, key if it has one, value. Control characters and
 * invisible characters are escaped.
 */
export function recordLine({ offset, timeMs, key, value, isTombstone }: LogRecord<Uint8Array>): string {
  const shownKey = key === undefined ? '' : `${visible(bufferOf(key).toString())}  `;
  return `${offset}  ${moment(timeMs)}  ${shownKey}${isTombstone ? '(tombstone)' : visible(bufferOf(value).toString())}\n`;
}
