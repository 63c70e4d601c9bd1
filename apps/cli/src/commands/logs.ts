import { isDeepStrictEqual } from 'node:util';
import { archiveAgeSyntax, parseArchiveAge, partitionHashes } from '@commitlog/api';
import type {
  AdoptOptions,
  Commitlog,
  LogChange,
  LogDescription,
  LogDetails,
  LogSettings,
  Logs,
  NameOptions,
  PartitionedLogSettings,
  PartitionHash,
} from '@commitlog/client';
import { tombstoneMsDefault } from '@commitlog/record';
import { byteUnits, exactText, mapAtOnce, timeUnits } from '@commitlog/runtime';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { placementsOf } from '../cluster/placements.js';
import { confirmName } from '../confirmation.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { bytes, duration, durationOrZero, integer, limit, nonEmpty, withClearUnit } from '../kinds.js';
import { withChange, withClient, withRequests } from '../log-client.js';
import { deletedSources, findPartitioned, folded, largestFirst, listLogs, withSummedSizes } from '../log-lists.js';
import { awaitChange } from '../pause.js';
import type { CompactionOfLog } from '../presentation/compaction.js';
import {
  described,
  forksText,
  kept,
  keyPlacementText,
  logTable,
  partitionTable,
  pendingText,
  type ScheduleSummary,
  shown,
} from '../presentation/log-descriptions.js';
import { moment, some } from '../presentation/quantity.js';
import { withAdmin } from './cluster.js';
import { confirmCompaction } from './log-compact.js';
import { awaitGrowth, confirmGrowth, type GrowthOptions } from './log-growth.js';
import { quickSummaryOf } from './schedule-summary.js';

interface SettingsOptions extends ConnectionOptions {
  readonly replicas?: 1 | 3 | 5;
  /** Maximum age in ms; `Infinity` without a limit. */
  readonly retention?: number;
  /** `Infinity` without a limit. */
  readonly maxBytes?: number;
  /** In ms. */
  readonly archiveAfter?: number | 'off';
  readonly compact?: boolean;
  /** In ms. */
  readonly minAge?: number;
  /** In ms. */
  readonly tombstoneAge?: number;
}

interface CreateOptions extends SettingsOptions, NameOptions {
  readonly contentType?: string;
  /** In ms. */
  readonly ttl?: number;
  readonly partitions?: number;
  readonly hash?: PartitionHash;
  readonly ifMissing?: boolean;
}

interface ChangeOptions extends SettingsOptions, GrowthOptions, Pick<LogChange, 'keyPlacement' | 'contentType'> {
  /** In ms; `Infinity` without a limit. */
  readonly ttl?: number;
}

interface ListOptions extends ConnectionOptions {
  readonly deleted?: boolean;
  readonly sort: 'name' | 'size';
}

interface DeleteOptions extends ConnectionOptions {
  readonly yes?: boolean;
}

interface UndeleteOptions extends ConnectionOptions, NameOptions {
  readonly as?: string;
}

/** Number of partitions that are asked at a time. */
const askedMax = 32;

export const forceHelp =
  'take the name of a deleted log that has no quorum; if its nodes return, it may get appends that are meant for this log';

