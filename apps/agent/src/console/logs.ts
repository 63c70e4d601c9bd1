import { ApiError, defaultLog, requireLogName } from '@commitlog/api';
import { formerSourceOf } from '@commitlog/auth/server';
import { anyAction, withCatalog } from '@commitlog/broker/internal';
import type { CatalogEntry, CatalogLog, PartitionedLog } from '@commitlog/catalog';
import { contentTypeOf } from '@commitlog/catalog/internal';
import type { LogAnswer, LogsAnswer, ShownSettings } from '@commitlog/console';
import { byteUnits, defaultContentType, exactText, timeUnits, untilAborted } from '@commitlog/runtime';
import { compactionOf } from './compaction.js';
import { figuresOf, type LogRow } from './log-figures.js';
import { findPartition, findPartitioned, inTurns, namesIn, partitionedNameOf } from './named-log.js';
import type { ConsoleRequest } from './request.js';

/** A page ends with the row that reaches one of these limits. */
const page = { rows: 50, logs: 1000 };

/** One page of the logs that the visitor may use. */
export async function logsOf(request: ConsoleRequest): Promise<LogsAnswer> {
  const rows: LogRow[] = [];
  const names: string[] = [];
  let [last, next] = ['', ''];
  await withCatalog(async () => {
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
  const mayCreate = ['*', ...names].some((name) => request.context.mayUse(name, ['admin']));
  return { logs: (await figuresOf(rows, request)).map(({ shown }) => shown), next, mayCreate };
}

/**
 * The rows after the parameter `after`. A partitioned log has the place of its first partition.
 * Partitions and dead letters have rows of their own only if the search does not find their log.
 */
async function* rowsOf(request: ConsoleRequest): AsyncGenerator<{ readonly place: string; readonly row: LogRow }> {
  const { parameters, context, findLog, searchNames } = request;
  const { contains: text = '', after: first = '' } = parameters;
  const folded = new Set<string>();
  const isWanted = (name: string): boolean => !folded.has(name) && context.mayUse(name, anyAction);
  // One more, which shows whether there is another page.
  const limit = page.rows + 1;
  for (let after: string | undefined = first; after !== undefined; ) {
    const names: readonly string[] = await searchNames({ text, after, limit, isWanted });
    after = names[limit - 1];
    for (const name of names) {
      // A log may have been deleted since, and keep its name for its forks.
      const entry = folded.has(name) ? undefined : await findLog(name);
      if (entry === undefined || (await standsWithSource(entry.log, text, request))) continue;
      const whole = partitionedNameOf(entry.log);
      const partitioned = whole?.includes(text) ? await findPartitioned(whole, request) : undefined;
      const row = partitioned ? await partitionsOf(partitioned, request) : { logs: [{ name, entry }] };
      for (const log of row.logs) folded.add(log.name);
      const isOnEarlierPage = row.logs.some((log) => log.entry !== undefined && log.name <= first);
      if (!isOnEarlierPage) yield { place: name, row };
    }
  }
}

async function standsWithSource(
  { name, deadLettersOf }: CatalogLog,
  text: string,
  { context, findLog }: ConsoleRequest,
): Promise<boolean> {
  if (deadLettersOf === undefined) return false;
  const source = formerSourceOf(name);
  return (
    source.includes(text) && context.mayUse(source, anyAction) && (await findLog(source))?.log.id === deadLettersOf
  );
}

async function partitionsOf(partitioned: PartitionedLog, request: ConsoleRequest): Promise<LogRow> {
  const usable = namesIn(partitioned).filter((name) => request.context.mayUse(name, anyAction));
  const logs = await inTurns(usable, request, async (name) => ({
    name,
    entry: await findPartition(name, partitioned, request),
  }));
  return { partitioned, logs };
}

/**
 * A log with the groups that read it. Administrators also see its settings.
 *
 * @throws ApiError `PERMISSION_DENIED`, `LOG_NOT_FOUND`
 */
export async function logOf(request: ConsoleRequest): Promise<LogAnswer> {
  const { parameters, context, findLog } = request;
  const name = requireLogName(parameters.log ?? '');
  const partitioned = await findPartitioned(name, request);
  const names = partitioned === undefined ? [name] : namesIn(partitioned);
  // Before the lookup, so that the answer does not tell whether the log exists.
  if (!names.some((each) => context.mayUse(each, anyAction))) {
    throw new ApiError('PERMISSION_DENIED', `you may not use the log "${name}${partitioned ? '/*' : ''}"`);
  }
  const may = (action: string): boolean => names.every((each) => context.mayUse(each, [action]));
  const answerOf = async (row: LogRow): Promise<LogAnswer> => {
    const { shown, groups } = (await figuresOf([row], request))[0]!;
    const forks = await request.broker.session(context).logs.forksOf(row.logs.map(({ entry }) => entry?.log));
    return { ...shown, groups, ...(forks && { forks }), mayAppend: may('produce'), mayRead: may('consume') };
  };
  if (partitioned !== undefined) {
    const row = await partitionsOf(partitioned, request);
    const { id: logId, hash, contentType = defaultContentType } = partitioned;
    const settings = {
      ...settingsOf(
        partitioned,
        row.logs.flatMap(({ entry }) => entry?.replicas ?? []),
      ),
      hash,
      contentType,
    };
    const [answer, compaction] = await Promise.all([
      answerOf(row),
      may('admin') && compactionOf(partitioned.settings, row, request),
    ]);
    return { ...answer, logId, ...compaction, ...(may('admin') && { settings }) };
  }
  const known = await withCatalog(() => findLog(name));
  const described = descriptionOf(name, known, request);
  const row = { logs: [{ name, entry: known ?? (await described) }] };
  const [{ log, replicas }, answer, compaction] = await Promise.all([
    described,
    answerOf(row),
    may('admin') && compactionOf(row.logs[0]!.entry.log.settings, row, request),
  ]);
  const partitionOf = partitionedNameOf(log);
  return {
    ...answer,
    ...compaction,
    ...(name !== defaultLog && { logId: log.id }),
    ...(partitionOf !== undefined && { partitionOf }),
    ...(may('admin') && { settings: { ...settingsOf(log, replicas), contentType: contentTypeOf(log) } }),
  };
}

/** Without a leader of the catalog, this node's copy says enough to read the log. */
async function descriptionOf(
  name: string,
  known: CatalogEntry | undefined,
  { broker, context }: ConsoleRequest,
): Promise<CatalogEntry> {
  try {
    return await untilAborted(broker.session(context).logs.describe(name), context.signal);
  } catch (error) {
    const isPassing = error instanceof ApiError && error.retry !== 'no';
    if (known === undefined || !isPassing) throw error;
    return known;
  }
}

function settingsOf(
  log: Pick<CatalogLog, 'id' | 'name' | 'settings' | 'stream'>,
  replicas: CatalogEntry['replicas'],
): Omit<ShownSettings, 'contentType'> {
  const { maxAgeMs, maxBytes } = log.settings.retention;
  const ttlSeconds = log.stream?.ttlSeconds;
  return {
    logId: log.id,
    isFixed: log.name === 'default',
    replicas: log.settings.replicas,
    nodes: [...new Set(replicas.filter(({ state }) => state !== 'left').map(({ node }) => node))].sort(),
    ...(maxAgeMs !== undefined && { retention: exactText(maxAgeMs, timeUnits) }),
    ...(maxBytes !== undefined && { maxBytes: exactText(maxBytes, byteUnits) }),
    ...(ttlSeconds !== undefined && { ttl: exactText(ttlSeconds * 1000, timeUnits) }),
  };
}
