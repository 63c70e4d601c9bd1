import { checkEqual, checkValue, inBulks, randomBelow } from '../inputs.js';
import { latency, rate } from '../measures.js';
import { type Context, onBoth, type Row } from '../row.js';
import { bySdk } from '../systems/commitlog.js';
import { commitlogKeys, type Keys, redisKeys } from '../systems/keys.js';
import { byRedis } from '../systems/redis.js';

const both = onBoth(bySdk(commitlogKeys), byRedis('Redis', redisKeys));

export const lookupRows: readonly Row[] = [
  {
    name: 'lookups/hundred',
    title: 'a random key of 100',
    ...both(async (keys, context) => latency(await lookupAmong(100, keys, context))),
  },
  {
    name: 'lookups/set-singly',
    title: 'a random key of 5,000 that were set one at a time',
    ...both(async (keys, { scaled }) => {
      const count = scaled(5000);
      await keys.create('singly');
      for (let number = 0; number < count; number += 1) await keys.set('singly', [number]);
      return latency(() => lookUp(keys, 'singly', randomBelow(count)));
    }),
  },
  {
    name: 'lookups/million',
    title: 'a random key of 1,000,000',
    target: { figure: 0.5 },
    ...both(async (keys, context) => latency(await lookupAmong(context.scaled(1_000_000), keys, context))),
  },
  {
    name: 'lookups/million-16',
    title: 'a random key of 1,000,000, 16 at a time',
    target: { figure: 10_000 },
    ...both(async (keys, context) => rate(16, await lookupAmong(context.scaled(1_000_000), keys, context))),
  },
  {
    name: 'lookups/table',
    title: 'opening and closing a table of 100 keys',
    ...both(async (keys, context) => {
      const name = await fill(100, keys, context);
      return latency(async () => checkEqual('keys', 100, await keys.load(name)));
    }),
  },
];

async function lookupAmong(count: number, keys: Keys, context: Context): Promise<() => Promise<void>> {
  const name = await fill(count, keys, context);
  return () => lookUp(keys, name, randomBelow(count));
}

async function lookUp(keys: Keys, name: string, number: number): Promise<void> {
  checkValue(await keys.get(name, number), number);
}

async function fill(count: number, keys: Keys, { once }: Context): Promise<string> {
  const name = `keys-${count}`;
  await once(name, async () => {
    await keys.create(name);
    await inBulks(0, count, (numbers) => keys.set(name, numbers));
  });
  return name;
}