export function logsCommands(parent: Command, invocation: Invocation): void {
  const { print } = invocation;
  const defaults = {
    replicas: '; default: 3',
    limit: ", or unlimited (without either limit: the nodes' new-log-retention, if set)",
    archive: ' (default: off)',
    minAge: ' (default: 0)',
    tombstoneAge: ` (default: ${exactText(tombstoneMsDefault, timeUnits)})`,
  };
  withSettings(parent.command('create'), defaults)
    .description('create a log; succeeds if it exists with the same settings')
    .argument('<name>', 'name of the log; it may have parts, such as shops/orders', nonEmpty)
    .addOption(
      new Option(
        '--compact',
        'keep the newest record of each key, and remove older ones; each record needs a key',
      ).conflicts('ttl'),
    )
    .option(
      '--content-type <type>',
      'MIME type of the values, for HTTP clients; with application/json, the log accepts only JSON (default: application/octet-stream)',
      nonEmpty,
    )
    .option(
      '--ttl <time>',
      'delete the log after this time without appends and HTTP reads',
      withClearUnit(timeUnits, duration),
    )
    .addOption(
      new Option(
        '--partitions <number>',
        'divide the records by key among this number of logs, <name>/0, <name>/1 …; up to 1024',
      )
        .argParser(integer(1))
        .conflicts('ttl'),
    )
    .addOption(hashOption())
    .option('--if-missing', 'if the log exists, succeed and leave it unchanged, even with other settings')
    .option('--force', forceHelp)
    .addHelpText(
      'after',
      `
Examples:
  commitlog log create orders
  commitlog log create orders --retention 30d
  commitlog log create orders --partitions 8
  commitlog log create customers --compact
  commitlog log create chat/42 --content-type application/json --ttl 7d`,
    )
    .action((name: string, { contentType, ttl, partitions, hash, force = false, ...options }: CreateOptions) =>
      withChange(options, invocation, async (client) => {
        const settings = {
          ...settingsOf(options),
          force,
          ...(contentType && { contentType }),
          ...(hash && { hash }),
        };
        if (settings.compact && !options.compact) {
          throw new CommandError('usage', '--min-age and --tombstone-age need --compact');
        }
        const { ifMissing = false } = options;
        if (partitions !== undefined && !ifMissing)
          return await createPartitions(client, name, { ...settings, partitions }, invocation);
        if (hash !== undefined && partitions === undefined)
          throw new CommandError('usage', '--hash needs --partitions');
        const log = await client.logs.create(name, {
          ...settings,
          ifMissing,
          ...(partitions !== undefined && { partitions }),
          ...(ttl !== undefined && ({ ttl: `${ttl}ms` } as const)),
        });
        const text = `${creationText(log)}. To append to it: commitlog produce --log ${name}${log.compaction ? ' --key KEY' : ''}\n`;
        print({ json: { ...shown(log), existed: log.existed }, text });
      }),
    );
  withConnection(parent.command('adopt', { hidden: true }))
    .description('make the existing logs <name>/0, <name>/1 … one partitioned log; their records stay')
    .argument('<name>', 'name of the partitioned log', nonEmpty)
    .requiredOption('--partitions <number>', 'number of partitions that the producers use', integer(1))
    .addOption(hashOption())
    .addHelpText('after', '\nExample:\n  commitlog log adopt orders --partitions 8')
    .action((name: string, { partitions, hash, ...options }: ConnectionOptions & AdoptOptions) =>
      withChange(options, invocation, async ({ logs }) => {
        const log = await logs.adopt(name, { partitions, ...(hash && { hash }) });
        print({
          json: shown(log),
          text: `"${name}" is a log with ${some(partitions, 'partition')} and the hash ${log.hash}\n`,
        });
      }),
    );
  withConnection(parent.command('list'))
    .description('list the logs that you may append to, read or manage, with their sizes')
    .argument('[prefix]', 'only logs whose names begin with this text; orders/ shows the partitions of orders')
    .option('--deleted', 'list the deleted logs that can be undeleted')
    .addOption(
      new Option('--sort <order>', 'size puts the largest log first').choices(['name', 'size']).default('name'),
    )
    .addHelpText(
      'after',
      '\nExamples:\n  commitlog log list\n  commitlog log list shops/\n  commitlog log list --sort size',
    )
    .action((prefix: string | undefined, options: ListOptions) =>
      withRequests(options, invocation, ({ logs }) => list(logs, prefix ?? '', options, invocation)),
    );
  withConnection(parent.command('describe'))
    .description('print the settings of a log, the nodes that store it, and the leader of each partition')
    .argument('<name>', 'name of the log', nonEmpty)
    .action((name: string, options: ConnectionOptions) =>
      withRequests(options, invocation, async ({ logs }) => {
        const log = await logs.describe(name);
        const { servers, missing } = log;
        const [placements, summary] = await Promise.all([
          withAdmin(options, invocation, (admin) => placementsOf(name, admin)),
          quickSummaryOf(name, options, invocation),
        ]);
        const schedule = summary?.pending || summary?.problem ? { schedule: summary } : {};
        const ofPlain = log.logs ? {} : { inSync: placements[0]?.inSync ?? null };
        const placed = ({ partition }: LogDescription) => ({
          leader: null,
          inSync: null,
          ...placements[partition!.index],
        });
        const parts = await compactedPartsOf(log, logs, (part) => placed(part).leader !== null);
        const shownPart = (part: LogDescription, at: number): object => ({
          ...shown(part),
          ...placed(part),
          ...statusOf(parts[at]),
        });
        const leaders = log.logs ? `\n${partitionTable(log.logs.map((part) => ({ ...part, ...placed(part) })))}` : '';
        const partitions = log.logs && { logs: log.logs.map(shownPart), missing };
        print({
          json: { ...shown(log), servers, ...ofPlain, ...statusOf(log), ...schedule, ...partitions },
          text: described({ ...log, ...ofPlain, ...schedule }, parts) + leaders,
        });
      }),
    );
  withSettings(parent.command('change'), {
    replicas: '',
    limit: ', or unlimited',
    archive: ', or off',
    minAge: '',
    tombstoneAge: '',
  })
    .description('change the given settings of a log, and keep the others')
    .argument('<name>', 'name of the log', nonEmpty)
    .option('--compact', 'keep only the newest record of each key from now on; asks first, and cannot be undone')
    .addOption(
      new Option(
        '--partitions <number>',
        'grow to a multiple of the present number of partitions, up to 1024; asks first, and cannot be undone',
      )
        .argParser(integer(1))
        .conflicts('compact'),
    )
    .option('--unordered', "allow any higher number of partitions; workers can then get a key's records out of order")
    .addOption(
      new Option(
        '--key-placement <rule>',
        'with any, a compacted log accepts each key in any partition, and its lookups search all of them; auto undoes that',
      ).choices(['any', 'auto']),
    )
    .option(
      '--content-type <type>',
      'MIME type of the values, for HTTP clients; application/json is refused if a record is not JSON',
      nonEmpty,
    )
    .option(
      '--ttl <time>',
      'delete the log after this time without appends and HTTP reads, or unlimited',
      withClearUnit(timeUnits, limit(duration)),
    )
    .option('-y, --yes', 'change the log without asking')
    .addHelpText(
      'after',
      `
Examples:
  commitlog log change orders --retention 7d --max-bytes unlimited
  commitlog log change orders --archive-after 2d
  commitlog log change orders --partitions 16
  commitlog log change customers --compact
  commitlog log change chat/42 --ttl unlimited`,
    )
    .action(async (name: string, options: ChangeOptions) => {
      const { partitions, unordered } = options;
      if (unordered && !partitions) throw new CommandError('usage', '--unordered needs --partitions');
      if (partitions)
        await withClient(options, invocation, (client) => confirmGrowth(name, options, client, invocation));
      if (options.compact) {
        await withClient(options, invocation, async ({ logs }, signal) => {
          const log = await awaitChange(logs.describe(name), signal, 'nothing was changed');
          await confirmCompaction(log, options, invocation);
        });
      }
      await withChange(options, invocation, ({ logs }) => change(logs, name, options, invocation));
    });
  withConnection(parent.command('delete'))
    .description(
      'delete a log and its schedule, after you have typed its name; for 24 hours it can be undeleted, unless it is a fork',
    )
    .argument('<name>', 'name of the log', nonEmpty)
    .option('-y, --yes', 'delete the log without asking')
    .action(async (name: string, { yes = false, ...options }: DeleteOptions) => {
      const { world } = invocation;
      // The number is worth a request only if a person can still decide against the deletion.
      const isAsked = !yes && world.in.isTerminal;
      const scheduleLoss = scheduleLossText(isAsked ? await quickSummaryOf(name, options, invocation) : undefined);
      if (isAsked) world.err.write(scheduleLoss);
      if (!yes) await confirmName(name, 'log', world);
      await withClient(options, invocation, async ({ logs }, signal) => {
        const log = await awaitChange(logs.delete(name), signal);
        const advice = undeleteAdvice(log);
        const forks = log.forks
          ? `Its forks (${forksText(log)}) keep its records and block its name. To erase it: commitlog log purge ${name}\n`
          : '';
        const pending = log.isPending
          ? 'A majority of its replicas has not confirmed this yet. Until then, they may accept appends, and the name is not free.\n'
          : '';
        print({
          json: { ...shown(log), ...(log.isPending && { isPending: true }) },
          text: `deleted the log "${name}"${consequenceOf(log)}. ${advice}\n${scheduleLoss}${forks}${pending}`,
        });
      });
    });
  withConnection(parent.command('undelete'))
    .description('bring back a deleted log with its records')
    .argument('<name>', 'name that the log had', nonEmpty)
    .option('--as <name>', 'new name, for example because the old one is taken', nonEmpty)
    .option('--force', forceHelp)
    .action((name: string, { as, force = false, ...options }: UndeleteOptions) =>
      withChange(options, invocation, async ({ logs }) => {
        const log = await logs.undelete(name, as === undefined ? { force } : { as, force });
        print({ json: shown(log), text: `the log "${log.name}" is back\n` });
      }),
    );
}

