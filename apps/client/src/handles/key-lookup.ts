import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { appendTimeOf, isTombstone, records, termOf } from '@commitlog/record';
import { bufferOf, untilAborted } from '@commitlog/runtime';
import { askAnyServer } from '../connection/any-server.js';
import type { LogScope } from '../connection/log-scope.js';
import { aborted, invalidCall } from '../failures.js';
import type { Codec } from '../public/codec.js';
import type { FoundRecord, LookupOptions } from '../public/commitlog.js';
import { decode } from '../read/log-reading.js';

/** See `Commitlog.lookup`. The server selects the partition. */
export async function lookUpKey<T>(
  scope: LogScope,
  name: string,
  key: Uint8Array | string,
  { codec, maxBytes, signal }: LookupOptions<T> & { readonly codec: Codec<T> },
): Promise<FoundRecord<T> | undefined> {
  if (typeof key !== 'string' && !(key instanceof Uint8Array)) {
    throw invalidCall(`key: expected text or bytes after the name of the log, got ${inspect(key, { depth: 0 })}`);
  }
  const request = { name, key: Buffer.from(key), maxBytes: maxBytes === undefined ? undefined : BigInt(maxBytes) };
  const options = { feature: 'look up keys', isShortRead: maxBytes === undefined, signal };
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
  return Object.assign(decode(view!, { term: termOf(batch), timeMs: appendTimeOf(batch) }, codec), { log: found.log });
}
