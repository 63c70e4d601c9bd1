import { connect, json } from '@commitlog/client';

// One process of the group `billing`. Start it as often as you like: the processes share the logs.
const [name = 'worker', servers = '127.0.0.1:7654'] = process.argv.slice(2);
await using client = await connect({ servers, insecure: true, codec: json<{ drink: string }>() });
const group = client.consumer({ group: 'billing', logs: 'orders/*' });
// Finishes the running orders, and lets the others continue at once.
process.once('SIGTERM', () => void group.close());

await group.run(({ value }) => {
  console.log(`${name}: one ${value.drink}`);
});
