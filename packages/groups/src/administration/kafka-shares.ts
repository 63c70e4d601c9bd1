import { type groupsV1, partitionName } from '@commitlog/api';
import type { LogIndex } from '../logs/log-index.js';
import type { KafkaMember, Roster, Share } from '../state/kafka-protocol.js';

/* Kafka's members in the terms of Commitlog, for display. */

export function describedKafkaMembers(roster: Roster): readonly groupsV1.GroupMemberDescription[] {
  return roster.members.map((member) => {
    const { clientId, instanceId, host, subject, topics, pattern } = member.profile;
    return {
      memberId: member.id,
      host: `${instanceId ?? clientId}@${host}`,
      subject,
      logs: pattern === undefined ? [...topics] : [...topics, `/${pattern}/`],
      assigned: partitionsOf(member, roster).reduce((sum, { partitions }) => sum + partitions.length, 0),
    };
  });
}

/** The ids of the members, by the ids of their logs. */
export function kafkaOwnersOf(roster: Roster, index: Pick<LogIndex, 'named'>): ReadonlyMap<string, string> {
  const owners = new Map<string, string>();
  for (const member of roster.members) {
    for (const { topic, partitions } of partitionsOf(member, roster)) {
      const isPartitioned = index.named(topic)[0]?.partitioned === topic;
      for (const partition of partitions) {
        const [log] = index.named(isPartitioned ? partitionName(topic, partition) : topic);
        if (log !== undefined) owners.set(log.id, member.id);
      }
    }
  }
  return owners;
}

/** Other assignments, such as those of Kafka Connect, only happen to look like partitions. */
function partitionsOf({ share, holdings }: KafkaMember, { protocolType }: Roster): Share['partitions'] {
  if (holdings)
    return holdings.map(({ topic, partitions, revoked }) => ({ topic, partitions: [...partitions, ...revoked] }));
  return (protocolType === 'consumer' && share?.partitions) || [];
}
