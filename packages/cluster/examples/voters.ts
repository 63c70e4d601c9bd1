import { reconcile } from '@commitlog/cluster';
import { type Configuration, memberId, nodeOf } from '@commitlog/raft';

const members = ['a', 'b', 'c', 'd'].map((node) => memberId(node, '0'.repeat(32)));
const view = {
  nowMs: 10_000,
  self: members[0]!,
  targetVoters: 3,
  nodes: new Map(members.map((member) => [nodeOf(member), { member, failedSinceMs: undefined }])),
  caughtUpSinceMs: new Map(members.map((member) => [member, 0])),
  removed: new Set<string>(),
  zones: new Map<string, string>(),
};
let configuration: Configuration = { voters: [view.self], outgoing: [], learners: [] };
for (;;) {
  const change = reconcile({ ...view, configuration }, { stableMs: 1000, graceMs: 60_000 });
  if (change === undefined) break;
  configuration = { ...configuration, ...change.wanted };
  const { voters, learners } = configuration;
  console.log(`voters: ${voters.map(nodeOf).join(' ')}, learners: ${learners.map(nodeOf).join(' ')}`);
}
