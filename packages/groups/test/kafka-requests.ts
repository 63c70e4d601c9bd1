import type { JoinRequest, MemberHeartbeat, Profile } from '../src/state/kafka-protocol.js';

/** The join of a Kafka client that gets the id, or has it already. */
export function joinRequest(id: string, profile: Partial<Profile> = {}, isKnown = false): JoinRequest {
  return {
    ...{ memberId: isKnown ? id : '', newMemberId: id, confirmsId: false },
    profile: {
      ...{ sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 30_000, protocolType: 'consumer' },
      ...{ protocols: [{ name: 'range', metadata: '' }], topics: [], clientId: 'app', host: '127.0.0.1', subject: '' },
      ...profile,
    },
  };
}

/** A heartbeat of the new protocol. By default it is the first one, and subscribes to `orders`. */
export function heartbeatRequest(memberId: string, fields: Partial<MemberHeartbeat> = {}): MemberHeartbeat {
  const sender = { sessionTimeoutMs: 45_000, clientId: 'app', host: '127.0.0.1', subject: '' };
  const first = !fields.epoch && { rebalanceTimeoutMs: 300_000, topics: ['orders'] };
  return { memberId, epoch: 0, sender, ...first, ...fields };
}
