import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { appendTimeOf, isTombstone, records, termOf } from '@commitlog/record';
import { bufferOf, untilAborted } from '@commitlog/runtime';
import { askAnyServer } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { aborted, invalidCall } from '../failures.js';
import type { Codec } from '../public/codec.js';
import type { FoundRecord, LookupOptions } from '../public/commitlog.js';
import { decode } from '../read/log-reading.js';

const deadlineAdvice =
  'a lookup scans its log, and takes turns with other lookups. If `commitlog cluster status` shows no problem, raise the deadline, make fewer lookups at a time, or use a table';

/** See `Commitlog.lookup`. The server selects the partitions. */
export async function lookUpKey<T>(
  scope: ClientScope,
  name: string,
  key: Uint8Array | string,
  { codec, maxBytes, signal }: LookupOptions<T> & { readonly codec: Codec<T> },
): Promise<FoundRecord<T> | undefined> {
  if (typeof key !== 'string' && !(key instanceof Uint8Array)) {
    throw invalidCall(`key: expected text or bytes after the name of the log, got ${inspect(key, { depth: 0 })}`);
  }
  const request = {
    name,
    key: Buffer.from(key),
    maxBytes: maxBytes === undefined ? undefined : BigInt(maxBytes),
  };
  const options = {
    kind: 'lookup' as const,
    deadlineAdvice,
    isShortRead: maxBytes === undefined,
    signal,
  };
  const asked = askAnyServer(
    scope,
    (how) => scope.logs.findKey(request, { ...how, ...(signal && { signal }) }),
    options,
  );
  const { found } = await untilAborted(asked, signal).catch((error: unknown) => {
    throw signal?.aborted ? aborted(signal) : error;
  });
  if (found === undefined) return undefined;
  const batch = bufferOf(found.batch);
  const [view] = records(batch);
  if (isTombstone(view!)) return undefined;
  const record = decode(view!, { term: termOf(batch), timeMs: appendTimeOf(batch) }, codec);
  return Object.assign(record, { log: found.log });
}
