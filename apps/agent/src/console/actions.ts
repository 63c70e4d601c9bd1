import { isDeepStrictEqual } from 'node:util';
import { requireLogName } from '@commitlog/api';
import type { LogSettings } from '@commitlog/broker';
import type { ActionResults } from '@commitlog/console';
import { timeUnits } from '@commitlog/runtime';
import { appendRecord } from './append.js';
import { requestRuns } from './compaction.js';
import { deleteGroup, pauseGroup, resetGroup, resumeGroup } from './cursors.js';
import { retryJob, skipJob } from './jobs.js';
import { limitOf, settingsOf } from './log-settings.js';
import { namedLog } from './named-log.js';
import { invalid, isSet, wholeNumber } from './parameters.js';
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
    const { existed } = await session.logs.create(parameters.log ?? '', settingsOf(parameters), {
      ...(contentType !== undefined && { contentType }),
      ...(ttlMs !== undefined && { ttlSeconds: ttlMs / 1000 }),
    });
    return { existed };
  },
  'change-log': changeLog,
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
  return { existed: (await session.logs.partitioned.open(name, wanted)).existed };
}

async function changeLog(request: ConsoleRequest): Promise<ActionResults['change-log']> {
  const { parameters, session } = request;
  const log = await namedLog(request, 'admin');
  // A partition can have other settings than its log.
  const allSettings = async (): Promise<readonly (LogSettings | undefined)[]> => {
    if (log.partitioned === undefined) return [(await session.logs.describe(log.name)).log.settings];
    const { partitioned, logs } = await session.logs.partitioned.describe(log.name);
    return [partitioned, ...logs].map((each) => each?.settings);
  };
  const before = await allSettings();
  await session.logs.update(log, (current) => settingsOf(parameters, current));
  return isDeepStrictEqual(before, await allSettings()) ? { isUnchanged: true } : {};
}
