import { type Files, hasErrorCode, type Random } from '@commitlog/runtime';
import { CompleteMark } from './complete-mark.js';
import { type DataDirectory, type NodeGroup, newId, storageIdIn } from './data-directory.js';

/*
 * Data that a node no longer uses, but that may have the only copy of some records, moves to
 * `set-aside/`. Only an operator deletes it. Each function can be repeated after a crash.
 */

export interface SetAsideComponents {
  readonly files: Files;
  readonly random: Random;
}

export function setAsidePath({ path }: Pick<DataDirectory, 'path'>): string {
  return `${path}/set-aside`;
}

/** The names in `set-aside/`. */
export function listSetAside(directory: DataDirectory, { files }: SetAsideComponents): Promise<readonly string[]> {
  return files.list(setAsidePath(directory)).catch((error: unknown) => {
    if (hasErrorCode(error, 'ENOENT')) return [];
    throw error;
  });
}

/** Whether the data with this name in `set-aside/` has replicas besides `default` and `system`. */
export function hasNamedLogs(name: string): boolean {
  return name.startsWith('replica-') || name.startsWith('data-');
}

/** The replica is missing afterwards, so the cluster replaces it. */
export async function setReplicaAside(
  directory: DataDirectory,
  { storageId, log }: { readonly storageId: string; readonly log: string },
  { files }: SetAsideComponents,
): Promise<void> {
  // The catalog forgets the replica, so only this name tells its log.
  await move(directory.logPath(storageId), `${setAsidePath(directory)}/replica-${storageId}-of-${log}`, files);
}

/** Its intact batches behind the damage are in no segment. Does nothing without a journal. */
export async function setJournalAside(directory: DataDirectory, { files, random }: SetAsideComponents): Promise<void> {
  if (!(await files.list(directory.path)).includes('JOURNAL')) return;
  await move(`${directory.path}/JOURNAL`, `${setAsidePath(directory)}/journal-${newId(random)}`, files);
}

/** The id of the log whose replica has this name in `set-aside/`; `undefined` for other data. */
export function logOfSetAside(name: string): string | undefined {
  return name.startsWith('default-') ? 'default' : /^replica-\w+-of-(.+)$/.exec(name)?.[1];
}

/**
 * Replaces this node's member of `default` or `system` by an empty one. That has another id, so it
 * has no vote until the leader has copied the log to it, and has removed the former member.
 */
export async function setMemberAside(
  directory: DataDirectory,
  group: NodeGroup,
  { files, random }: SetAsideComponents,
): Promise<void> {
  await new CompleteMark(directory.path, { files }).clear();
  await directory.change({ replacing: group });
  const target = `${setAsidePath(directory)}/${group}-${storageIdIn(group, directory.identity!)}`;
  await freeReserves(directory, group, files);
  if (group === 'default') {
    await move(directory.logPath(group), target, files);
    await directory.change({ replacing: undefined, defaultStorageId: newId(random), state: 'joining' });
  } else {
    await move(directory.systemPath, target, files);
    await directory.change({ replacing: undefined, systemStorageId: newId(random), hasSystem: false });
  }
}

/** The node continues as with a new disk. `commitlog restore` can read what was set aside. */
export async function setDirectoryAside(
  directory: DataDirectory,
  { files, random }: SetAsideComponents,
): Promise<void> {
  const { clusterId, clusterName, nodeId, storageId, protocol } = directory.identity!;
  const target = `${setAsidePath(directory)}/data-${storageId}`;
  await new CompleteMark(directory.path, { files }).clear();
  for (const group of ['default', 'system'] as const) await freeReserves(directory, group, files);
  await move(directory.logsPath, `${target}/logs`, files);
  await move(directory.systemPath, `${target}/system`, files);
  await directory.copyIdentity(target, files);
  await directory.save({ clusterId, clusterName, nodeId, protocol, storageId: newId(random), state: 'joining' });
}

/** On a full disk, the next member could not allocate its own, and would stop the node. */
async function freeReserves(directory: DataDirectory, group: NodeGroup, files: Files): Promise<void> {
  const dir = group === 'default' ? directory.logPath(group) : `${directory.systemPath}/raft`;
  // It may have moved before a crash. The move reports other errors.
  const names = await files.list(dir).catch((): string[] => []);
  for (const name of names) if (name.startsWith('RESERVE')) await files.remove(`${dir}/${name}`);
}

async function move(from: string, to: string, files: Files): Promise<void> {
  const [source, target] = [from, to].map((path) => path.slice(0, path.lastIndexOf('/'))) as [string, string];
  await files.makeDirectory(target);
  try {
    await files.rename(from, to);
  } catch (error) {
    if (!hasErrorCode(error, 'ENOENT', 'EISDIR')) throw error;
    // `Files` need not be able to rename a directory.
    if (hasErrorCode(error, 'EISDIR')) {
      for (const name of await files.list(from)) await move(`${from}/${name}`, `${to}/${name}`, files);
      await files.removeDirectory?.(from);
    }
  }
  await files.syncDirectory(target);
  await files.syncDirectory(source).catch((error: unknown) => {
    // It was set aside as a whole.
    if (!hasErrorCode(error, 'ENOENT')) throw error;
  });
}
