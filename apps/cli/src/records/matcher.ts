import type { LogRecord } from '@commitlog/client';
import { bufferOf, FilterError, recordFilter } from '@commitlog/runtime';
import { CommandError } from '../errors.js';

export type Matcher = (record: LogRecord<Uint8Array>) => boolean;

/**
 * Selects the records that the console finds with the same filters. `undefined` without a filter.
 *
 * @throws CommandError `usage`
 */
export function matcherOf(options: { readonly contains?: string; readonly fields?: string }): Matcher | undefined {
  const { contains: text, fields } = options;
  if (text === undefined && fields === undefined) return undefined;
  try {
    const matches = recordFilter({ text, fields });
    return ({ key, value, headers }) => matches({ key, value: bufferOf(value), headers });
  } catch (error) {
    if (!(error instanceof FilterError)) throw error;
    throw new CommandError('usage', `${error.part === 'text' ? '--contains' : '--fields'}: ${error.message}`);
  }
}
