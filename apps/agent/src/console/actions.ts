import { ApiError, partitionName, requireLogName } from '@commitlog/api';
import type { LogAdministration } from '@commitlog/broker';
import type { CatalogLog, LogSettings } from '@commitlog/catalog';
import type { ActionResults } from '@commitlog/console';
import { byteUnits, parseQuantity, timeUnits, type Units } from '@commitlog/runtime';
import { appendRecord } from './append.js';
import { deleteGroup, resetGroup } from './cursors.js';
import { createdAgain, namedLog } from './named-log.js';
import { invalid, type Parameters, wholeNumber } from './parameters.js';
import { replayGroup } from './replay.js';
import { type ConsoleRequest, requirePermission } from './request.js';

type Actions = {
  readonly [Name in keyof ActionResults]: (request: ConsoleRequest) => Promise<ActionResults[Name]>;
};

/** What visitors can change. The parameters are those of the command that does the same. */
export const actions: Actions = {
  'create-log': async (request) => {
    const { parameters } = request;
    if (parameters.partitions !== undefined) return await createPartitioned(request);
    const { log, logs } = adminOf(request);
    if (parameters.hash !== undefined)
      throw invalid('hash', 'only a partitioned log has one: enter a number of partitions');
    const contentType = parameters['content-type'];
    const ttlMs = limitOf(parameters, 'ttl', timeUnits);
    await logs.create(log, settingsOf(parameters), {
      ...(contentType !== undefined && { contentType }),
      ...(ttlMs !== undefined && { ttlSeconds: ttlMs / 1000 }),
    });
    return {};
  },
  'change-log': async (request) => {
    await whileUnchanged(request, (logs, { name, settings }, unchangedSince) =>
      logs.change(name, settingsOf(request.parameters, settings.retention), { unchangedSince }),
    );
    return {};
  },
  'trim-log': async (request) => {
    const before = wholeNumber(request.parameters, 'before');
    const { log, logs } = adminOf(request);
    return { start: await logs.trim({ log, logId: request.parameters['log-id'] }, before) };
  },
  'delete-log': async (request) => {
    const { isSealPending: isPending } = await whileUnchanged(request, (logs, { name }, unchangedSince) =>
      logs.delete(name, { unchangedSince }),
    );
    return isPending ? { isPending } : {};
  },
  'append-log': appendRecord,
  'delete-group': deleteGroup,
  'reset-group': resetGroup,
  'replay-group': replayGroup,
};

async function createPartitioned(request: ConsoleRequest): Promise<ActionResults['create-log']> {
  const { parameters, broker, context } = request;
  const name = requireLogName(parameters.log ?? '');
  // The broker checks the other partitions.
  requirePermission(request, 'admin', partitionName(name, 0), `${name}/*`);
  if (parameters.ttl !== undefined) throw invalid('ttl', 'a partitioned log has no time to live: leave it empty');
  const count = wholeNumber(parameters, 'partitions');
  const wanted = {
    count,
    hash: parameters.hash,
    contentType: parameters['content-type'],
    settings: settingsOf(parameters),
    refusesOrdinaryLogs: true,
  };
  await broker.session(context).logs.partitioned.open(name, wanted);
  return {};
}

/** What single and partitioned logs have in common. */
type Described = Pick<CatalogLog, 'id' | 'name' | 'settings'>;
type Administration = LogAdministration | LogAdministration['partitioned'];

/**
 * Makes a conditional call, and repeats it after a conflict. So it neither undoes a concurrent
 * change, nor affects a new log with the same name.
 */
async function whileUnchanged(
  request: ConsoleRequest,
  call: (logs: Administration, before: Described, revision: bigint | undefined) => Promise<Described>,
): Promise<Described & { readonly isSealPending?: boolean }> {
  const { parameters, context, broker } = request;
  const { name, partitioned } = await namedLog(request, 'admin');
  const all = broker.session(context).logs;
  const logs = partitioned === undefined ? all : all.partitioned;
  for (let id = parameters['log-id']; ; ) {
    context.signal.throwIfAborted();
    const described = await logs.describe(name);
    const before = 'log' in described ? described.log : described.partitioned;
    id ??= before.id;
    if (before.id !== id) throw createdAgain(name);
    try {
      return await call(logs, before, described.revision);
    } catch (error) {
      if (!(error instanceof ApiError && error.code === 'ABORTED')) throw error;
    }
  }
}

/** The log of a request, which the visitor may administer. @throws ApiError */
function adminOf(request: ConsoleRequest): { readonly log: string; readonly logs: LogAdministration } {
  const log = requireLogName(request.parameters.log ?? '');
  requirePermission(request, 'admin', log);
  return { log, logs: request.broker.session(request.context).logs };
}

/** @param before the limits that stay if no parameter changes them */
function settingsOf(parameters: Parameters, before: LogSettings['retention'] = {}): Partial<LogSettings> {
  const { replicas, retention: age, 'max-bytes': size } = parameters;
  const maxAgeMs = age === undefined ? before.maxAgeMs : limitOf(parameters, 'retention', timeUnits);
  const maxBytes = size === undefined ? before.maxBytes : limitOf(parameters, 'max-bytes', byteUnits);
  const retention = { ...(maxAgeMs !== undefined && { maxAgeMs }), ...(maxBytes !== undefined && { maxBytes }) };
  return {
    // The catalog checks the values.
    ...(replicas !== undefined && { replicas: wholeNumber(parameters, 'replicas') as LogSettings['replicas'] }),
    ...((age !== undefined || size !== undefined) && { retention }),
  };
}

/** @returns `undefined` if there is no limit */
function limitOf(parameters: Parameters, name: string, units: Units): number | undefined {
  const text = parameters[name];
  if (text === undefined || text === 'unlimited') return undefined;
  const value = parseQuantity(text, units);
  if (value !== undefined && Number.isSafeInteger(value) && value > 0) return value;
  const examples = units === timeUnits ? '30d or 12h' : '10GiB or 500MB';
  throw invalid(name, `expected ${examples}, or unlimited, got "${text.slice(0, 100)}"`);
}
