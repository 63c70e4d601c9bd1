import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { groupsV1 } from '@commitlog/api';
import { SystemCatalog } from '@commitlog/catalog';
import { localStore } from '@commitlog/cluster';
import { GroupCoordinator } from '@commitlog/groups';
import { KvStore } from '@commitlog/kv';
import { MemoryNetwork, memberId, RaftHost } from '@commitlog/raft';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';

// The timers of `clock` do not keep a process running.
const running = setInterval(() => {}, 1000);
const dir = mkdtempSync(`${tmpdir()}/groups-`);
const host = new RaftHost({}, { clock, transport: new MemoryNetwork({ clock }).transport('a') });
host.start();
const founders = { voters: [memberId('a', '0'.repeat(32))], learners: [] };
const kv = await KvStore.open({ id: 'system', node: 'a', dir, founders }, { host, files, clock, random });
while (!kv.member.isLeader) await setTimeout(20);
const store = localStore(kv);
const catalog = new SystemCatalog({ store, clock, random, nodes: () => new Map() });
await catalog.create('orders', {});

// Tells the coordinator where logs begin and end.
const positions = { find: async () => ({ offset: 0, endOffset: 9 }), appendTimeAt: async () => 0 };
const logger = { ...console, debug() {}, info() {} };
const coordinator = new GroupCoordinator('a', { store, positions, security: 'insecure', clock, logger });
const caller = { kind: 'client', subject: 'worker' } as const;

for (const worker of ['the-first-worker', 'the-second-worker']) {
  const member = groupsV1.GroupMember.fromPartial({ group: 'billing', memberId: worker, logs: ['orders'] });
  const sync = async (report = {}) =>
    (await coordinator.sync({ members: [{ ...member, ...report }] }, caller)).members[0]!;
  let state = await sync();
  while (state.logs.length === 0) state = await setTimeout(state.syncEveryMs).then(() => sync());
  const { log, logId, epoch, cursor } = state.logs[0]!;
  console.log(`${worker} reads ${log} from offset ${cursor}`);
  await sync({ held: [{ logId, epoch, cursor: cursor + 4n, skipped: 0n, isReleased: true }], isLeaving: true });
}

coordinator.close();
await kv.close();
clearInterval(running);
rmSync(dir, { recursive: true });
