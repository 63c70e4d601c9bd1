import type { LogScope } from '../connection/log-scope.js';
import { CommitlogError } from '../errors.js';
import type { Codec } from '../public/codec.js';
import { findLog } from './log-lookup.js';
import { findPartitioned } from './partitions-client.js';

/** The logs that each client has looked up because of a `null`. */
const checkedLogs = new WeakMap<LogScope, Set<string>>();
const checkedMax = 1000;

/**
 * Makes a codec warn once if it encodes `null` for a compacted log. Users of Kafka expect that to
 * delete the key, but it is a value like any other.
 *
 * @param log the name of a log or a partitioned log
 */
export function withNullWarning<T>(codec: Codec<T>, log: string, { first }: LogScope): Codec<T> {
  return {
    encode(value) {
      const bytes = codec.encode(value);
      if (value === null && bytes instanceof Uint8Array) check(log, first);
      return bytes;
    },
    decode: (bytes) => codec.decode(bytes),
    ...(codec.decodeNull !== undefined && { decodeNull: () => codec.decodeNull!() }),
  };
}

function check(log: string, client: LogScope): void {
  const checked = checkedLogs.get(client) ?? new Set();
  if (checked.has(log) || checked.size === checkedMax) return;
  checkedLogs.set(client, checked.add(log));
  // The append does not depend on the lookup. After an outage, the next `null` repeats it.
  client.keepOpenFor(warnIfCompacted(log, client)).catch(({ retryable }: CommitlogError) => {
    if (retryable) checked.delete(log);
  });
}

async function warnIfCompacted(log: string, client: LogScope): Promise<void> {
  const found = (await findLog(client, log)) ?? (await findPartitioned(client, log))?.logs[0];
  if (found?.compaction === undefined) return;
  const message = `the compacted log "${found.partition?.name ?? log}" stores null as a value, so its key stays. Only a tombstone deletes a key: use delete(key), or { key, tombstone: true }`;
  client.components.warn?.(new CommitlogError('INVALID_ARGUMENT', message));
}
