import { ApiError, type replicasV1 } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';
import { memberOf } from '../records/catalog-records.js';
import type { CatalogReplica } from '../records/catalog-types.js';

/** A replica that runs. */
export interface Candidate {
  readonly replica: CatalogReplica;
  readonly member: inspectionV1.GetMemberResponse;
}

/** A replica that does not run, as far as this node can tell. */
interface Absentee extends Pick<replicasV1.FencedReplica, 'reason' | 'isUnreachable'> {
  readonly replica: CatalogReplica;
  readonly member?: undefined;
}

/** What a node has answered about its replica. */
export type Finding = Candidate | Absentee;

/**
 * Chooses the replica that a stopped log continues from. As in an election, that is the one with
 * the highest last term, then index: it has every committed entry that one of the others has.
 *
 * @throws ApiError `FAILED_PRECONDITION` if the log has a quorum, or no usable replica
 */
export function chooseSurvivor(name: string, findings: readonly Finding[]): Candidate {
  const running = findings
    .filter((finding): finding is Candidate => finding.member !== undefined)
    .sort(({ member: one }, { member: other }) => other.lastTerm - one.lastTerm || other.lastIndex - one.lastIndex);
  if (hasQuorum(running)) {
    const nodes = running.map(({ replica }) => replica.node).sort();
    const message = `the log "${name}" has a quorum, so it needs no recovery: replicas run on ${nodes.join(', ')}. If it accepts no appends, see \`commitlog cluster status\``;
    throw new ApiError('FAILED_PRECONDITION', message);
  }
  const survivor = running.find(({ member }) => member.lastIndex > 0 && member.obstacle === '');
  if (survivor !== undefined) return survivor;
  const reasons = fencedAmong(findings).map(({ node, reason }) => ` On ${node}, ${reason}.`);
  const message = `the log "${name}" has no replica to continue from.${reasons.join('')} Start a node that has one, or use \`commitlog restore SOURCE DIR --node-id ID\``;
  throw new ApiError('FAILED_PRECONDITION', message);
}

/** Describes the replicas that are given up, except those that never had an entry. */
export function fencedAmong(findings: readonly Finding[]): replicasV1.FencedReplica[] {
  const fenced = findings.flatMap((finding) => {
    const place = { node: finding.replica.node, replicaId: finding.replica.id };
    if (finding.member === undefined) return { ...place, reason: finding.reason, isUnreachable: finding.isUnreachable };
    const { lastIndex, obstacle } = finding.member;
    const reason =
      obstacle === '' ? 'the replica is not newer than the survivor' : `the replica is unusable: ${obstacle}`;
    return lastIndex === 0 ? [] : { ...place, reason, isUnreachable: false };
  });
  return fenced.sort((one, other) => (one.node < other.node ? -1 : 1));
}

/**
 * Whether the group has a leader, or can elect one.
 *
 * @param running the newest first
 */
function hasQuorum(running: readonly Candidate[]): boolean {
  if (running.some(({ member }) => member.hasLeader)) return true;
  const present = new Set<string>(running.map(({ replica }) => memberOf(replica)));
  const isMajority = (members: readonly string[]): boolean =>
    members.filter((member) => present.has(member)).length * 2 > members.length;
  const { voters = [], outgoing = [] } = running[0]?.member ?? {};
  return isMajority(voters) && (outgoing.length === 0 || isMajority(outgoing));
}
