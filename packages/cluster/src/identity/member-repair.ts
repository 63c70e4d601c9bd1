import { LogError } from '@commitlog/log';
import { type MemberId, nodeOf, RaftError } from '@commitlog/raft';
import { storedConfiguration } from '@commitlog/replicated-log';
import type { Files, Logger } from '@commitlog/runtime';
import type { DataDirectory, Identity, NodeGroup } from './data-directory.js';
import { type SetAsideComponents, setAsidePath, setMemberAside } from './set-aside.js';

export interface MemberRepairComponents extends SetAsideComponents {
  readonly directory: DataDirectory;
  readonly logger: Logger;
  readonly metrics: { problem(kind: string): void };
}

/** Says for which group an error of the start was thrown. */
class MemberError extends Error {
  readonly group: NodeGroup;

  constructor(group: NodeGroup, cause: unknown) {
    super(`cannot open the replica of "${group}"`, { cause });
    this.group = group;
  }
}

/** Handles the error of opening a member, within {@link openRepaired}. */
export function blame(group: NodeGroup): (error: unknown) => never {
  return (error) => {
    throw new MemberError(group, error);
  };
}

/**
 * Opens the parts of a node. If its member of `default` or `system` is damaged, and the other
 * voters can do without it, replaces that member and tries again.
 *
 * @param open must leave nothing open when it throws
 */
export async function openRepaired<T>(
  open: (identity: Identity) => Promise<T>,
  components: MemberRepairComponents,
): Promise<T> {
  const { directory, logger, metrics } = components;
  const { replacing } = directory.identity!;
  if (replacing !== undefined) await setMemberAside(directory, replacing, components);
  const replaced = new Set<NodeGroup>();
  for (;;) {
    try {
      return await open(directory.identity!);
    } catch (error) {
      if (!(error instanceof MemberError)) throw error;
      const { group, cause } = error;
      const isDamaged = !replaced.has(group) && (await isDamage(cause, components.files));
      if (!isDamaged || !(await isReplaceable(group, components))) throw cause;
      metrics.problem('replica-lost');
      const message = `the replica of "${group}" is damaged: it moves to ${setAsidePath(directory)}, and is copied from other nodes`;
      logger.error({ error: cause }, message);
      await setMemberAside(directory, group, components);
      replaced.add(group);
    }
  }
}

async function isDamage(error: unknown, files: Files): Promise<boolean> {
  if (error instanceof RaftError) return error.code === 'ERR_RAFT_STORAGE' || error.code === 'ERR_RAFT_UNREADABLE';
  if (!(error instanceof LogError)) return false;
  if (error.code !== 'wrong-directory' || error.path === undefined) return error.code === 'corrupt';
  // A directory that is missing as a whole, or that has another log, may be a wrong mount.
  const names = await files.list(error.path).catch((): string[] => []);
  return names.includes('HARDSTATE') && !names.includes('MANIFEST');
}

/** If the group needs this member's vote, only an operator can save what is left of it. */
async function isReplaceable(group: NodeGroup, { directory, files }: MemberRepairComponents): Promise<boolean> {
  const identity = directory.identity!;
  const dirs = [directory.logPath('default'), `${directory.systemPath}/raft`];
  const [own, other] = group === 'default' ? dirs : dirs.reverse();
  // Both groups have the same number of voters.
  const members = (await storedConfiguration(own!, files)) ?? (await storedConfiguration(other!, files));
  if (members === undefined) return false;
  const hasQuorum = (voters: readonly MemberId[]): boolean =>
    voters.length === 0 || voters.filter((voter) => nodeOf(voter) !== identity.nodeId).length > voters.length / 2;
  return hasQuorum(members.voters) && hasQuorum(members.outgoing);
}
