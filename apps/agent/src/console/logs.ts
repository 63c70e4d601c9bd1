import { isDeepStrictEqual } from 'node:util';
import { ApiError, isLogName, requireLogName, sourceNameOf } from '@commitlog/api';
import { formerSourceOf } from '@commitlog/auth/server';
import type { Action, CatalogEntry, CatalogLog, NamedLogs } from '@commitlog/broker';
import { contentTypeOf, partitionedNameOf, scheduleObstacleOf, traitsOf, withCatalog } from '@commitlog/broker';
import type { LogAnswer, LogsAnswer, ShownSettings, ShownStorage } from '@commitlog/console';
import { byteUnits, defaultContentType, exactText, timeUnits, untilAborted } from '@commitlog/runtime';
import { compactionOf } from './compaction.js';
import { figuresOf, type LogRow } from './log-figures.js';
import { inTurns } from './named-log.js';
import type { ConsoleRequest } from './request.js';

/** A page ends with the row that reaches one of these limits. */
const page = { rows: 50, logs: 1000 };

/** One page of the logs that the visitor may use. */
export async function logsOf(request: ConsoleRequest): Promise<LogsAnswer> {
  const rows: LogRow[] = [];
  const names: string[] = [];
  let [last, next] = ['', ''];
  await withCatalog(async () => {
    const { contains = '', after = '' } = request.parameters;
    const letters = after === '' ? await lettersRowOf(contains, request) : undefined;
    if (letters !== undefined) rows.push(letters);
    for await (const { place, row } of rowsOf(request)) {
      if (rows.length === page.rows || names.length >= page.logs) {
        next = last;
        break;
      }
      rows.push(row);
      names.push(...row.logs.map(({ name }) => name));
      last = place;
    }
  });
  const mayCreate = ['*', ...names].some((name) => request.session.permissions.may('admin', name));
  return { logs: (await figuresOf(rows, request)).map(({ shown }) => shown), next, mayCreate };
}

/**
 * The rows after the parameter `after`. A partitioned log has the place of its first partition.
 * Partitions and dead letters have rows of their own only if the search does not find their log.
 */
async function* rowsOf(request: ConsoleRequest): AsyncGenerator<{ readonly place: string; readonly row: LogRow }> {
  const { parameters, session, searchNames } = request;
  const { contains: text = '', after: first = '' } = parameters;
  const folded = new Set<string>();
  const isWanted = (name: string): boolean => !folded.has(name) && session.permissions.may('any', name);
  // One more, which shows whether there is another page.
  const limit = page.rows + 1;
  for (let after: string | undefined = first; after !== undefined;) {
    const names: readonly string[] = await searchNames({ text, after, limit, isWanted });
    after = names[limit - 1];
    for (const name of names) {
      // A log may have been deleted since, and keep its name for its forks.
      const entry = folded.has(name) ? undefined : await session.names.entryOf(name);
      if (entry === undefined || (await standsWithSource(entry.log, text, request))) continue;
      const whole = partitionedNameOf(entry.log);
      const named = whole?.includes(text) ? await session.names.find(whole) : undefined;
      const row = named?.partitioned ? await rowOf(named, request) : { logs: [{ name, entry }] };
      for (const log of row.logs) folded.add(log.name);
      const isOnEarlierPage = row.logs.some((log) => log.entry !== undefined && log.name <= first);
      if (!isOnEarlierPage) yield { place: name, row };
    }
  }
}

async function standsWithSource(
  { name, deadLettersOf }: CatalogLog,
  text: string,
  { session }: ConsoleRequest,
): Promise<boolean> {
  if (deadLettersOf === undefined) return false;
  const source = formerSourceOf(name);
  return source.includes(text) && (await session.names.entryOf(source))?.log.id === deadLettersOf;
}

async function rowOf({ logs: all, partitioned }: NamedLogs, request: ConsoleRequest): Promise<LogRow> {
  const { names, permissions } = request.session;
  const logs = await inTurns(permissions.filter('any', all), request, async (name) => ({
    name,
    entry: await names.entryOf(name, partitioned),
  }));
  return { logs, ...(partitioned && { partitioned }) };
}

/** Unless a log has this name, `orders.dead` stands for the dead letters of all partitions. */
async function lettersRowOf(name: string, request: ConsoleRequest): Promise<LogRow | undefined> {
  const { names, permissions } = request.session;
  const sourceName = sourceNameOf(name);
  if (sourceName === undefined || !isLogName(sourceName)) return undefined;
  const source = await names.find(sourceName);
  if (source?.partitioned === undefined || !permissions.may('any', source)) return undefined;
  if ((await names.find(name)) !== undefined) return undefined;
  const { logs: partitions } = await rowOf(source, request);
  const letters = await inTurns(partitions, request, async ({ entry }) =>
    entry ? await names.deadLettersOf(entry.log) : [],
  );
  const logs = await inTurns(letters.flat(), request, async (log) => ({
    name: log.name,
    entry: await names.entryOf(log.name),
  }));
  return { partitioned: { ...source.partitioned, name }, logs };
}

