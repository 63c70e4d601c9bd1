import { sumArchives } from '@commitlog/api';
import { type CatalogEntry, type CatalogLog, type PartitionedLog, startOf } from '@commitlog/broker';
import type { LogAnswer, ShownLog } from '@commitlog/console';
import type { GroupCursor } from '@commitlog/groups';
import { untilAborted } from '@commitlog/runtime';
import { inTurns } from './named-log.js';
import type { ConsoleRequest } from './request.js';

/** A row of the console: a log, or the partitions of a log that the visitor may use. */
export interface LogRow {
  readonly partitioned?: PartitionedLog;
  /** A partition without an entry is missing. */
  readonly logs: readonly { readonly name: string; readonly entry: CatalogEntry | undefined }[];
}

interface Figures {
  readonly shown: ShownLog;
  readonly groups: LogAnswer['groups'];
}

type State = Pick<ShownLog, 'start' | 'end' | 'bytes' | 'archive' | 'lastAppendMs'>;

const risksWorstFirst = ['stopped', 'fragile', 'under-replicated'] as const;

/** The size, lag and dead letters of each row, with the groups that read it. */
export async function figuresOf(rows: readonly LogRow[], request: ConsoleRequest): Promise<Figures[]> {
  const cursors = await cursorsOf(rows, request);
  const figures = rows.map(async ({ partitioned, logs }) => {
    const parts = await inTurns(logs, request, async ({ name, entry }): Promise<Figures> => {
      if (entry === undefined) return { shown: { name, isMissing: true }, groups: [] };
      return await ofLog(entry, cursors.get(entry.log.id)!, request);
    });
    return partitioned === undefined ? parts[0]! : summed(partitioned.name, parts);
  });
  return await Promise.all(figures);
}

async function ofLog(entry: CatalogEntry, cursors: readonly GroupCursor[], request: ConsoleRequest): Promise<Figures> {
  const { name } = entry.log;
  const [state, deadLetters] = await Promise.all([stateOf(name, request), deadLettersOf(entry.log, request)]);
  const { start = 0, end } = state;
  const groups = cursors.map(({ group, cursor }) => ({
    name: group,
    ...(end !== undefined && { lag: Math.max(end - Math.max(cursor, start), 0) }),
  }));
  const risk = await request.riskOf(entry);
  const isCompacted = entry.log.settings.compaction !== undefined;
  const shown = {
    name,
    ...state,
    ...(isCompacted && { isCompacted }),
    ...(entry.log.partition?.earlierCounts && { hasGrown: true }),
    ...(start > 0 && start === startOf(entry.log) && { sharesRecords: true }),
    ...(risk && { risk }),
    ...(deadLetters.length > 0 && { deadLetters }),
  };
  return { shown: { ...shown, ...highestLag(groups) }, groups };
}

/** A sum is left out if a partition does not answer. */
function summed(name: string, parts: readonly Figures[]): Figures {
  const partitions = parts.map(({ shown }) => shown);
  const isKnown = partitions.every(({ end, isMissing }) => isMissing || end !== undefined);
  const sum = (field: 'start' | 'end' | 'bytes'): number =>
    partitions.reduce((total, each) => total + (each[field] ?? 0), 0);
  const lags = new Map<string, number>();
  for (const group of parts.flatMap((part) => part.groups)) {
    lags.set(group.name, (lags.get(group.name) ?? 0) + (group.lag ?? 0));
  }
  const groups = Array.from(lags, ([group, lag]) => ({ name: group, ...(isKnown && { lag }) }));
  const lastAppendMs = Math.max(...partitions.map((each) => each.lastAppendMs ?? 0));
  const risk = risksWorstFirst.find((worst) => partitions.some((each) => each.risk === worst));
  const shown = {
    ...{ name, partitions, ...highestLag(groups) },
    ...(isKnown && { start: sum('start'), end: sum('end'), bytes: sum('bytes'), ...summedArchives(partitions) }),
    ...(partitions.some(({ isCompacted }) => isCompacted) && { isCompacted: true }),
    ...(lastAppendMs > 0 && { lastAppendMs }),
    ...(risk && { risk }),
  };
  return { shown, groups };
}

function summedArchives(partitions: readonly ShownLog[]): Pick<ShownLog, 'archive'> {
  const archives = partitions.flatMap(({ archive }) => archive ?? []);
  if (archives.length === 0) return {};
  const problem = archives.find((each) => each.problem !== undefined)?.problem;
  return { archive: { ...sumArchives(archives), problem } };
}

function highestLag(groups: Figures['groups']): Pick<ShownLog, 'lag'> {
  const lags = groups.flatMap(({ lag }) => lag ?? []);
  return lags.length === 0 ? {} : { lag: Math.max(...lags) };
}

/** Offsets and size of a log; nothing if no node with the log answers. */
async function stateOf(log: string, { session, context }: ConsoleRequest): Promise<State> {
  try {
    const info = await untilAborted(session.logs.info({ log }), context.signal);
    const { startOffset: start, endOffset: end, bytes, archive, lastAppendTimeMs: lastAppendMs } = info;
    return { start, end, bytes, ...(archive && { archive }), ...(lastAppendMs !== undefined && { lastAppendMs }) };
  } catch {
    return {};
  }
}

async function deadLettersOf(
  source: CatalogLog,
  request: ConsoleRequest,
): Promise<NonNullable<ShownLog['deadLetters']>> {
  const logs = await request.session.names.deadLettersOf(source).catch(() => []);
  const counted = logs.map(async ({ name: log }) => {
    const { start = 0, end } = await stateOf(log, request);
    return { log, ...(end !== undefined && { count: end - start }) };
  });
  return await Promise.all(counted);
}

/** The cursors of groups that the visitor may use, by the ids of the logs. */
async function cursorsOf(
  rows: readonly LogRow[],
  { session, cursorsIn }: ConsoleRequest,
): Promise<ReadonlyMap<string, readonly GroupCursor[]>> {
  const ids = rows.flatMap(({ logs }) => logs.flatMap(({ entry }) => entry?.log.id ?? []));
  const found = new Map(ids.map((id): [string, GroupCursor[]] => [id, []]));
  // This node may have no copy of the store yet.
  for (const cursor of await cursorsIn(new Set(ids)).catch(() => [])) {
    if (session.permissions.mayUseGroup('describe', cursor.group)) found.get(cursor.log)!.push(cursor);
  }
  return found;
}
