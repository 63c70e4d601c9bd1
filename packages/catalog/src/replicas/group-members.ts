import { type Configuration, isJoint, type MemberId, type MemberSet, nodeOf } from '@commitlog/raft';
import { isInService, type Nodes } from '../placement/placement.js';
import { memberOf } from '../records/catalog-records.js';
import type { CatalogEntry, CatalogReplica } from '../records/catalog-types.js';

/** What the leader of a log's group knows. */
export interface GroupView {
  readonly configuration: Configuration;
  readonly replicas: readonly CatalogReplica[];
  /** Members that have the whole log and answer, the leader included. */
  readonly caughtUp: ReadonlySet<MemberId>;
}

/**
 * Returns the members that the group should have next, if they differ from the present ones. The
 * catalog says which replicas are wanted. They first learn the log. Then they vote in place of
 * those that leave, or all together if the group grows. So a replica votes only once it has the
 * log, the number of voters stays odd, and a replica that leaves votes until there is another one.
 */
export function nextMembers({ configuration, replicas, caughtUp }: GroupView): MemberSet | undefined {
  const wanted = replicas.filter(({ state }) => state === 'wanted').map(memberOf);
  if (isJoint(configuration) || wanted.length === 0) return undefined;
  const { voters, learners } = configuration;
  const staying = voters.filter((voter) => wanted.includes(voter));
  const joining = wanted.filter((member) => !voters.includes(member));
  const ready = joining.filter((member) => learners.includes(member) && caughtUp.has(member));
  // Raft refuses two voters on one node, so a replica first replaces the former one of its node.
  const isSucceeded = (voter: MemberId): boolean => ready.some((member) => nodeOf(member) === nodeOf(voter));
  const leaving = voters
    .filter((voter) => !wanted.includes(voter))
    .sort((one, other) => Number(isSucceeded(other)) - Number(isSucceeded(one)));
  const replaced = Math.min(ready.length, leaving.length);
  const voting =
    ready.length === joining.length
      ? [...staying, ...ready]
      : [...staying, ...ready.slice(0, replaced), ...leaving.slice(replaced)];
  // Without a majority that answers, the new configuration could not commit anything.
  const next = voting.filter((member) => caughtUp.has(member)).length * 2 > voting.length ? voting : voters;
  const learning = joining.filter((member) => !next.includes(member));
  const isSame = hasSameMembers(next, voters) && hasSameMembers(learning, learners);
  return isSame ? undefined : { voters: next, learners: learning };
}

/**
 * Returns a leaving voter that must stay, because too few replicas are wanted to replace the
 * voters: a successor was lost or given up. Otherwise a log with three intact copies could end with
 * one. Voters on nodes that are gone or removed leave anyway.
 */
export function keptVoter(
  { log, replicas }: CatalogEntry,
  voters: readonly MemberId[],
  nodes: () => Nodes,
): CatalogReplica | undefined {
  const wanted = replicas.filter(({ state }) => state === 'wanted');
  if (wanted.length >= Math.min(log.settings.replicas, voters.length)) return undefined;
  const hasData = ({ node, disk }: CatalogReplica): boolean => {
    const state = nodes().get(node);
    return disk !== undefined && (isInService(state) || state === 'draining' || state === 'down');
  };
  const leaving = replicas.filter((replica) => replica.state === 'leaving' && voters.includes(memberOf(replica)));
  return leaving.find(hasData);
}

function hasSameMembers(one: readonly MemberId[], other: readonly MemberId[]): boolean {
  return one.length === other.length && one.every((member) => other.includes(member));
}