async function change(logs: Logs, name: string, options: ChangeOptions, invocation: Invocation): Promise<void> {
  const { partitions, unordered, keyPlacement, contentType, ttl } = options;
  const { print } = invocation;
  const before = await logs.describe(name);
  if (
    (partitions ?? keyPlacement ?? contentType ?? ttl) === undefined &&
    Object.keys(settingsOf(options)).length === 0
  ) {
    const text =
      'nothing was changed: give --partitions, --replicas, --retention, --max-bytes, --archive-after, --compact, --min-age, --tombstone-age, --key-placement, --content-type or --ttl\n';
    return print({ json: { ...shown(before), changed: false }, text });
  }
  const log = await logs.change(name, (current) => ({
    ...settingsOf(options, current),
    ...{ partitions, unordered, keyPlacement, contentType },
    ttl: ttl === undefined ? undefined : ttl !== Number.POSITIVE_INFINITY && `${ttl}ms`,
  }));
  const unconfirmed = partitions && (await awaitGrowth(log, logs, invocation));
  // A partition may have had its own settings.
  const changed = !isDeepStrictEqual(choicesOf(before), choicesOf(before.logs ? await logs.describe(name) : log));
  const parts = [
    partitions && some(partitions, 'partition'),
    some(log.replicas, 'replica'),
    kept(log),
    keyPlacement && `keys ${keyPlacementText(log)}`,
    contentType && `type ${log.contentType}`,
    ttl && (log.ttlMs === undefined ? 'no time to live' : `time to live ${exactText(log.ttlMs, timeUnits)}`),
  ];
  const outcome = changed ? `changed the log "${name}"` : `nothing was changed, because "${name}" has these settings`;
  print({
    json: { ...shown(log), changed, ...(unconfirmed && { unconfirmed }) },
    text: `${outcome}: ${parts.filter(Boolean).join(', ')}\n`,
  });
}

