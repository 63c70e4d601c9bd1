import { type MemberId, type MemberSync, nodeOf } from '@commitlog/raft';
import { Wakeup } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { encodeClusterState } from '../../src/members/cluster-state.js';
import { Removals, type RemovalsComponents } from '../../src/members/removals.js';

interface Situation {
  readonly learners?: readonly string[];
  readonly removed?: readonly string[];
  /** Nodes that gossip has declared failed. */
  readonly failed?: readonly string[];
  readonly silent?: readonly string[];
  readonly sync?: readonly MemberSync[];
  /** The node to remove instead of n3. */
  readonly node?: string;
  readonly hasReplicas?: boolean;
  readonly onlyCopies?: readonly string[] | 'unknown';
}

/** Removes n3 from the voters n1, n2 and n3. The members change as soon as the state does. */
async function removeNode(situation: Situation) {
  const { learners = [], removed = [], failed = [], silent = [], node = 'n3', hasReplicas = false } = situation;
  const metadata = encodeClusterState({ clusterId: 'c', targetVoters: 3, protocol: 1, removed: new Set(removed) });
  const configuration = { voters: ['n1@a', 'n2@a', 'n3@a'], outgoing: [], learners };
  let isChanged = false;
  const log = {
    metadata,
    member: {
      isLeader: true,

      status: { commitIndex: 1, configuration: { index: 1, configuration } },
    },
    changeMetadata: async (change: (current: string) => string) => {
      isChanged = change(metadata) !== metadata;
      configuration.voters.pop();
    },
  } as unknown as RemovalsComponents['log'];
  const members = [...configuration.voters, ...learners] as MemberId[];
  const known = new Map(
    members.map((member) => [
      nodeOf(member),
      { member, failedSinceMs: failed.includes(nodeOf(member)) ? 0 : undefined },
    ]),
  );
  const removals = new Removals({
    log,
    roster: { known: () => known },
    liveness: { isSilent: (each) => silent.includes(each) },
    sync: () => situation.sync ?? [],
    hasReplicas: async () => hasReplicas,
    wakeup: new Wakeup({ clock: nodeClock }),
  });
  const error = await removals
    .remove(node, new AbortController().signal, situation.onlyCopies)
    .catch((error: unknown) => error);
  return { isChanged, error };
}

it.each<[string, Situation, string]>([
  ['it runs, and has the only copy of a log', { onlyCopies: ['orders'] }, 'cluster drain n3'],
  ['it runs, and the catalog cannot be read', { onlyCopies: 'unknown' }, '--force'],
  ['the state is full', { removed: Array.from({ length: 256 }, (_, at) => `old-${at}`) }, '256'],
  ['another voter has failed', { failed: ['n2'] }, 'start or remove n2 first'],
  ['another voter is silent', { silent: ['n2'] }, 'start or remove n2 first'],
  ['another voter is behind', { sync: [{ member: 'n2@a', isVoter: true, state: 'out-of-sync' }] }, 'n2 first'],
  ['another voter has lost its disk', { learners: ['n2@new'] }, 'n2'],
  ['another voter and the learner are down', { learners: ['n4@a'], failed: ['n2', 'n4'] }, 'n2'],
  ['the other voters are being removed', { removed: ['n1', 'n2'] }, 'last voter'],
])('refuses a removal and changes nothing if %s', async (_, situation, text) => {
  expect(await removeNode(situation)).toMatchObject({
    isChanged: false,
    error: { code: 'FAILED_PRECONDITION', message: expect.stringContaining(text) },
  });
});

it.each<[string, Situation]>([
  ['all nodes are up', {}],
  ['it is down itself', { failed: ['n3'] }],
  ['a learner can replace it', { learners: ['n4@a'], failed: ['n2'] }],
  ['the voter that is down is being removed', { failed: ['n2'], removed: ['n2'] }],
])('removes a voter if %s', async (_, situation) => {
  expect(await removeNode(situation)).toEqual({ isChanged: true, error: undefined });
});

it('removes a node that is no member only if it still has replicas', async () => {
  expect(await removeNode({ node: 'n4', hasReplicas: true })).toEqual({ isChanged: true, error: undefined });
  expect(await removeNode({ node: 'n4' })).toMatchObject({ isChanged: false, error: { code: 'MEMBER_NOT_FOUND' } });
});

it.each(['failed', 'silent', 'removed'])('removes a %s node that has the only copy of a log', async (state) => {
  expect(await removeNode({ [state]: ['n3'], onlyCopies: ['orders'] })).toMatchObject({ error: undefined });
  expect(await removeNode({ [state]: ['n3'], onlyCopies: 'unknown' })).toMatchObject({ error: undefined });
});
