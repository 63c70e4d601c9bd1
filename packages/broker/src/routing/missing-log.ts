import { ApiError, defaultLog, lettersNameOf, partitionName, scheduleTargetOf, sourceNameOf } from '@commitlog/api';
import type { Catalog, PartitionedLog } from '@commitlog/catalog';
import { isForksOnly, parsePartition, partitionsText } from '@commitlog/catalog';
import { editDistance } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import { anyAction, locatingActions } from '../calls/permissions.js';

/**
 * Maximum number of names per first letter that are compared with the one that was not found. A
 * client may repeat the mistake many times per second.
 */
const comparedMax = 100;
/** Names with more characters are not compared, because that takes milliseconds for each. */
const comparedCharactersMax = 64;
/** Maximum number of names in the error. */
const namedMax = 3;
/** Maximum number of wrong characters in a name. */
const mistakesMax = 3;
const restoreText = 'its restore from a backup is not finished';

type NameCatalog = Pick<Catalog, 'list' | 'find' | 'partitioned'>;

/**
 * The error for a log that does not exist. It names similar logs that the caller may use, and the
 * command that creates the log. For the name of a partitioned log, it names the partitions instead.
 * For a deleted log, it names the command that restores it.
 */
export async function missingLog(
  name: string,
  { mayUse, timesForwarded }: Pick<Caller, 'mayUse' | 'timesForwarded'>,
  catalog: NameCatalog,
): Promise<ApiError> {
  const notFound = (message: string): ApiError => new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
  // Only the first node knows which names the client may see.
  if (timesForwarded > 0) return notFound(`there is no log "${name}"`);
  const target = scheduleTargetOf(name);
  if (target !== undefined) {
    const exists = (await catalog.find(target)) ?? (await catalog.partitioned.find(target));
    if (exists) return notFound(`nothing was ever scheduled in "${target}"`);
    return await missingLog(target, { mayUse, timesForwarded }, catalog);
  }
  const reserved = mayUse(name, anyAction) ? await reservedName(name, catalog) : undefined;
  if (reserved !== undefined) return reserved;
  if (mayUse(name, anyAction) && (await isBeingRestored(name, catalog))) {
    // A new log would keep the restored one from getting its name.
    return notFound(`there is no log "${name}": ${restoreText}`);
  }
  if (await mayBePartitioned(name, mayUse, catalog)) {
    const hint = `if it is a partitioned log, ${adoptionText(name)}. Until then, use one partition, such as "${partitionName(name, 0)}". A consumer group reads all of them as "${name}/*"`;
    return notFound(`there is no log "${name}": ${hint}`);
  }
  const letters = await lettersText(name, mayUse, catalog);
  if (letters !== undefined) return notFound(`there is no log "${name}": ${letters}`);
  const names = await namesNear(name, catalog);
  const similar = names
    .filter((other) => Math.abs(other.length - name.length) <= mistakesMax)
    .map((other) => ({ other, mistakes: editDistance(name.toLowerCase(), other.toLowerCase()) }))
    .filter(({ mistakes }) => mistakes <= Math.min(mistakesMax, name.length / 2))
    .sort((a, b) => a.mistakes - b.mistakes)
    .map(({ other }) => other)
    .filter((other) => mayUse(other, anyAction))
    .slice(0, namedMax);
  if (similar.includes(name)) return createdMeanwhile(name);
  if (mayUse(name, anyAction) && (await canBeUndeleted(name, catalog))) {
    // A new log would lack its records and settings, and take its name.
    return notFound(`there is no log "${name}": ${undeletionText(name)}`);
  }
  const command = `create it with \`commitlog log create ${name}\``;
  const mayCreate = mayUse(name, ['admin']);
  const hints = [
    ...(similar.length > 0 ? [`did you mean ${similar.map((other) => `"${other}"`).join(' or ')}?`] : []),
    ...(mayCreate ? [similar.length > 0 ? `If not, ${command}` : command] : []),
  ];
  if (hints.length === 0 && mayUse(defaultLog)) hints.push(`use "${defaultLog}"`);
  const hint = hints.length === 0 ? '' : `: ${hints.join(' ')}`;
  return notFound(`there is no log "${name}"${hint}`);
}

/**
 * The error for a missing log whose name a partitioned log reserves. No append creates such a log.
 * The caller must have a permission for the name.
 */
export async function reservedName(name: string, catalog: NameCatalog): Promise<ApiError | undefined> {
  const same = await catalog.partitioned.find(name);
  if (same !== undefined) return needsOneLog(same);
  const place = parsePartition(name);
  const parent = place && (await catalog.partitioned.find(place.name, { hasDeleted: true }));
  if (place === undefined || parent === undefined) return undefined;
  let hint = partitionsText(parent);
  let problem: string | undefined;
  if (parent.deletedMs !== undefined) {
    // Producers that still run would create some of the partitions again, as ordinary logs.
    if (place.index >= parent.count) return undefined;
    hint = parent.restore === undefined ? undeletionText(parent.name) : restoreText;
  } else if (place.index < parent.count) {
    if ((await catalog.find(name)) !== undefined) return createdMeanwhile(name);
    problem = 'deleted-partition';
    hint = (await canBeUndeleted(name, catalog))
      ? undeletionText(name)
      : `this partition of "${parent.name}" is gone. Replace it with \`commitlog log create ${name}\``;
  }
  return new ApiError('LOG_NOT_FOUND', `there is no log "${name}": ${hint}`, {
    metadata: { log: name, partitioned: parent.name, ...(problem && { problem }) },
  });
}

function createdMeanwhile(name: string): ApiError {
  const message = `there was no log "${name}" when the call began: try again`;
  return new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
}

