import { archiveAgeSyntax, archiveConflict, parseArchiveAge, requireLogName } from '@commitlog/api';
import type { LogSettings } from '@commitlog/broker';
import type { ActionResults } from '@commitlog/console';
import { byteUnits, clearerUnit, parseQuantity, timeUnits, type Units } from '@commitlog/runtime';
import { appendRecord } from './append.js';
import { requestRuns } from './compaction.js';
import { deleteGroup, pauseGroup, resetGroup, resumeGroup } from './cursors.js';
import { retryJob, skipJob } from './jobs.js';
import { namedLog } from './named-log.js';
import { invalid, isSet, type Parameters, wholeNumber } from './parameters.js';
import { replayGroup } from './replay.js';
import type { ConsoleRequest } from './request.js';
import { cancelEntry, setEntry } from './schedules.js';
import { abortTransaction } from './transactions.js';

type Actions = {
  readonly [Name in keyof ActionResults]: (request: ConsoleRequest) => Promise<ActionResults[Name]>;
};

/** What visitors can change. The parameters are those of the command that does the same. */
export const actions: Actions = {
  'create-log': async (request) => {
    const { parameters, session } = request;
    if (parameters.partitions !== undefined) return await createPartitioned(request);
    if (parameters.hash !== undefined)
      throw invalid('hash', 'only a partitioned log has one: enter a number of partitions');
    const contentType = parameters['content-type'];
    const ttlMs = limitOf(parameters, 'ttl', timeUnits);
    await session.logs.create(parameters.log ?? '', settingsOf(parameters), {
      ...(contentType !== undefined && { contentType }),
      ...(ttlMs !== undefined && { ttlSeconds: ttlMs / 1000 }),
    });
    return {};
  },
  'change-log': async (request) => {
    const { parameters, session } = request;
    await session.logs.update(await namedLog(request, 'admin'), (before) => settingsOf(parameters, before));
    return {};
  },
  'grow-log': async ({ parameters, session }) => {
    const { log: name = '', 'log-id': id } = parameters;
    const flags = { isUnordered: isSet(parameters, 'unordered'), isDryRun: isSet(parameters, 'dry-run') };
    await session.logs.partitioned.grow({ name, id }, { count: wholeNumber(parameters, 'partitions'), ...flags });
    return {};
  },
  'compact-log': requestRuns,
  'trim-log': async ({ parameters, session }) => {
    const { log = '', 'log-id': logId } = parameters;
    return { start: await session.logs.trim({ log, logId }, wholeNumber(parameters, 'before')) };
  },
  'delete-log': async (request) => {
    const { isSealPending: isPending } = await request.session.logs.remove(await namedLog(request, 'admin'));
    return isPending ? { isPending } : {};
  },
  'append-log': appendRecord,
  'schedule-log': setEntry,
  'unschedule-log': cancelEntry,
  'delete-group': deleteGroup,
  'reset-group': resetGroup,
  'pause-group': pauseGroup,
  'resume-group': resumeGroup,
  'replay-group': replayGroup,
  'retry-job': retryJob,
  'skip-job': skipJob,
  'abort-transaction': abortTransaction,
};

async function createPartitioned(request: ConsoleRequest): Promise<ActionResults['create-log']> {
  const { parameters, session } = request;
  const name = requireLogName(parameters.log ?? '');
  // With another permission, `open` would succeed for a log that exists.
  session.permissions.requireAll('admin', { name, count: 1 });
  if (parameters.ttl !== undefined) throw invalid('ttl', 'a partitioned log has no time to live: leave it empty');
  const count = wholeNumber(parameters, 'partitions');
  const wanted = {
    count,
    hash: parameters.hash,
    contentType: parameters['content-type'],
    settings: settingsOf(parameters),
    refusesOrdinaryLogs: true,
  };
  await session.logs.partitioned.open(name, wanted);
  return {};
}

/** @param before has the limits and ages that stay if no parameter changes them */
function settingsOf(parameters: Parameters, before?: LogSettings): Partial<LogSettings> {
  const { replicas, retention: age, 'max-bytes': size, 'archive-after': archiveAge } = parameters;
  const maxAgeMs = age === undefined ? before?.retention.maxAgeMs : limitOf(parameters, 'retention', timeUnits);
  const maxBytes = size === undefined ? before?.retention.maxBytes : limitOf(parameters, 'max-bytes', byteUnits);
  const retention = { ...(maxAgeMs !== undefined && { maxAgeMs }), ...(maxBytes !== undefined && { maxBytes }) };
  const archive = archiveAge === undefined ? undefined : archiveOf(archiveAge);
  const conflict = archiveConflict(maxAgeMs, (archive ?? before?.archive)?.afterMs);
  if (conflict !== undefined && (age ?? archiveAge) !== undefined) throw invalid('retention', conflict);
  const turnsCompactionOn = isSet(parameters, 'compact') && before?.compaction === undefined;
  if (turnsCompactionOn && (maxAgeMs ?? maxBytes) !== undefined && (age ?? size) === undefined) {
    throw invalid('compact', 'the retention would also remove the current value of a key: lift it, or give it again');
  }
  return {
    // The catalog checks the values.
    ...(replicas !== undefined && { replicas: wholeNumber(parameters, 'replicas') as LogSettings['replicas'] }),
    ...((age !== undefined || size !== undefined) && { retention }),
    ...(isSet(parameters, 'compact') && { compaction: before?.compaction ?? {} }),
    ...(archive && { archive }),
  };
}

function archiveOf(age: string): NonNullable<LogSettings['archive']> {
  requireClearUnit('archive-after', age, timeUnits);
  const afterMs = parseArchiveAge(age);
  if (afterMs !== undefined) return afterMs === 'off' ? {} : { afterMs };
  throw invalid('archive-after', `expected ${archiveAgeSyntax}, got "${age.slice(0, 100)}"`);
}

/** @returns `undefined` if there is no limit */
function limitOf(parameters: Parameters, name: string, units: Units): number | undefined {
  const text = parameters[name];
  if (text === undefined || text === 'unlimited') return undefined;
  requireClearUnit(name, text, units);
  const value = parseQuantity(text, units);
  if (value !== undefined && Number.isSafeInteger(value) && value > 0) return value;
  throw invalid(name, `expected ${units.examples}, or unlimited, got "${text.slice(0, 100)}"`);
}

function requireClearUnit(name: string, text: string, units: Units): void {
  const clearer = clearerUnit(text, units);
  if (clearer !== undefined) throw invalid(name, `expected ${clearer}, got "${text.slice(0, 100)}"`);
}
