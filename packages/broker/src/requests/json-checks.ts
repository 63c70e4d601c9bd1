import { ApiError } from '@commitlog/api';
import { type CatalogLog, contentTypeOf, withJsonFence } from '@commitlog/catalog';
import { isTombstone, type RecordView, recordsFrom } from '@commitlog/record';
import { defaultContentType, isJson, mapAtOnce } from '@commitlog/runtime';
import type { Call, Caller } from '../calls/call.js';
import { withCatalog } from '../calls/catalog-errors.js';
import type { ReadOptions } from '../calls/read-types.js';
import type { LogReader } from '../reads/log-reader.js';
import { withApiErrors } from '../routing/errors.js';
import type { LogRouter } from '../routing/log-router.js';
import type { Logs } from '../routing/routes.js';

export interface JsonChecksComponents {
  readonly logs: Pick<Logs, 'catalog'>;
  readonly router: Pick<LogRouter, 'lead'>;
  readonly reader: Pick<LogReader, 'read'>;
}

/** A change of a log's settings in the catalog, which may include its content type. */
export interface TypeChange<Result> {
  readonly contentType: string | undefined;
  /** Returns the log, or its partitions, from the current catalog. */
  logs(): Promise<readonly CatalogLog[]>;
  /** Changes only the type. */
  applyType(): Promise<unknown>;
  /** Gives the log another type again, also if the caller has left. */
  undo(contentType: string): Promise<unknown>;
  /** Makes the whole change. */
  apply(): Promise<Result>;
}

/** Number of logs that are read at a time. */
const readAtOnce = 4;

/** A byte-order mark may stand before JSON, but not within the array that HTTP clients get. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Why a value is not JSON; `undefined` if it is. HTTP clients get a tombstone as `null`. */
export function jsonErrorOf(record: RecordView): Error | undefined {
  try {
    if (!isTombstone(record)) JSON.parse(decoder.decode(record.value));
    return undefined;
  } catch (error) {
    return error as Error;
  }
}

/** Lets a log become one of JSON only if all its records are JSON, while appends continue. */
export class JsonChecks {
  readonly #with: JsonChecksComponents;

  constructor(components: JsonChecksComponents) {
    this.#with = components;
  }

  /**
   * Reads the log before its type changes, so that the usual refusal disturbs no client. Afterwards
   * it reads the records that have arrived before the fence. A repetition does all of that again,
   * because the first attempt may have ended early. The other settings change last, since a
   * retention cannot be undone.
   *
   * @throws ApiError `INVALID_REQUEST` if a record is not JSON. The log then has another type
   */
  async change<Result>(change: TypeChange<Result>, caller: Caller): Promise<Result> {
    const before = isJson(change.contentType ?? '') ? await change.logs() : [];
    const formerType = before.map(contentTypeOf).find((type) => !isJson(type));
    const wasAlwaysJson = formerType === undefined && before.every(({ stream }) => stream?.typeEpoch === undefined);
    if (wasAlwaysJson) return await change.apply();
    const ends = new Map<string, number>();
    const readCommitted = async (log: CatalogLog): Promise<void> => {
      if (!ends.has(log.id)) ends.set(log.id, await this.#requireJson(log, { from: 'start' }, caller));
    };
    if (formerType !== undefined) {
      await this.#forEach(before, readCommitted);
      await change.applyType();
    }
    try {
      await this.#forEach(await change.logs(), async (log) => {
        // A dead-letter log that was deleted during the change has kept its type.
        if (log.deadLettersOf !== undefined && !isJson(contentTypeOf(log))) return;
        await this.fence({ log: log.name, logId: log.id }, caller);
        await readCommitted(log);
        // An open transaction may still commit its records.
        const from = { offset: ends.get(log.id)! };
        await this.#requireJson(log, { from, linearizable: true, uncommitted: true }, caller);
      });
    } catch (cause) {
      if (!(cause instanceof ApiError)) throw cause;
      if (cause.metadata.problem !== 'not-json') {
        const message = `the log has the new type, but its last records are not checked: repeat the call. Cause: ${cause.message}`;
        throw new ApiError('OUTCOME_UNKNOWN', message, { cause });
      }
      await change.undo(formerType ?? defaultContentType);
      throw cause;
    }
    return await change.apply();
  }

  /** Makes every leader of a log refuse other values than JSON, which must be the log's type. */
  async fence(call: Call, caller: Caller): Promise<void> {
    await this.#with.router.lead<void>(call.log, caller, {
      logId: call.logId,
      here: async (replica, log) => {
        if (!isJson(contentTypeOf(log))) throw new ApiError('ABORTED', `the type of "${log.name}" has changed again`);
        await withApiErrors(replica.changeMetadata((metadata) => withJsonFence(metadata, log)));
        // Batches that were accepted just before may follow the fence, but not this entry.
        await withApiErrors(replica.changeMetadata((metadata) => metadata));
      },
      there: (peer) => peer.fenceJson(call),
      // Its first append reads the log's present record.
      empty: () => undefined,
    });
  }

  /** Includes the dead-letter logs, which have the type of their source. */
  async #forEach(logs: readonly CatalogLog[], work: (log: CatalogLog) => Promise<void>): Promise<void> {
    await mapAtOnce(logs, readAtOnce, async (log) => {
      await work(log);
      await this.#forEach(await withCatalog(() => this.#with.logs.catalog.findDeadLetters(log.id)), work);
    });
  }

  /** @returns the offset after the last record that was read */
  async #requireJson({ name, id }: CatalogLog, options: ReadOptions, caller: Caller): Promise<number> {
    const read = { ...options, decompresses: true, acceptsGaps: true };
    let next = 0;
    for await (const slice of this.#with.reader.read({ log: name, logId: id }, read, caller)) {
      for (const record of recordsFrom(slice.bytes, next)) {
        if (jsonErrorOf(record) === undefined) continue;
        // The parser's message would quote the value, which the caller may not be allowed to read.
        const message = `the record at offset ${record.offset} of "${name}" is not JSON, so the log cannot have that type: trim the log, or use a new one`;
        throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'content_type', problem: 'not-json' } });
      }
      next = slice.nextOffset;
    }
    return next;
  }
}
