import { createTestCluster } from '@commitlog/agent';
import { connect, json } from '@commitlog/client';

// Three servers in this process, only for this example. For other clusters, replace `insecure` with
// `tls: { ca, cert, key }`.
const cluster = await createTestCluster({ nodes: 3 });
const log = await connect({ servers: cluster.addresses, insecure: true, codec: json<{ drink: string }>() });

const { offset } = await log.append({ drink: 'tea' }, { key: 'table 4' });
console.log('on disk on a quorum, at offset', offset);

const drinks = ['coffee', 'water', 'milk'];
const others = await Promise.all(drinks.map((drink) => log.append({ drink })));
console.log('and together', others.map((other) => other.offset).join(', '));

await log.append({ drink: 'wine' }, { expectedOffset: 2 }).catch(({ code, outcome, actual }) => {
  console.log(code, outcome, 'the log continues at', actual);
});

// With `atLeast`, the read includes that acknowledged record, on any server.
for await (const { offset, key, value } of log.read({ from: 'start', atLeast: others[2]! })) {
  console.log(offset, value.drink, `${key ?? 'no key'}`);
}
await log.close();
await cluster.stop();
