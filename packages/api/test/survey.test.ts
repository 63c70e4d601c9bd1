import { expect, it } from 'vitest';
import { adminV1, surveyCluster } from '../src/index.js';

const { Role, Health, Member, GetClusterStatusResponse, GetLogsHealthResponse } = adminV1;

const members = ['n1', 'n2', 'n3', 'n4'].map((nodeId) =>
  Member.fromPartial({
    nodeId,
    address: nodeId,
    health: Health.ALIVE,
    role: nodeId === 'n4' ? Role.LEARNER : Role.VOTER,
  }),
);
const cluster = GetClusterStatusResponse.fromPartial({
  ...{ nodeId: 'n1', leaderId: 'n1', targetVoters: 3 },
  store: { leaderId: 'n1', voters: 3, votersUp: 3 },
});
const alarm = { kind: 'test', message: 'Look at it.', isWarning: false };

it.each([
  { isWell: true, says: 'appends go on if one of them fails.', logs: {}, n4: {} },
  { isWell: false, says: '2 of 9 logs have too few replicas.', logs: { logs: 9, underReplicated: 2 }, n4: {} },
  { isWell: false, says: 'The state of the logs is unknown', logs: undefined, n4: {} },
  { isWell: false, says: 'no current copy of the catalog', logs: { isOutdated: true }, n4: {} },
  { isWell: false, says: 'n4 does not answer.', logs: {}, n4: undefined },
  { isWell: false, says: 'n4 must catch up.', logs: {}, n4: { isCatchingUp: true } },
  { isWell: false, says: 'Alarm of n4: Look at it.', logs: {}, n4: { alarms: [alarm] } },
  { isWell: true, says: 'Warning of n4: Look at it.', logs: {}, n4: { alarms: [{ ...alarm, isWarning: true }] } },
])('says "$says"', async ({ isWell, says, logs, n4 }) => {
  const answers = { cluster, members, logs: logs && GetLogsHealthResponse.fromPartial(logs) };
  const { standing } = await surveyCluster(answers, async ({ nodeId }) =>
    nodeId === 'n4' ? n4 && { ...cluster, ...n4 } : cluster,
  );
  expect(standing).toMatchObject({ isWell, sentence: expect.stringContaining(says) });
});

it('says a warning once if several nodes have it', async () => {
  const answers = { cluster, members, logs: GetLogsHealthResponse.fromPartial({}) };
  const { standing } = await surveyCluster(answers, async ({ nodeId }) => ({
    ...cluster,
    alarms: nodeId === 'n1' ? [] : [{ ...alarm, isWarning: nodeId !== 'n3' }],
  }));
  expect(standing.sentence).toMatch(/Warning of n2, n4: Look at it\. Alarm of n3: Look at it\.$/);
});

it('trusts gossip and the asked node if no node answers at its own address', async () => {
  const logs = GetLogsHealthResponse.fromPartial({});
  const isWell = async (isCatchingUp: boolean) =>
    (await surveyCluster({ cluster: { ...cluster, isCatchingUp }, members, logs }, async () => undefined)).standing
      .isWell;
  expect([await isWell(false), await isWell(true)]).toEqual([true, false]);
});

it.each([
  { isWell: false, says: 'Alarm of n4', n4: { nodeId: 'n4', alarms: [alarm] } },
  { isWell: false, says: 'n4 must catch up.', n4: { nodeId: 'n4', isCatchingUp: true } },
  { isWell: false, says: 'n4 does not answer.', n4: undefined },
])('says "$says" if nodes can only be asked through another one', async ({ isWell, says, n4 }) => {
  const logs = GetLogsHealthResponse.fromPartial({});
  const relay = async (nodeId: string) => (nodeId === 'n4' ? n4 && { ...cluster, ...n4 } : { ...cluster, nodeId });
  const outside = members.map((each) => (each.nodeId === 'n4' ? { ...each, address: '' } : each));
  for (const { standing } of [
    await surveyCluster({ cluster, members, logs }, async () => undefined, relay),
    await surveyCluster({ cluster, members: outside, logs }, async () => cluster, relay),
  ]) {
    expect(standing).toMatchObject({ isWell, sentence: expect.stringContaining(says) });
  }
});

it('is not well while the new disk of a learner is not a member yet', async () => {
  const lost = { ...members[3]!, health: Health.FAILED, isDataLost: true };
  const answers = { cluster, members: members.with(3, lost), logs: GetLogsHealthResponse.fromPartial({}) };
  const { standing } = await surveyCluster(answers, async () => cluster);
  expect(standing).toMatchObject({ isWell: false, sentence: expect.stringContaining('n4 must catch up.') });
});

it.each([
  { says: 'Replicas on n3 are not in sync.', logs: { outOfSync: { nodeIds: ['n3'] } }, n3: {} },
  { says: 'No leader has confirmed the replicas of 2 logs.', logs: { unconfirmed: 2 }, n3: {} },
  { says: 'Alarm of n3', logs: {}, n3: { alarms: [{ ...alarm, kind: 'no-link' }] } },
  { says: 'Alarm of n3', logs: {}, n3: { alarms: [{ ...alarm, kind: 'out-of-sync' }] } },
])('lets no node fail, and says "$says"', async ({ says, logs, n3 }) => {
  const answers = { cluster, members, logs: { ...GetLogsHealthResponse.fromPartial({}), ...logs } };
  const { standing } = await surveyCluster(answers, async ({ nodeId }) =>
    nodeId === 'n3' ? { ...cluster, ...n3 } : cluster,
  );
  expect(standing).toMatchObject({ isWell: false, mayBeLost: 0, sentence: expect.stringContaining(says) });
  expect(standing.sentence).not.toContain('appends go on');
});
