import { isClassicLogName, isLogName, lettersNameOf } from '@commitlog/api';
import type { Condition, Operation } from '@commitlog/kv';
import { isJson } from '@commitlog/runtime';
import { CatalogError, notFound } from '../records/catalog-error.js';
import {
  findStored,
  isHidden,
  isPlaced,
  keys,
  putLog,
  readDeadLetterLogs,
  readEntry,
  type StoredEntry,
} from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { joined, nothing, type Part, type Plan, transact } from '../records/transact.js';
import type { Creation } from './creation.js';
import { contentTypeOf, isLive, rewriting } from './deletion.js';
import type { LogCount } from './log-count.js';
import type { LogNames } from './log-names.js';
import type { LookupComponents } from './lookup.js';
import { withType } from './stream-change.js';

interface DeadLetterLogsComponents extends LookupComponents {
  readonly creation: Creation;
  readonly count: LogCount;
  readonly names: LogNames;
}

/** Number of names that are tried for a dead-letter log. */
const namesMax = 10;
/** Maximum number of dead-letter logs of one source, including deleted ones. */
const linksMax = 50;

const limitNames = ['maxAgeMs', 'maxBytes'] as const;

/** Creates the dead-letter log of a source, and lets it follow changes of that source. */
export class DeadLetterLogs {
  readonly #with: DeadLetterLogsComponents;

  constructor(components: DeadLetterLogsComponents) {
    this.#with = components;
  }

  /** See `Catalog.findDeadLetters`. */
  async find(sourceId: string): Promise<readonly CatalogLog[]> {
    const { store, defaultEntry } = this.#with;
    const ofDefault = defaultEntry?.().log;
    const source =
      sourceId === ofDefault?.id ? ofDefault : (await readEntry(store, sourceId, { isCurrent: false }))?.log;
    if (source === undefined) return [];
    const found =
      source === ofDefault
        ? await Promise.all(namesFor(source).map((name) => findStored(store, name, { isCurrent: false })))
        : await readDeadLetterLogs(store, source);
    return found.flatMap((entry) => (entry?.log.deadLettersOf === sourceId && isLive(entry.log) ? [entry.log] : []));
  }

  /** See `Catalog.openDeadLetters`. */
  open(sourceId: string): Promise<CatalogLog> {
    const { store, clock, defaultEntry } = this.#with;
    return transact(store, async () => {
      const ofDefault = defaultEntry?.().log;
      // `default` has no record, and is never deleted.
      if (sourceId === ofDefault?.id) return await this.#creation(ofDefault);
      const stored = await readEntry(store, sourceId, { isCurrent: true });
      if (stored === undefined || !isLive(stored.log) || isHidden(stored.log, clock.wallMs())) {
        throw notFound(`with the id "${sourceId}", or it was deleted`);
      }
      return await this.#opening(stored);
    });
  }

  /**
   * Plans to undelete the dead-letter logs that were deleted together with a source.
   *
   * @param source with the name that it gets
   */
  async undeletion(source: CatalogLog): Promise<Part> {
    const { store, count, names } = this.#with;
    const conditions: Condition[] = [];
    const operations: Operation[] = [];
    const unused = namesFor(source);
    for (const stored of await readDeadLetterLogs(store, source)) {
      const { deletedMs: _, restore: _restore, isDeletedWithSource, ...log } = stored.log;
      if (!isDeletedWithSource) continue;
      conditions.push({ key: keys.log(log.id), modRevision: stored.revision });
      if (log.state !== 'deleted') {
        // It has kept its name for its forks.
        const { forksOnlyMs: _since, ...stream } = log.stream!;
        operations.push(putLog({ ...log, stream }));
        continue;
      }
      await firstOf(unused, source, async (name) => {
        if ((await names.ownerOf(name, { isCurrent: true })) !== undefined) return undefined;
        await count.requireRoomAgain(name);
        const naming = await names.naming({ id: log.id, name });
        const put = putLog({ ...log, name, state: isPlaced(log) ? 'active' : 'created' });
        conditions.push(...naming.conditions);
        operations.push(...naming.operations, { kind: 'delete', key: keys.deleted(log) }, put);
        return name;
      });
    }
    return { conditions, operations };
  }