/**
 * Precedes the denial of a name. Clients look up `orders` to learn what it is, and their permission
 * is for `orders/*`. That is no case for the audit log.
 *
 * @throws ApiError `LOG_NOT_FOUND` for a partitioned log whose first partition the caller may use
 */
export async function refusePartitioned(
  name: string,
  { mayUse }: Pick<Caller, 'mayUse'>,
  catalog: Pick<Catalog, 'partitioned'>,
): Promise<void> {
  if (!mayUse(partitionName(name, 0), locatingActions)) return;
  const found = await catalog.partitioned.find(name).catch(() => undefined);
  if (found !== undefined) throw needsOneLog(found);
}

function needsOneLog(log: PartitionedLog): ApiError {
  const { name, count } = log;
  const message = `${partitionsText(log)}, and this call needs one log: name a partition. Records with a key belong to its partition, which client.log('${name}') selects`;
  return new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name, partitioned: name, partitions: count } });
}

/** The error for a partitioned log that does not exist. */
export async function missingPartitioned(
  name: string,
  { mayUse }: Pick<Caller, 'mayUse'>,
  catalog: NameCatalog,
): Promise<ApiError> {
  let hint =
    (await lettersText(name, mayUse, catalog)) ?? `create it with \`commitlog log create ${name} --partitions N\``;
  if (mayUse(name, anyAction) && (await catalog.find(name))) hint = 'the log with this name has no partitions';
  else if (await mayBePartitioned(name, mayUse, catalog))
    hint = `if "${partitionName(name, 0)}" is its first partition, ${adoptionText(name)}`;
  else if (await mayKnowDeleted(name, mayUse, catalog)) {
    if (await isBeingRestored(name, catalog)) hint = restoreText;
    else if (await canBeUndeleted(name, catalog)) hint = undeletionText(name);
  }
  return new ApiError('LOG_NOT_FOUND', `there is no partitioned log "${name}": ${hint}`, { metadata: { log: name } });
}

/**
 * Explains a name that stands for the dead letters of partitions. A new log with that name would
 * hide them, so this replaces the advice to create one.
 */
async function lettersText(
  name: string,
  mayUse: Caller['mayUse'],
  catalog: Pick<Catalog, 'partitioned'>,
): Promise<string | undefined> {
  const source = sourceNameOf(name);
  if (source === undefined) return undefined;
  const first = partitionName(source, 0);
  const mayKnowSource = source !== '' && [name, first].some((each) => mayUse(each, anyAction));
  if (!mayKnowSource || (await catalog.partitioned.find(source)) === undefined) return undefined;
  return `each partition of "${source}" has its own dead-letter log, such as "${lettersNameOf(first)}". A read or a consumer of "${name}" gets the letters of all, but this call does not`;
}

/** Partitions stored by earlier releases are not marked, so the name is the only evidence. */
async function mayBePartitioned(
  name: string,
  mayUse: Caller['mayUse'],
  catalog: Pick<Catalog, 'list'>,
): Promise<boolean> {
  const first = partitionName(name, 0);
  const [log] = (await catalog.list({ prefix: first, limit: 1 })).logs;
  return log?.name === first && log.partition === undefined && mayUse(first, anyAction);
}

function adoptionText(name: string): string {
  return `\`commitlog log adopt ${name} --partitions N\` (in the SDK: logs.adopt) makes its name work`;
}

function undeletionText(name: string): string {
  return `it was deleted. Restore it with \`commitlog log undelete ${name}\``;
}

/** A partitioned log has the permissions of its partitions. */
async function mayKnowDeleted(name: string, mayUse: Caller['mayUse'], catalog: NameCatalog): Promise<boolean> {
  if (mayUse(name, anyAction)) return true;
  if (!mayUse(partitionName(name, 0), anyAction)) return false;
  return (await catalog.partitioned.find(name, { hasDeleted: true })) !== undefined;
}

/** Looks at only one plain log with this name, because a client may have deleted thousands. */
async function canBeUndeleted(name: string, catalog: NameCatalog): Promise<boolean> {
  const whole = await catalog.partitioned.find(name, { hasDeleted: true });
  if (whole?.deletedMs !== undefined) return whole.restore === undefined;
  const named = await catalog.find(name, { hasForksOnly: true });
  const [log] =
    named && isForksOnly(named.log)
      ? [named.log]
      : (await catalog.list({ prefix: name, isDeleted: true, limit: 1 })).logs;
  return (
    log?.name === name &&
    !log.partition?.isDeletedWithAll &&
    !log.isDeletedWithSource &&
    log.stream?.fork === undefined &&
    log.stream?.expiresAtMs === undefined
  );
}

async function isBeingRestored(name: string, catalog: NameCatalog): Promise<boolean> {
  if ((await catalog.partitioned.find(name, { hasDeleted: true }))?.restore !== undefined) return true;
  const { logs } = await catalog.list({ prefix: `${name} `, isDeleted: true });
  return logs.some(({ restore }) => restore !== undefined);
}

/** Names with the same first letter, small or capital, which is rarely the wrong one. */
async function namesNear(name: string, catalog: Pick<Catalog, 'list'>): Promise<readonly string[]> {
  if (name.length > comparedCharactersMax) return [];
  const [first = ''] = name;
  const letters = new Set([first.toLowerCase(), first.toUpperCase()]);
  const pages = await Promise.all([...letters].map((prefix) => catalog.list({ prefix, limit: comparedMax })));
  return pages.flatMap(({ logs }) => logs.map((log) => log.name));
}

export function createdAgain(name: string): ApiError {
  const message = `the log "${name}" has another id, because it was created again: look it up again`;
  return new ApiError('LOG_NOT_FOUND', message, { metadata: { log: name } });
}
