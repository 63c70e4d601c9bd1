import type { MemberId, Role, Term } from '@commitlog/raft';
import type { Logger } from '@commitlog/runtime';
import type { CatalogLog } from '../records/catalog-types.js';

/**
 * Returns a listener for the roles of a replica, which logs when it campaigns to replace a lost
 * leader. First elections and transfers are left out, because a node may have thousands at a time.
 */
export function electionReporter(
  logOf: () => Pick<CatalogLog, 'name' | 'group'>,
  logger: Pick<Logger, 'info'>,
): (role: Role, term: Term, leader: MemberId | null, cause: string) => void {
  let hasKnownLeader = false;
  let previous: Role | undefined;
  return (role, term, leader, cause) => {
    hasKnownLeader ||= leader !== null;
    // The target of a transfer skips the pre-vote.
    if (hasKnownLeader && role === 'candidate' && previous === 'pre-candidate') {
      const { name, group } = logOf();
      logger.info({ log: name, group, role, term }, `raft: ${role} in term ${term} (${cause})`);
    }
    previous = role;
  };
}