  /**
   * Plans to give a source's dead-letter logs its new content type, and to raise their limits
   * together with its own. A lower limit is not passed on, because it would remove letters that
   * still wait for a replay.
   *
   * @param before the same transaction must check its revision, so that it does not miss a
   * dead-letter log that is created meanwhile
   */
  async change(before: CatalogLog, after: CatalogLog): Promise<Part> {
    const [limits, contentType] = [after.settings.retention, contentTypeOf(after)];
    const raised = limitNames.filter((limit) => isBelow(before.settings.retention[limit], limits[limit]));
    const changesType = contentType !== contentTypeOf(before);
    if (raised.length === 0 && !changesType) return nothing;
    const parts: Part[] = [];
    for (const stored of await readDeadLetterLogs(this.#with.store, before)) {
      const { log } = stored;
      const retention = { ...log.settings.retention };
      const tooLow = raised.filter((limit) => isBelow(retention[limit], limits[limit]));
      if (!isLive(log) || (tooLow.length === 0 && !changesType)) continue;
      for (const limit of tooLow) {
        if (limits[limit] === undefined) delete retention[limit];
        else retention[limit] = limits[limit];
      }
      const changed = { ...(changesType ? withType(log, contentType) : log), settings: { ...log.settings, retention } };
      // A group that reads dead letters has dead letters, too.
      parts.push(rewriting(stored, changed), await this.change(log, changed));
    }
    return joined(parts);
  }

  /**
   * A dead-letter log that was deleted while its source got another type must take the source's
   * records. It does not become one of JSON, because its own records were not checked.
   */
  async withSourceType(log: CatalogLog): Promise<CatalogLog> {
    if (log.deadLettersOf === undefined) return log;
    const source = (await readEntry(this.#with.store, log.deadLettersOf, { isCurrent: false }))?.log;
    return source === undefined || isJson(contentTypeOf(source)) ? log : withType(log, contentTypeOf(source));
  }

  /** The source's record is written too, so that a concurrent deletion sees the new log. */
  async #opening({ log: source, revision }: StoredEntry): Promise<Plan<CatalogLog>> {
    const known = await readDeadLetterLogs(this.#with.store, source);
    const live = known.find(({ log }) => isLive(log));
    if (live !== undefined) return typed(live, source);
    if (known.length >= linksMax) {
      const message = `"${source.name}" has ${linksMax} deleted dead-letter logs: remove them with \`commitlog log purge NAME\``;
      throw new CatalogError('too-many-logs', message);
    }
    const { result, transaction } = await this.#creation(source);
    const deadLetterLogs = [...known.map(({ log }) => log.id), result.id];
    return {
      result,
      transaction: {
        if: [{ key: keys.log(source.id), modRevision: revision }, ...(transaction?.if ?? [])],
        do: [putLog({ ...source, deadLetterLogs }), ...(transaction?.do ?? [])],
      },
    };
  }

  #creation(source: CatalogLog): Promise<Plan<CatalogLog>> {
    const { names, creation } = this.#with;
    return firstOf<Plan<CatalogLog>>(namesFor(source), source, async (name) => {
      const owner = (await names.ownerOf(name, { isCurrent: true }))?.log;
      if (owner !== undefined)
        return owner.deadLettersOf === source.id && isLive(owner) ? { result: owner } : undefined;
      // Compaction would remove dead letters that were not replayed yet.
      const { replicas, retention } = source.settings;
      const wanted = { name, settings: { replicas, retention }, deadLettersOf: source.id, ...typeOf(source) };
      const { result, transaction } = await creation.plan([wanted], {});
      return { result: result[0]!.log, transaction };
    });
  }
}

/** Compares two limits, where `undefined` means unlimited. */
function isBelow(one: number | undefined, other: number | undefined): boolean {
  return one !== undefined && (other === undefined || one < other);
}

function typeOf({ stream }: CatalogLog): Pick<CatalogLog, 'stream'> {
  return stream === undefined ? {} : { stream: { contentType: stream.contentType } };
}

/** Dead-letter logs stored by earlier releases have no content type. */
function typed({ log, revision }: StoredEntry, source: CatalogLog): Plan<CatalogLog> {
  const hasFirstType = source.stream !== undefined && source.stream.typeEpoch === undefined;
  if (log.stream !== undefined || !hasFirstType) return { result: log };
  const result = { ...log, ...typeOf(source) };
  return { result, transaction: { if: [{ key: keys.log(log.id), modRevision: revision }], do: [putLog(result)] } };
}

/** `orders.dead`, and then names with a part of the source's id: `orders.1a2b3c4d.dead`. */
export function namesFor({ id, name }: CatalogLog): string[] {
  // Clients that can name the source must be able to name its dead letters.
  const fits = isClassicLogName(name) ? isClassicLogName : isLogName;
  const others = Array.from({ length: namesMax - 1 }, (_, at) => {
    const end = lettersNameOf(`.${id.slice(0, 8)}${at === 0 ? '' : `-${at + 1}`}`);
    let start = name;
    while (start.length > 1 && !fits(`${start}${end}`)) start = start.slice(0, -1);
    return `${start}${end}`;
  });
  return [lettersNameOf(name), ...others].filter(fits);
}

/** Takes names from the list until `use` returns a result. */
async function firstOf<Result>(
  names: string[],
  source: CatalogLog,
  use: (name: string) => Promise<Result | undefined>,
): Promise<Result> {
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    try {
      const result = await use(name);
      if (result !== undefined) return result;
    } catch (error) {
      if (!(error instanceof CatalogError && ['unsealed', 'exists'].includes(error.code))) throw error;
    }
  }
  const message = `other logs have all names for the dead letters of "${source.name}": delete "${namesFor(source)[0]}"`;
  throw new CatalogError('exists', message);
}
