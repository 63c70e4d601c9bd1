import { createTestCluster } from '@commitlog/agent';
import { connect, json } from '@commitlog/client';

await using cluster = await createTestCluster({ nodes: 3 });
await using client = await connect({ servers: cluster.addresses, insecure: true, codec: json<{ drink: string }>() });
await client.logs.create('orders', { ifMissing: true });
const orders = client.log('orders');

const { offset } = await orders.append({ drink: 'tea' }, { key: 'table 4' });
console.log('stored at offset', offset);
const last = await orders.append({ drink: 'coffee' }, { key: 'table 7' });

// With `atLeast`, the read includes that acknowledged record, on any node.
for await (const { offset, key, value } of orders.read({ atLeast: last })) {
  console.log(offset, value.drink, `for ${key}`);
}