/** What `log change` can change, also in each partition. */
function choicesOf(log: LogDescription & Pick<LogDetails, 'logs'>): unknown {
  const { replicas, retention, compaction, archive, keyPlacement, contentType, ttlMs, expireTimeMs, logs } = log;
  return [
    replicas,
    retention,
    compaction,
    archive,
    keyPlacement,
    contentType,
    ttlMs,
    expireTimeMs,
    logs?.map(choicesOf),
  ];
}

/** A compacted log, or its partitions, with what their leaders say about compaction. */
async function compactedPartsOf(
  log: LogDetails,
  logs: Logs,
  hasLeader: (partition: LogDescription) => boolean,
): Promise<readonly CompactionOfLog[]> {
  if (log.compaction === undefined) return [];
  if (log.logs === undefined) return [log];
  let hasWaited = false;
  return await mapAtOnce(log.logs, askedMax, async (partition): Promise<CompactionOfLog> => {
    // Each partition without a leader would take another second.
    if (hasWaited && !hasLeader(partition)) return partition;
    const details = await logs.describe(partition.name);
    hasWaited ||= details.compactionStatus === undefined;
    return details;
  });
}

function statusOf(log: CompactionOfLog | undefined): object | undefined {
  return log?.compactionStatus && { compactionStatus: log.compactionStatus };
}

