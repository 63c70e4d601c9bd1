import { nodeOf, type RaftGroup } from '@commitlog/raft';

/** The free disk space of another node in bytes; `undefined` if it is unknown. Must not throw. */
export type FreeBytesOn = (node: string) => Promise<number | undefined>;

/**
 * The disk space that enough other voters have to form a quorum with the leader. A copy that fills
 * their disks would stop the log, because only its own switch frees that space.
 */
export async function freeBytesOfQuorum(group: Pick<RaftGroup, 'status'>, freeBytesOn?: FreeBytesOn): Promise<number> {
  const { self, configuration } = group.status;
  const { voters } = configuration.configuration;
  const answers = await Promise.all(
    voters.filter((voter) => voter !== self).map(async (voter) => await freeBytesOn?.(nodeOf(voter))),
  );
  const ascending = Float64Array.from(answers, (bytes) => bytes ?? Number.POSITIVE_INFINITY).sort();
  return ascending[ascending.length - Math.floor(voters.length / 2)] ?? Number.POSITIVE_INFINITY;
}
