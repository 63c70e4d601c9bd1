import type { CatalogEntry, CatalogLog, ReadOptions, Session } from '@commitlog/broker';
import { isBlocked, stableEndOf } from '@commitlog/broker';
import { type Page, StreamError } from '@commitlog/http';
import { baseOffsetOf, batchBytesMaxLargest, batches, isBlank, nextOffsetOf, recordsFrom } from '@commitlog/record';

/** The values of records that follow each other. */
export type Values = Pick<Page, 'values' | 'next' | 'sparse' | 'lineage'>;

export interface PageRequest {
  /** 0: the first record that the log still has. */
  readonly from: number;
  /** Return no more than this, but at least one record or blank. */
  readonly bytesMax: number;
  /** That of the page that has ended at `from`. */
  readonly lineage?: string | undefined;
}

/** A live read leaves a replica that gets no new records for this time. An election takes less. */
const stallTimeoutMs = 2000;
/** An HTTP client does not know the other nodes. */
const failover = 'node' as const;

/**
 * Clients and caches expect that the bytes at an offset never change, and responses have no keys.
 *
 * @throws StreamError `invalid` for a compacted log
 */
export function requireReadable({ name, settings }: CatalogLog): void {
  if (settings.compaction === undefined) return;
  const message = `"${name}" is compacted, so it cannot be read or forked as a stream: follow it at /events/${name}, or get one key at /values/${name}?key=<key>`;
  throw new StreamError('invalid', message);
}

/** Reads one page, without waiting. */
export async function readPage(
  session: Pick<Session, 'read'>,
  entry: CatalogEntry,
  { from, bytesMax, lineage: before }: PageRequest,
  { linearizable }: { readonly linearizable: boolean },
): Promise<Values> {
  const call = { log: entry.log.name, logId: entry.log.id, entry };
  const options = { from: positionOf(from, before), maxBytes: bytesMax, linearizable, failover };
  const page = new PageValues(from, bytesMax);
  for await (const slice of session.read(call, options)) {
    const { bytes, nextOffset, lineage } = slice;
    page.lineage = lineage;
    if (bytes.length === 0) page.next = Math.max(page.next, nextOffset);
    else if (!page.add(bytes) || page.next >= stableEndOf(slice)) break;
    if (isBlocked(slice)) break;
  }
  return page;
}

/** The lineage for a page without records. Fails as a read from that offset does. */
export async function lineageAt(
  session: Pick<Session, 'read'>,
  entry: CatalogEntry,
  from: { readonly offset: number; readonly lineage: string | undefined },
): Promise<string | undefined> {
  if (from.offset === 0) return undefined;
  const call = { log: entry.log.name, logId: entry.log.id, entry };
  // Without `follow`, the leader would confirm the end once more.
  for await (const { lineage } of session.read(call, { from, follow: true, failover })) return lineage;
  return undefined;
}

/** Waits for records. Each page has at least one offset, or says that the log is closed. */
export async function* followPages(
  session: Pick<Session, 'read'>,
  entry: CatalogEntry,
  { from, bytesMax, lineage: before }: PageRequest,
): AsyncGenerator<Values & { readonly endOffset: number; readonly isClosed: boolean }, void, undefined> {
  const call = { log: entry.log.name, logId: entry.log.id, entry };
  const options = { from: positionOf(from, before), maxBytes: bytesMax, follow: true, stallTimeoutMs, failover };
  let next = from;
  for await (const { bytes, nextOffset, endOffset, lineage, isClosed = false } of session.read(call, options)) {
    if (bytes.length === 0 && isClosed) yield { values: [], next: nextOffset, lineage, endOffset, isClosed };
    while (bytes.length > 0 && next < nextOffset) {
      const page = new PageValues(next, bytesMax);
      page.add(bytes);
      if (page.next === next) break;
      next = page.next;
      yield { values: page.values, next, sparse: page.sparse, lineage, endOffset, isClosed };
    }
    if (isClosed) return;
  }
}

function positionOf(from: number, lineage: string | undefined): ReadOptions['from'] {
  return from === 0 ? 'start' : { offset: from, lineage };
}

class PageValues implements Values {
  readonly values: Uint8Array[] = [];
  next: number;
  sparse: { readonly from: number; readonly offsets: number[] } | undefined;
  lineage: string | undefined;
  #leftBytes: number;

  constructor(from: number, bytesMax: number) {
    this.next = from;
    this.#leftBytes = bytesMax;
  }

  /** Adds the records of some batches, from `next` on. @returns whether there is space for more */
  add(bytes: Buffer): boolean {
    for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
      if (nextOffsetOf(batch) <= this.next) continue;
      if (isBlank(batch)) this.#pass(batch);
      else this.#addRecords(batch);
      if (this.#leftBytes <= 0) return false;
    }
    return true;
  }

  #addRecords(batch: Buffer): void {
    for (const { value, offset } of recordsFrom(batch, this.next)) {
      // An empty value counts as 1, so that their number has a limit.
      this.#leftBytes -= Math.max(value.length, 1);
      if (this.values.length > 0 && this.#leftBytes < 0) break;
      // A view would keep a whole decompressed batch in memory.
      this.values.push(value.buffer === batch.buffer ? value : Buffer.from(value));
      this.sparse?.offsets.push(offset);
      this.next = offset + 1;
    }
  }

  #pass(blank: Buffer): void {
    if (this.sparse === undefined) {
      // A read from offset 0 begins later in a trimmed log.
      const from = Math.max(this.next, baseOffsetOf(blank)) - this.values.length;
      this.sparse = { from, offsets: this.values.map((_, at) => from + at) };
    }
    this.#leftBytes -= blank.length;
    this.next = nextOffsetOf(blank);
  }
}