/**
 * A log with the groups that read it. `admin` and `describe` also show its settings.
 *
 * @throws ApiError `PERMISSION_DENIED`, `LOG_NOT_FOUND`
 */
export async function logOf(request: ConsoleRequest): Promise<LogAnswer> {
  const { names, permissions, logs } = request.session;
  const name = requireLogName(request.parameters.log ?? '');
  const letters = await lettersRowOf(name, request);
  if (letters !== undefined) {
    const { shown, groups } = (await figuresOf([letters], request))[0]!;
    return { ...shown, groups, lettersOf: sourceNameOf(name)! };
  }
  const named = await names.find(name);
  if (named !== undefined) permissions.requireKnown(name, named);
  const may = (action: Action): boolean => permissions.may(action, named ?? name);
  const showsSettings = may('admin') || permissions.may('describe', named ?? name);
  // The description fails for a log that is missing or denied.
  const row: LogRow = named
    ? await rowOf(named, request)
    : { logs: [{ name, entry: await descriptionOf(name, undefined, request) }] };
  const { partitioned } = row;
  const entries = row.logs.flatMap(({ entry }) => entry ?? []);
  const [described, [figures], forks, compaction] = await Promise.all([
    partitioned ? undefined : descriptionOf(name, entries[0], request),
    figuresOf([row], request),
    logs.forksOf(entries.map(({ log }) => log)),
    showsSettings && compactionOf((named ?? entries[0]!.log).settings, row, request),
  ]);
  const settings = partitioned
    ? {
        ...settingsOf(partitioned, entries),
        ...exceptionsOf(partitioned, entries),
        hash: partitioned.hash,
        contentType: partitioned.contentType ?? defaultContentType,
      }
    : { ...settingsOf(described!.log, [described!]), contentType: contentTypeOf(described!.log) };
  const partitionOf = described && partitionedNameOf(described.log);
  return {
    ...figures!.shown,
    ...{ groups: figures!.groups, mayAppend: may('produce'), mayRead: may('consume') },
    ...((described === undefined || scheduleObstacleOf(described.log) === undefined) && { canSchedule: true }),
    ...(forks && { forks }),
    ...compaction,
    ...(!settings.isFixed && { logId: settings.logId }),
    ...(partitionOf !== undefined && { partitionOf }),
    ...(showsSettings && { settings }),
    ...(showsSettings && !may('admin') && { hasReadOnlySettings: true }),
  };
}

/** Without a leader of the catalog, this node's copy says enough to read the log. */
async function descriptionOf(
  name: string,
  known: CatalogEntry | undefined,
  { session, context }: ConsoleRequest,
): Promise<CatalogEntry> {
  try {
    return await untilAborted(session.logs.describe(name), context.signal);
  } catch (error) {
    const isPassing = error instanceof ApiError && error.retry !== 'no';
    if (known === undefined || !isPassing) throw error;
    return known;
  }
}

function settingsOf(
  log: Pick<CatalogLog, 'id' | 'name' | 'settings' | 'stream'>,
  entries: readonly CatalogEntry[],
): Omit<ShownSettings, 'contentType'> {
  const replicas = entries.flatMap((entry) => entry.replicas);
  const ttlSeconds = log.stream?.ttlSeconds;
  return {
    logId: log.id,
    isFixed: traitsOf(log.name).fixed !== undefined,
    nodes: [...new Set(replicas.filter(({ state }) => state !== 'left').map(({ node }) => node))].sort(),
    ...storageOf(log),
    ...(ttlSeconds !== undefined && { ttl: exactText(ttlSeconds * 1000, timeUnits) }),
  };
}

function storageOf({ settings: { replicas, retention, archive } }: Pick<CatalogLog, 'settings'>): ShownStorage {
  const { maxAgeMs, maxBytes } = retention;
  return {
    replicas,
    ...(maxAgeMs !== undefined && { retention: exactText(maxAgeMs, timeUnits) }),
    ...(maxBytes !== undefined && { maxBytes: exactText(maxBytes, byteUnits) }),
    ...(archive && { archiveAfter: archive.afterMs === undefined ? 'off' : exactText(archive.afterMs, timeUnits) }),
  };
}

function exceptionsOf(
  all: Pick<CatalogLog, 'settings'>,
  partitions: readonly CatalogEntry[],
): Pick<ShownSettings, 'exceptions'> {
  const different = partitions.filter(({ log }) => !isDeepStrictEqual(storageOf(log), storageOf(all)));
  return different.length === 0
    ? {}
    : { exceptions: different.map(({ log }) => ({ log: log.name, ...storageOf(log) })) };
}
