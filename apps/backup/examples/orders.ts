import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { createTestCluster } from '@commitlog/agent';
import { backUp, DirectoryPlace, listPoints, restoreCluster } from '@commitlog/backup';
import { connect } from '@commitlog/client';
import { nodeClock as clock, nodeFiles as files, nodeRandom as random } from '@commitlog/runtime/node';

const dir = await mkdtemp(`${tmpdir()}/backup-example-`);
const cluster = await createTestCluster({ nodes: 1 });
const client = await connect({ servers: cluster.addresses, insecure: true });
const backup = new DirectoryPlace(`${dir}/backup`, { files, clock });

await client.logs.create('orders');
await client.log('orders').append(Buffer.from('tea'));
await backUp(backup, client);
await client.logs.delete('orders');
await backUp(backup, client, { keepWithinMs: 30 * 86_400_000 });
console.log((await listPoints(backup)).length, 'restore points');

const settings = { sources: [backup], dir: `${dir}/n1`, nodeId: 'n1', logs: ['orders'] };
const { logs } = await restoreCluster(settings, { files, clock, random });
for (const { log, records } of logs) console.log(log, 'has', records);

await client.close().then(() => cluster.stop());
await rm(dir, { recursive: true });
