import type { Session } from '@commitlog/broker';
import type { CatalogEntry, CatalogLog } from '@commitlog/catalog';
import { StreamError } from '@commitlog/http';
import { recordsFrom } from '@commitlog/record';
import type { ReadFrom } from '@commitlog/replicated-log';

/** The values of records that follow each other. */
export interface Values {
  readonly values: readonly Uint8Array[];
  /** The offset after the last value. */
  readonly next: number;
}

export interface PageRequest {
  /** 0: the first record that the log still has. */
  readonly from: number;
  /** Return no more than this, but at least one record. */
  readonly bytesMax: number;
}

/** A live read leaves a replica that gets no new records for this time. An election takes less. */
const stallTimeoutMs = 2000;

/**
 * Clients and caches expect that the bytes at an offset never change, and responses have no keys.
 *
 * @throws StreamError `invalid` for a compacted log
 */
export function requireReadable({ name, settings }: CatalogLog): void {
  if (settings.compaction === undefined) return;
  const message = `"${name}" is compacted, so HTTP can neither read nor fork it: use the SDK, the command line or a Kafka client`;
  throw new StreamError('invalid', message);
}

/** Reads one page, without waiting. */
export async function readPage(
  session: Pick<Session, 'read'>,
  entry: CatalogEntry,
  { from, bytesMax }: PageRequest,
  { linearizable }: { readonly linearizable: boolean },
): Promise<Values> {
  const call = { log: entry.log.name, logId: entry.log.id, entry };
  const options = { from: positionOf(from), maxBytes: bytesMax, linearizable, resumes: true };
  const page = new PageValues(from, bytesMax);
  for await (const { bytes, nextOffset, endOffset } of session.read(call, options)) {
    if (bytes.length === 0) page.next = Math.max(page.next, nextOffset);
    else if (!page.add(bytes) || page.next >= endOffset) break;
  }
  return page;
}

/** Waits for records. Each page has at least one value, or says that the log is closed. */
export async function* followPages(
  session: Pick<Session, 'read'>,
  entry: CatalogEntry,
  { from, bytesMax }: PageRequest,
): AsyncGenerator<Values & { readonly endOffset: number; readonly isClosed: boolean }, void, undefined> {
  const call = { log: entry.log.name, logId: entry.log.id, entry };
  const options = { from: positionOf(from), maxBytes: bytesMax, follow: true, stallTimeoutMs, resumes: true };
  let next = from;
  for await (const { bytes, nextOffset, endOffset, isClosed = false } of session.read(call, options)) {
    if (bytes.length === 0 && isClosed) yield { values: [], next: nextOffset, endOffset, isClosed };
    while (bytes.length > 0 && next < nextOffset) {
      const page = new PageValues(next, bytesMax);
      page.add(bytes);
      if (page.values.length === 0) break;
      next = page.next;
      yield { values: page.values, next, endOffset, isClosed };
    }
    if (isClosed) return;
  }
}

function positionOf(from: number): ReadFrom {
  return from === 0 ? 'start' : { offset: from };
}

class PageValues implements Values {
  readonly values: Uint8Array[] = [];
  next: number;
  #leftBytes: number;

  constructor(from: number, bytesMax: number) {
    this.next = from;
    this.#leftBytes = bytesMax;
  }

  /** Adds the records of some batches, from `next` on. @returns whether there is space for more */
  add(bytes: Buffer): boolean {
    for (const { value, offset } of recordsFrom(bytes, this.next)) {
      // An empty value counts as 1, so that their number has a limit.
      this.#leftBytes -= Math.max(value.length, 1);
      if (this.values.length > 0 && this.#leftBytes < 0) break;
      // A view would keep a whole decompressed batch in memory.
      this.values.push(value.buffer === bytes.buffer ? value : Buffer.from(value));
      this.next = offset + 1;
    }
    return this.#leftBytes > 0;
  }
}
