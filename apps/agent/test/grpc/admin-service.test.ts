import { adminV1, type CallContext } from '@commitlog/api';
import { tagNames } from '@commitlog/cluster';
import { encodeClusterState } from '@commitlog/cluster/test/internals.js';
import { expect, it, vi } from 'vitest';
import { AdminService, type AdminServiceComponents } from '../../src/grpc/admin-service.js';

const { Health, Role } = adminV1;

function membersSeen(configuration: { voters: string[]; learners: string[] }, disks: Record<string, string>) {
  const gossip = Object.entries(disks).map(([name, disk]) => ({
    name,
    status: 'alive',
    tags: { [tagNames.storage]: disk },
  }));
  const members = new Set([...configuration.voters, ...configuration.learners]);
  const status = { configuration: { configuration }, members: [], leader: 'n1@a' };
  const service = new AdminService({
    log: { member: { status } },
    view: { members, gossip: () => gossip, addressOf: () => '10.0.0.1:7654' },
    removals: { removed: new Set() },
    logs: { nodeRecords: { zones: new Map() } },
  } as unknown as AdminServiceComponents);
  const { members: listed } = service.listMembers();
  return listed.map(({ nodeId, storageId, role, health, isDataLost }) => [nodeId, storageId, role, health, isDataLost]);
}

it('shows a voter with a new disk as down, and its new disk as alive', () => {
  const seen = membersSeen({ voters: ['n1@a', 'n2@b', 'n3@c'], learners: ['n3@d'] }, { n1: 'a', n2: 'b', n3: 'd' });
  expect(seen).toEqual([
    ['n1', 'a', Role.VOTER, Health.ALIVE, false],
    ['n2', 'b', Role.VOTER, Health.ALIVE, false],
    ['n3', 'c', Role.VOTER, Health.FAILED, true],
    ['n3', 'd', Role.LEARNER, Health.ALIVE, false],
  ]);
});

it.each([
  { system: { founders: [] }, force: false, onlyCopies: 'unknown' },
  { system: { founders: [] }, force: true, onlyCopies: [] },
  { system: undefined, force: false, onlyCopies: [] },
])('a removal that cannot read the catalog assumes %j', async ({ system, force, onlyCopies }) => {
  const metadata = encodeClusterState({ clusterId: 'c', targetVoters: 3, removed: new Set(), protocol: 3, system });
  const remove = vi.fn<(...args: unknown[]) => void>();
  const fail = () => Promise.reject(new Error('not open'));
  const service = new AdminService({
    log: { member: { isLeader: true }, metadata },
    removals: { remove, removed: new Set() },
    inSync: { requireDispensable() {} },
    logs: { onlyCopiesOn: fail, drainProgress: fail },
    system: () => undefined,
  } as unknown as AdminServiceComponents);
  await service.removeMember({ nodeId: 'n3', force }, {} as CallContext);
  expect(remove).toHaveBeenCalledWith('n3', undefined, onlyCopies);
});
