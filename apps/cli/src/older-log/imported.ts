import type { LogHandle } from '@commitlog/client';
import { CommandError } from '../errors.js';
import { requireGoing } from '../pause.js';
import type { OlderLog } from './older-log.js';

/** Header of an imported record that holds its offset in the older service. */
export function offsetHeader(name: string): string {
  return `${name}-offset`;
}

/**
 * Compares the records that earlier runs of an import appended with its source.
 *
 * @returns the offset, in the older service, of the first record that is not in the log yet
 * @throws CommandError `wrong-input` if the log holds other records under this name; any error once
 * the signal is aborted
 */
export async function importedUpTo(
  source: OlderLog,
  log: LogHandle,
  { name, signal }: { readonly name: string; readonly signal: AbortSignal },
): Promise<number> {
  const header = offsetHeader(name);
  const records = source.records();
  let nextOffset = 0;
  try {
    for await (const record of log.read({ consistency: 'linearizable', signal })) {
      const text = record.header(header);
      if (text === undefined) continue;
      const offset = Number(text);
      let next = await records.next();
      // Retention may have removed the first imported records.
      while (!next.done && next.value.offset < offset && nextOffset === 0) {
        requireGoing(signal);
        next = await records.next();
      }
      if (next.done || next.value.offset !== offset || !next.value.value.equals(record.value)) {
        const message = `the log has a record with the header ${header}: ${text} at offset ${record.offset} that does not match ${source.dir}: import the same directory as before, or choose another --name`;
        throw new CommandError('wrong-input', message);
      }
      nextOffset = offset + 1;
    }
  } finally {
    await records.return();
  }
  return nextOffset;
}
