/** Creates, finds and adopts partitioned logs through any server of the cluster. */
import { inspect } from 'node:util';
import {
  ApiError,
  isPartitionHash,
  type logsV1,
  type PartitionLayout,
  partitioningOf,
  partitionName,
  partitionsMax,
} from '@commitlog/api/client';
import { askAnyServer, type CallTimeout } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { invalid } from '../failures.js';
import type { AdoptOptions, NewLogSettings, PartitionedLogSettings } from '../public/logs.js';
import { requireSettings } from '../public/settings.js';
import { named, requireCreated, wireNewSettings } from './log-messages.js';

/** A partitioned log that has all of its partitions. */
export interface OpenPartitions extends PartitionLayout {
  /** Absent if the partitions are ordinary logs. */
  readonly partitioned?: logsV1.PartitionedLogDescription | undefined;
  readonly logs: readonly logsV1.LogDescription[];
}

/**
 * Succeeds if the log exists with these settings. Its partitions may be ordinary logs that have not
 * been adopted. With `refusesOrdinaryLogs`, the call fails then.
 */
export async function createPartitioned(
  scope: ClientScope,
  name: string,
  partitions: number,
  settings: NewLogSettings,
  { refusesOrdinaryLogs }: { readonly refusesOrdinaryLogs?: boolean } = {},
): Promise<OpenPartitions & Pick<logsV1.CreatePartitionedLogResponse, 'existed'>> {
  requirePartitioning(partitions, settings);
  const { hash, contentType, ttl } = settings;
  if (ttl !== undefined) throw partitionsCannotExpire();
  const request = { name: named(name), partitions, ...wireNewSettings(settings), force: settings.force };
  const call = (how: CallTimeout) =>
    scope.logs.createPartitionedLog({ ...request, hash, contentType, refusesOrdinaryLogs }, how);
  const response = await askAnyServer(scope, call);
  requireCreated(name, settings, response.logs[0]);
  return { ...opened(response), existed: response.existed };
}

export function partitionsCannotExpire(): CommitlogError {
  return invalid('ttl: expected none, because partitions would expire one by one. Use retention');
}

/** @throws CommitlogError `LOG_NOT_FOUND`, also if one partition is missing */
export async function openPartitioned(scope: ClientScope, name: string): Promise<OpenPartitions> {
  const request = { name: named(name) };
  const call = (how: CallTimeout) => scope.logs.describePartitionedLog(request, how);
  return wholePartitions(name, await askAnyServer(scope, call, { isShortRead: true }));
}

/** As {@link openPartitioned}, but returns `undefined` if no partitioned log has this name. */
export async function findPartitioned(scope: ClientScope, name: string): Promise<OpenPartitions | undefined> {
  const call = (how: CallTimeout) => describePartitioned(scope, name, how);
  const found = await askAnyServer(scope, call, { isShortRead: true });
  return found && wholePartitions(name, found);
}

export async function adoptPartitions(
  scope: ClientScope,
  name: string,
  options: AdoptOptions,
): Promise<logsV1.PartitionedLogDescription | undefined> {
  requireSettings(options, '{ partitions: 8 }');
  const { partitions, hash } = options;
  requirePartitioning(partitions, options);
  const request = { name: named(name), partitions, hash };
  const call = (how: CallTimeout) => scope.logs.adoptPartitions(request, how);
  return (await askAnyServer(scope, call)).partitioned;
}

/** One attempt. Returns `undefined` if no partitioned log has this name. */
export async function describePartitioned(
  scope: ClientScope,
  name: string,
  how: CallTimeout,
): Promise<logsV1.DescribePartitionedLogResponse | undefined> {
  try {
    return await scope.logs.describePartitionedLog({ name }, how);
  } catch (error) {
    if (isMissingOrDenied(error) && !('partitions' in error.metadata)) return undefined;
    throw error;
  }
}

/** Calls for one log answer the name of a partitioned log in this way, and the other way round. */
export function isMissingOrDenied(error: unknown): error is ApiError {
  return error instanceof ApiError && (error.code === 'LOG_NOT_FOUND' || error.code === 'PERMISSION_DENIED');
}

export function wholePartitions(name: string, response: logsV1.DescribePartitionedLogResponse): OpenPartitions {
  const [first, ...others] = response.missing;
  if (first === undefined) return opened(response);
  throw partitionMissing(name, first, others.length);
}

export function partitionMissing(name: string, first: number, others = 0): CommitlogError {
  const more = others === 0 ? '' : ` and ${others} more`;
  const message = `"${name}" lacks its partition ${partitionName(name, first)}${more}: undelete it, or create it again`;
  return new CommitlogError('LOG_NOT_FOUND', message, { partition: first });
}

function opened({ partitioned, logs }: Pick<OpenPartitions, 'partitioned' | 'logs'>): OpenPartitions {
  const hash = partitioned?.hash ?? 'crc32';
  const counts = [...(partitioned?.growth?.earlierCounts ?? []), logs.length];
  const generationEnds = logs.map(({ partition }) => partition?.growth?.generationEnds.map(Number) ?? []);
  if (isPartitionHash(hash)) return { partitioned, logs, partitioning: partitioningOf(counts, hash), generationEnds };
  throw new CommitlogError('UNSUPPORTED', `this client does not know the hash ${inspect(hash)} of the log: upgrade it`);
}

export function requirePartitioning(partitions: number, settings: PartitionedLogSettings): void {
  if (!(Number.isSafeInteger(partitions) && partitions >= 1 && partitions <= partitionsMax)) {
    throw invalid(`partitions: expected a whole number from 1 to ${partitionsMax}, got ${inspect(partitions)}`);
  }
  if (settings.hash === undefined || isPartitionHash(settings.hash)) return;
  throw invalid(`hash: expected 'crc32' or 'murmur2', got ${inspect(settings.hash)}`);
}
