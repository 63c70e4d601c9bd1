import { Departure, successorOf } from '@commitlog/cluster';
import { type MemberId, nodeOf, type RaftGroup } from '@commitlog/raft';
import { Wakeup } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTestCluster } from '../../src/index.js';

it('a leaving node leaves also if it becomes the leader meanwhile', async () => {
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const nodes = [...cluster.agents.values()].map(({ node }) => node);
  const first = (await cluster.leader()).node;
  const leaving = nodes.find((node) => node !== first)!;
  // The leader stops at the same time, and chooses the leaving node as its successor.
  const handOver = leaving.logs.handOver.bind(leaving.logs);
  vi.spyOn(leaving.logs, 'handOver').mockImplementationOnce(async (signal) => {
    await handOver(signal);
    const { member } = leaving.log;
    while (!member.isLeader) await (await cluster.leader()).node.log.member.transfer(member.self);
  });

  await leaving.leave();

  const members = () => first.log.member.status.configuration.configuration.voters.map(nodeOf);
  await expect.poll(members).not.toContain(leaving.identity.nodeId);
});

it('a leader with leave-on-stop stops, but stays a member, if only it knows that a follower is behind', async () => {
  await using cluster = await createTestCluster({ nodes: 3, settings: { 'leave-on-stop': true } });
  const { log, identity } = (await cluster.leader()).node;
  const leader = log.member as RaftGroup;
  await vi.waitUntil(() => leader.sync.every(({ isVoter, state }) => isVoter && state === 'in-sync'), 60_000);
  const behind = leader.sync.findIndex(({ member }) => member !== leader.self);
  const sync = leader.sync.with(behind, { ...leader.sync[behind]!, state: 'out-of-sync' });
  vi.spyOn(leader, 'sync', 'get').mockReturnValue(sync);

  await cluster.stopNode(identity.nodeId);

  const { node: successor } = await cluster.leader();
  expect(successor.removed).toEqual(new Set());
});

/** A node that leads the store and the log `default`. Of the log, n3 has the most entries. */
function departing(storeTransferEnds: Promise<void>) {
  const transfers: string[] = [];
  const led = (id: string, voters: string[], transferEnds?: Promise<void>) => {
    const members = voters.map((member, match) => ({ member, match, isCaughtUp: true, steadyMs: 60_000 }));
    const member = {
      ...{ id, isLeader: true, leader: 'n1@d' },
      status: { self: 'n1@d', members, configuration: { configuration: { voters } } },
      transfer: async (to: MemberId) => {
        transfers.push(`${id} to ${nodeOf(to)}`);
        await transferEnds;
        Object.assign(member, { isLeader: false, leader: to });
        return true;
      },
    };
    return { member };
  };
  const components = {
    log: led('default', ['n1@d', 'n2@d', 'n3@d']),
    system: { opened: led('system', ['n1@d', 'n3@d', 'n2@d'], storeTransferEnds), stop() {} },
    logs: { replicas: { leadsOthers: false }, handOver: async () => {} },
    reconciler: { stop() {} },
    wakeup: new Wakeup({ clock: nodeClock }),
    clock: nodeClock,
    logger: { info() {} },
  };
  return { departure: new Departure(components as never), transfers, components };
}

it('transfers the store first, and then the log to the same node', async () => {
  const { departure, transfers } = departing(Promise.resolve());
  await departure.handOver();
  expect(transfers).toEqual(['system to n2', 'default to n2']);
});

it('transfers the log also while the transfer of the store hangs', async () => {
  let end = (): void => {};
  const { departure, transfers } = departing(
    new Promise((resolve) => {
      end = resolve;
    }),
  );
  const ended = departure.handOver();
  await expect.poll(() => transfers).toEqual(['system to n2', 'default to n3']);
  end();
  await ended;
});

it('transfers a leadership that has arrived during the departure, once', async () => {
  const { departure, transfers, components } = departing(Promise.resolve());
  vi.spyOn(components.logs, 'handOver').mockImplementation(async () => {
    components.system.opened.member.isLeader = true;
  });
  await departure.handOver();
  expect(transfers).toEqual(['system to n2', 'default to n2', 'system to n2']);
});

it('does not choose a successor that has just stopped', async () => {
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const { log } = (await cluster.leader()).node;
  const stopped = successorOf(log, '');
  const isLost = () => log.member.status.members.find(({ member }) => member === stopped)?.isLost;

  await cluster.stopNode(nodeOf(stopped));

  await expect.poll(isLost).toBe(true);
  expect(successorOf(log, '')).not.toBe(stopped);
  await cluster.startNode(nodeOf(stopped));
  await expect.poll(isLost).toBeUndefined();
});

it('a new leader knows which member has transferred the leadership to it', async () => {
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const before = (await cluster.leader()).node;

  await before.handOver();

  const { members } = (await cluster.leader()).node.log.member.status;
  expect(members.filter(({ isPredecessor }) => isPredecessor)).toMatchObject([{ member: before.log.member.self }]);
});
