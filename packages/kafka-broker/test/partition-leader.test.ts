import { errorCodes } from '@commitlog/kafka';
import { expect, it } from 'vitest';
import { type KnownNodes, partitionOf } from '../src/partition-leader.js';

const ids: Record<string, number> = { a: 1, b: 2, down: 3, lost: 4, slow: 5, plain: 6 };
/** Gossip calls `slow` failed, so it is no broker. `plain` has no listener. */
const known: KnownNodes = {
  brokers: new Map(['a', 'b'].map((node) => [node, { nodeId: ids[node]! }])),
  members: ['a', 'down', 'b', 'plain'],
  unreachable: [],
  inSyncOf: (group) => (group === 'reported' ? ['a', 'plain', 'down'] : undefined),
  idOf: (node) => ids[node],
  liveness: { isMissing: (node) => node === 'down' || node === 'lost' },
};
const described = (leader: string | undefined, ...nodes: string[]) =>
  partitionOf(0, { leader, nodes, factor: 3 }, known);

it('names the known leader', () => {
  expect(described('b', 'a', 'b', 'down')).toEqual({
    ...{ partitionIndex: 0, leaderId: 2 },
    ...{ replicaNodes: [1, 2, 3], isrNodes: [1, 2], offlineReplicas: [3] },
  });
});

it.each([undefined, 'down', 'plain'])('names another replica if the leader is %s', (leader) => {
  expect(described(leader, 'down', 'plain', 'b')).toMatchObject({ leaderId: 2, isrNodes: [6, 2] });
});

it('names no leader if all replicas are missing', () => {
  expect(described('down', 'down', 'lost')).toEqual({
    ...{ partitionIndex: 0, leaderId: -1, errorCode: errorCodes.LEADER_NOT_AVAILABLE },
    ...{ replicaNodes: [3, 4], isrNodes: [], offlineReplicas: [3, 4] },
  });
});

it.each([[['plain']], [['slow']], [['down', 'plain', 'slow']]])('names any broker for the replicas %j', (nodes) => {
  expect(described(nodes[0], ...nodes)).toMatchObject({ leaderId: 1, replicaNodes: nodes.map((node) => ids[node]) });
});

it('takes the in-sync replicas from the leader, with or without a listener', () => {
  const partition = { leader: 'a', nodes: ['a', 'b', 'plain', 'down'], group: 'reported', factor: 3 };
  expect(partitionOf(0, partition, known)).toMatchObject({ replicaNodes: [1, 2, 6, 3], isrNodes: [1, 6] });
});

it.each([
  ['b', 0, 1],
  ['plain', 7, 1],
  ['b', 7, 2],
])('guesses no leader that is not in sync: for %s in term %i, it names broker %i', (leader, term, leaderId) => {
  const partition = { leader, term, nodes: ['b', 'a', 'plain'], group: 'reported', factor: 3 };
  expect(partitionOf(0, partition, known)).toMatchObject({ leaderId });
});

it('counts the reachable replicas as in sync until a leader reports', () => {
  const partition = { nodes: ['a', 'b', 'plain'], group: 'new', factor: 3 };
  expect(partitionOf(0, partition, { ...known, unreachable: ['b'] })).toMatchObject({ isrNodes: [1, 6] });
});

it.each([
  [1, [2]],
  [3, [2, 1, 6]],
  [5, [2, 1, 6]],
])('shows the replicas that a new partition with the factor %i gets on four nodes', (factor, replicaNodes) => {
  expect(partitionOf(1, { factor }, known)).toMatchObject({ leaderId: 2, replicaNodes, isrNodes: replicaNodes });
});
