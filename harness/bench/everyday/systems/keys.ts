/** Values by key: a compacted log, or a hash of Redis. */
import { numberedValue } from '../inputs.js';
import type { Connection } from './commitlog.js';
import type { Redis } from './redis.js';

export interface Keys {
  create(name: string): Promise<unknown>;
  /** Writes the value of each number under its key, in one call. */
  set(name: string, numbers: readonly number[]): Promise<unknown>;
  get(name: string, number: number): Promise<Uint8Array | undefined>;
  /** Loads all keys into this process. @returns their number */
  load(name: string): Promise<number>;
}

const keyOf = (number: number): string => `key-${number}`;

export function commitlogKeys({ client }: Connection): Keys {
  return {
    create: (name) => client.logs.create(name, { compact: true }),
    set: (name, numbers) =>
      client.log(name).appendBatch(numbers.map((number) => ({ key: keyOf(number), value: numberedValue(number) }))),
    get: async (name, number) => (await client.lookup(name, keyOf(number)))?.value,
    async load(name) {
      await using table = await client.table(name);
      return table.size;
    },
  };
}

export function redisKeys(redis: Redis): Keys {
  return {
    create: async () => undefined,
    set: (name, numbers) =>
      redis.hset(name, Object.fromEntries(numbers.map((number) => [keyOf(number), numberedValue(number)]))),
    get: async (name, number) => (await redis.hgetBuffer(name, keyOf(number))) ?? undefined,
    load: async (name) => Object.keys(await redis.hgetallBuffer(name)).length,
  };
}