function hashOption(): Option {
  return new Option(
    '--hash <hash>',
    "selects the partition of a key; crc32 by default, murmur2 as in Kafka's Java client",
  ).choices(partitionHashes);
}

function consequenceOf({ partitions, partition }: LogDescription): string {
  if (partitions !== undefined) return ` with its ${some(partitions, 'partition')}`;
  return partition === undefined ? '' : `, so "${partition.name}" lacks a partition`;
}

/** @param schedule `undefined` if it is unknown */
function scheduleLossText(schedule: ScheduleSummary | undefined): string {
  if (schedule?.pending === 0) return '';
  const which = schedule === undefined ? ', if it has one,' : ` of ${pendingText(schedule)}`;
  return `Its schedule${which} is deleted with it.\n`;
}

/** How long a deleted log can be undeleted. */
const undeleteMs = 24 * 3_600_000;

/** Says whether and when a log that was just deleted can be undeleted. */
function undeleteAdvice(log: LogDescription): string {
  const { name, fork, deleteTimeMs = 0, expireTimeMs = Number.POSITIVE_INFINITY } = log;
  if (fork !== undefined) return 'It was a fork, so it cannot be undeleted';
  const when =
    expireTimeMs < deleteTimeMs + undeleteMs ? `Until it expires at ${moment(expireTimeMs)}` : 'Within 24 hours';
  return `${when} you can bring it back: commitlog log undelete ${name}`;
}

async function createPartitions(
  client: Commitlog,
  name: string,
  { partitions, ...settings }: PartitionedLogSettings & { readonly partitions: number },
  { print }: Invocation,
): Promise<void> {
  const existed = (await findPartitioned(client.logs, name)) !== undefined;
  const logs = (await client.partitioned(name, partitions, settings)).partitions.map((log) => log.name);
  const isWhole = existed || (await findPartitioned(client.logs, name)) !== undefined;
  const text = isWhole
    ? `${creationText({ name, existed })} with ${some(logs.length, 'partition')}. To append to it: commitlog produce --log ${name} --key KEY\n`
    : `${logs[0]} to ${logs.at(-1)} are separate logs, which programs open with client.partitioned('${name}', ${partitions}). To use them by one name: commitlog log adopt ${name} --partitions ${partitions}\n`;
  print({ json: { name, partitions: logs, ...((existed || !isWhole) && { existed: true }) }, text });
}

function creationText({ name, existed }: { readonly name: string; readonly existed?: boolean }): string {
  return existed ? `the log "${name}" exists already` : `created the log "${name}"`;
}

