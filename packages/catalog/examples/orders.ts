import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { SystemCatalog } from '@commitlog/catalog';
import { localStore } from '@commitlog/cluster';
import { KvStore } from '@commitlog/kv';
import { MemoryNetwork, memberId, RaftHost } from '@commitlog/raft';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';

const dir = mkdtempSync(`${tmpdir()}/catalog-`);
const host = new RaftHost({}, { clock, transport: new MemoryNetwork({ clock }).transport('a') });
host.start();
const founders = { voters: [memberId('a', '0'.repeat(32))], learners: [] };
const kv = await KvStore.open({ id: 'system', node: 'a', dir, founders }, { host, files, clock, random });
while (!kv.member.isLeader) await setTimeout(20);
const store = localStore(kv);

const nodes = new Map(['a', 'b', 'c', 'd'].map((node) => [node, 'up'] as const));
const catalog = new SystemCatalog({ store, clock, random, nodes: () => nodes });
const { id } = await catalog.create('orders', { replicas: 3 });
const { replicas } = await catalog.activate(id);
console.log(`orders is stored on ${replicas.map(({ node }) => node).join(', ')}`);
await catalog.delete('orders');
await catalog.undelete(id, 'old-orders');
for (const { name, state } of (await catalog.list()).logs) console.log(`${name} is ${state}`);

await kv.close();
rmSync(dir, { recursive: true });
