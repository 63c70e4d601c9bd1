import { adminV1 } from '@commitlog/api';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Admin } from '../../src/cluster/admin.js';
import { typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const { environment } = oneNode();
const { Role, Health } = adminV1;

/** The first line of the status of a cluster without a leader, in which n2 has the given state. */
async function sentenceWith(n2: Partial<adminV1.Member>, isChanging: boolean): Promise<string> {
  const members = [{ nodeId: 'n1' }, { nodeId: 'n2', ...n2 }, { nodeId: 'n3' }].map((member) =>
    adminV1.Member.fromPartial({ role: Role.VOTER, health: Health.ALIVE, ...member }),
  );
  const cluster = adminV1.GetClusterStatusResponse.fromPartial({ targetVoters: 3, isChanging });
  const client = { getClusterStatus: async ({ nodeId }: adminV1.GetClusterStatusRequest) => ({ ...cluster, nodeId }) };
  const spies = [
    vi.spyOn(Admin.prototype, 'informed').mockResolvedValue([cluster, { members }, undefined, client]),
    vi.spyOn(Admin.prototype, 'one').mockResolvedValue(undefined),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
  const { status, out } = await typed(['cluster', 'status'], { environment });
  expect(status).toBe(1);
  return out.split('\n')[0]!;
}

const lost = { health: Health.FAILED, isDataLost: true };

// Servers list a voter that is only in the previous configuration as a learner.
it.each([Role.VOTER, Role.LEARNER])('mentions a restore if a disk is lost during a change (role %i)', async (role) => {
  const sentence = await sentenceWith({ ...lost, role }, true);
  expect(sentence).not.toContain('is being elected');
  expect(sentence).toMatch(/majority of the previous voters.* n2.*`commitlog restore SOURCE DIR --node-id ID`/);
});

it('says to start a node that is down during a change', async () => {
  const sentence = await sentenceWith({ health: Health.FAILED }, true);
  expect(sentence).toMatch(/majority of the previous voters.* start n2\./);
  expect(sentence).not.toContain('restore');
});

it('announces an election if no change is in progress, or all nodes are up', async () => {
  expect(await sentenceWith(lost, false)).toContain('a leader is being elected');
  expect(await sentenceWith({}, true)).toContain('a leader is being elected');
});
