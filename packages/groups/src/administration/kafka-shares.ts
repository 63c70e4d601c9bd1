import { type groupsV1, partitionName } from '@commitlog/api';
import type { LogIndex } from '../logs/log-index.js';
import type { Roster, Share } from '../state/kafka-protocol.js';

/* Kafka's members in the terms of Commitlog, for display. */

export function describedKafkaMembers(roster: Roster): readonly groupsV1.GroupMemberDescription[] {
  return roster.members.map(({ id, profile: { clientId, instanceId, host, subject, topics }, share }) => ({
    memberId: id,
    host: `${instanceId ?? clientId}@${host}`,
    subject,
    logs: [...topics],
    assigned: partitionsOf(share, roster).reduce((sum, { partitions }) => sum + partitions.length, 0),
  }));
}

/** The ids of the members, by the ids of their logs. */
export function kafkaOwnersOf(roster: Roster, index: Pick<LogIndex, 'named'>): ReadonlyMap<string, string> {
  const owners = new Map<string, string>();
  for (const { id, share } of roster.members) {
    for (const { topic, partitions } of partitionsOf(share, roster)) {
      const isPartitioned = index.named(topic)[0]?.partitioned === topic;
      for (const partition of partitions) {
        const [log] = index.named(isPartitioned ? partitionName(topic, partition) : topic);
        if (log !== undefined) owners.set(log.id, id);
      }
    }
  }
  return owners;
}

/** Other assignments, such as those of Kafka Connect, only happen to look like partitions. */
function partitionsOf(share: Share | undefined, { protocolType }: Roster): Share['partitions'] {
  return (protocolType === 'consumer' && share?.partitions) || [];
}
