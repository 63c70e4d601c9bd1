import type { ShownMember } from './member.js';

/** What `standingOf` says if a majority of the new voters is up, and there is no leader. */
const electing = 'a leader is being elected, and appends wait for it';

/**
 * Corrects the summary of a cluster whose voters are changing. An election then needs a majority of
 * the previous voters too (Raft paper, §6). Servers do not report who these are, and list a voter
 * that is leaving as a learner. So every member that is down may prevent the election.
 *
 * @param members the voters and learners
 */
export function duringVoterChange(sentence: string, members: readonly ShownMember[]): string {
  const down = members.filter(({ health }) => health !== 'alive');
  if (down.length === 0) return sentence;
  const lost = down.filter(({ isDataLost }) => isDataLost).map(({ nodeId }) => nodeId);
  const stopped = down.filter(({ isDataLost }) => !isDataLost).map(({ nodeId }) => nodeId);
  const parts = [
    'there is no leader, and appends wait. During a change of voters, an election also needs a majority of the previous voters',
  ];
  if (stopped.length > 0) parts.push(`If no leader is elected, start ${stopped.join(' and ')}`);
  if (lost.length > 0) {
    parts.push(
      `If that majority needs the lost data of ${lost.join(' and ')}, no leader can be elected: create a new cluster with \`commitlog restore\``,
    );
  }
  return sentence.replace(electing, () => parts.join('. '));
}
