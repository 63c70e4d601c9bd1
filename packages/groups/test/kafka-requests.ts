import type { JoinRequest, Profile } from '../src/state/kafka-protocol.js';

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
