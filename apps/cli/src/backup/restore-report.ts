import type { RestoredDirectory } from '@commitlog/agent';
import type { Loss, OffsetRange, RestorePlan, RestoreSource } from '@commitlog/backup/internal';
import type { Result } from '../invocation.js';
import { count, moment, range, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';

interface Outcome {
  readonly sources: readonly string[];
  readonly dataDir: string;
  readonly nodeId: string;
  /** The address of the new cluster's archive. */
  readonly archive?: string | undefined;
  readonly source: RestoreSource;
  readonly plan: RestorePlan;
  readonly restored: RestoredDirectory;
  /** Number of restored records, by the name of the log. */
  readonly counts: ReadonlyMap<string, number>;
}

/** Maximum number of logs in a list for people. */
const rowsMax = 50;
const columns = ['log', numeric('records'), 'offsets', numeric('last term'), 'last append'];

/** What `restore` prints. */
export function restoreReport({ sources, dataDir, nodeId, archive, source, plan, restored, counts }: Outcome): Result {
  const { missing, lost } = plan;
  const byName = plan.others.toSorted((one, other) => (one.name < other.name ? -1 : 1));
  const ends = byName.map(({ name, stream }) => {
    // Nothing was appended to this log. A fork begins at an offset of its source.
    const unused = { nextOffset: stream?.fork?.offset ?? 0, lastTerm: 0, lastAppendTimeMs: 0 };
    return [name, restored.others.get(name) ?? unused] as const;
  });
  const firstOffsets = new Map(plan.others.map(({ name, compacted }) => [name, compacted?.firstOffset]));
  const logs = [['default', restored] as const, ...ends].map(([log, { nextOffset, lastTerm, lastAppendTimeMs }]) => {
    const records = counts.get(log) ?? 0;
    return {
      log,
      records,
      firstOffset: firstOffsets.get(log) ?? nextOffset - records,
      nextOffset,
      lastTerm,
      lastAppend: moment(lastAppendTimeMs),
    };
  });
  const { log: _, ...ofDefault } = logs[0]!;
  const records = logs.reduce((sum, log) => sum + log.records, 0);
  const rows = logs.map((log) => [log.log, count(log.records), offsetsOf(log), count(log.lastTerm), log.lastAppend]);
  const groups = source.groups.map(({ name }) => name);
  const andGroups = groups.length === 0 ? '' : `, and ${some(groups.length, 'consumer group')},`;
  const notes = [
    ...(missing.length === 0 ? [] : [`  missing      ${missingInWords(missing)}\n`]),
    ...lossesInWords(source, plan).map((loss) => `  lost         ${loss}\n`),
    ...archiveNotes(source, archive).map((note) => `  archive      ${note}\n`),
  ];
  const catalogDamage = source.catalogDamage?.message;
  return {
    json: {
      source: sources[0],
      sources,
      dataDir,
      nodeId,
      archive,
      ...ofDefault,
      logs,
      groups,
      missing,
      lost,
      catalogDamage,
    },
    text: `restored ${some(records, 'record')} of ${some(logs.length, 'log')}${andGroups} to ${dataDir}

${table(columns, rows, { rowsMax })}
${notes.join('')}  may be lost  ${possibleLoss(source)}
               Programs that repeat an append from before may append its record twice.

Start node ${nodeId} with this directory. Then start the other nodes with empty directories and --join.
`,
  };
}

function archiveNotes({ others, clusterId }: RestoreSource, url: string | undefined): readonly string[] {
  if (!others.some(({ log }) => log.settings.archive !== undefined)) return [];
  const former = `The former archive is not used. It stays in its bucket, below ${clusterId}/, until you delete it.`;
  return url === undefined ? [former] : [`Set archive.url to ${url} on all nodes.`, former];
}

export function missingInWords(missing: readonly string[]): string {
  const more = missing.length > rowsMax ? ` and ${count(missing.length - rowsMax)} more` : '';
  return `${missing.slice(0, rowsMax).join(', ')}${more}: only other nodes have the records`;
}

/** One line for each loss. */
export function lossesInWords({ catalogDamage }: RestoreSource, { lost }: RestorePlan): readonly string[] {
  const ofCatalog =
    catalogDamage === undefined ? [] : [`the logs and cursors after damage in the catalog: ${catalogDamage.message}`];
  return [...ofCatalog, ...lost.map((loss) => `the log "${loss.log}", ${extentOf(loss)}: ${loss.reason}`)];
}

function extentOf({ firstOffset, nextOffset, damaged = [] }: Loss): string {
  if (firstOffset === undefined) return 'all offsets';
  if (nextOffset === undefined) return `any offsets from ${count(firstOffset)}`;
  return `offsets ${offsetsOf({ firstOffset, nextOffset })} (damaged: ${damaged.map(offsetsOf).join(', ')})`;
}

function offsetsOf({ firstOffset, nextOffset }: OffsetRange): string {
  return range(firstOffset, nextOffset - 1);
}

function possibleLoss({ nodes }: RestoreSource): string {
  if (nodes === 0) return 'Every record that was appended after the last run of commitlog backup.';
  return `Every record that was acknowledged while ${nodes === 1 ? 'this node was' : 'these nodes were'} down or behind. The other
               nodes had these records, so nothing here shows how many there were.`;
}