/** @param defaults what the help says about a setting that is not given */
function withSettings(
  command: Command,
  defaults: Readonly<Record<'replicas' | 'limit' | 'archive' | 'minAge' | 'tombstoneAge', string>>,
): Command {
  return withConnection(command)
    .option(
      '--replicas <number>',
      `number of nodes that store the log (choices: 1, 3, 5${defaults.replicas})`,
      replicas,
    )
    .option(
      '--retention <age>',
      `maximum age of a record, such as 30d${defaults.limit}`,
      withClearUnit(timeUnits, limit(duration)),
    )
    .option(
      '--max-bytes <size>',
      `maximum size of the log on each node, together with its archive${defaults.limit}`,
      withClearUnit(byteUnits, limit(bytes)),
    )
    .option(
      '--archive-after <age>',
      `move records to the nodes' bucket at this age, such as 2d${defaults.archive}`,
      withClearUnit(timeUnits, archiveAge),
    )
    .option(
      '--min-age <age>',
      `a compacted log keeps each record at least this long${defaults.minAge}`,
      withClearUnit(timeUnits, durationOrZero),
    )
    .option(
      '--tombstone-age <age>',
      `a compacted log keeps the record that deletes a key at least this long${defaults.tombstoneAge}`,
      withClearUnit(timeUnits, durationOrZero),
    );
}

function replicas(text: string): 1 | 3 | 5 {
  const value = Number(text);
  if (value === 1 || value === 3 || value === 5) return value;
  throw new InvalidArgumentError('Allowed choices are 1, 3, 5.');
}

function archiveAge(text: string): number | 'off' {
  const age = parseArchiveAge(text);
  if (age !== undefined) return age;
  throw new InvalidArgumentError(`Expected ${archiveAgeSyntax}.`);
}

/** @param before has the limits and ages that stay if no option changes them */
function settingsOf(options: SettingsOptions, before?: LogDescription): LogSettings {
  const { replicas, retention, maxBytes, archiveAfter, compact, minAge, tombstoneAge } = options;
  const maxAgeMs = retention ?? before?.retention.maxAgeMs ?? Number.POSITIVE_INFINITY;
  const size = maxBytes ?? before?.retention.maxBytes ?? Number.POSITIVE_INFINITY;
  const limits = {
    ...(maxAgeMs !== Number.POSITIVE_INFINITY && { maxAgeMs }),
    ...(size !== Number.POSITIVE_INFINITY && { maxBytes: size }),
  };
  const ages = {
    ...(minAge !== undefined && { minAgeMs: minAge }),
    ...(tombstoneAge !== undefined && { tombstoneMs: tombstoneAge }),
  };
  return {
    ...(replicas !== undefined && { replicas }),
    ...((retention ?? maxBytes) !== undefined && { retention: limits }),
    ...(archiveAfter !== undefined && { archive: archiveAfter !== 'off' && { afterMs: archiveAfter } }),
    ...((compact ?? minAge ?? tombstoneAge) !== undefined && {
      compact: { ...before?.compaction, ...ages, enable: compact === true },
    }),
  };
}

async function list(logs: Logs, prefix: string, options: ListOptions, { print, world }: Invocation): Promise<void> {
  const { deleted = false, sort } = options;
  const found = await listLogs(logs, { prefix, deleted, sizes: true });
  if (deleted) found.push(...(await deletedSources(logs, prefix, true)));
  const notes = found.flatMap((log) => (log.forks ? `"${log.name}" is kept for its forks: ${forksText(log)}\n` : []));
  const partitioned = withSummedSizes(await listLogs(logs, { prefix, deleted, partitioned: true }), found);
  const sorted = (listed: readonly LogDescription[]): readonly LogDescription[] =>
    sort === 'size' ? largestFirst(listed) : listed;
  const rows = sorted(folded(found, partitioned));
  // Programs get every log, also the partitions.
  const lines = sorted(found).map(shown);
  print({
    json: partitioned.length > 0 ? { logs: lines, partitioned: sorted(partitioned).map(shown) } : { logs: lines },
    lines,
    text: [logTable(rows, deleted ? 'deleted' : 'created'), ...notes].join(''),
  });
  const unknown = rows.filter(({ bytes }) => bytes === undefined).length;
  if (sort !== 'size' || unknown === 0) return;
  world.err.write(
    `commitlog: warning: the size is unknown for ${some(unknown, 'log')} at the end of the list, because nodes are down\n`,
  );
}
