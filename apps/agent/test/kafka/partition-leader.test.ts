import { errorCodes } from '@commitlog/kafka';
import { expect, it } from 'vitest';
import { type KnownNodes, partitionOf } from '../../src/kafka/partition-leader.js';

const ids: Record<string, number> = { a: 1, b: 2, down: 3, lost: 4, slow: 5 };
/** Gossip calls `slow` failed, so it is no broker. `plain` has no listener. */
const known: KnownNodes = {
  brokers: new Map(['a', 'b'].map((node) => [node, { nodeId: ids[node]! }])),
  idOf: (node) => ids[node],
  isMissing: (node) => node === 'down' || node === 'lost',
};
const described = (leader: string | undefined, ...nodes: string[]) => partitionOf(0, { leader, nodes }, known);

it('names the known leader', () => {
  expect(described('b', 'a', 'b', 'down')).toEqual({
    ...{ partitionIndex: 0, leaderId: 2 },
    ...{ replicaNodes: [1, 2, 3], isrNodes: [1, 2], offlineReplicas: [3] },
  });
});

it.each([undefined, 'down', 'plain'])('names another replica if the leader is %s', (leader) => {
  expect(described(leader, 'down', 'plain', 'b')).toMatchObject({ leaderId: 2, isrNodes: [2] });
});

it('names no leader if all replicas are missing', () => {
  expect(described('down', 'down', 'lost')).toEqual({
    ...{ partitionIndex: 0, leaderId: -1, errorCode: errorCodes.LEADER_NOT_AVAILABLE },
    ...{ replicaNodes: [3, 4], isrNodes: [], offlineReplicas: [3, 4] },
  });
});

it.each([[['plain']], [['slow']], [['down', 'plain', 'slow']], [[]]])(
  'names any broker for the replicas %j',
  (nodes) => {
    expect(described(nodes[0], ...nodes)).toEqual({ partitionIndex: 0, leaderId: 1, replicaNodes: [1], isrNodes: [1] });
  },
);

it('names any broker if the catalog has not answered', () => {
  expect(partitionOf(1, undefined, known)).toMatchObject({ leaderId: 2 });
});
