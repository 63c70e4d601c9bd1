import { randomBytes } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { expect } from 'vitest';
import { lastLine, scratch, type TypedOptions, typed } from './command-line.js';
import type { ConnectedNode } from './one-node.js';
import { startedAt } from './restored-node.js';

export const url = 's3://acme/cluster';

/** Random padding keeps a word readable in the stored bytes. */
const padded = (word: string): string => `${word} ${randomBytes(2000).toString('hex')}`;

/** In command lines, `PLACE` stands for the backup. */
export async function newPlace(kind: string, { client, environment }: ConnectedNode) {
  const { dir } = await scratch();
  const bucket = new SimulatedBucket({ url, pageSize: 3 }, { clock: nodeClock, random: nodeRandom });
  const place = kind === 'bucket' ? url : join(dir, 'backup');
  const run = (line: string, options: TypedOptions = {}) =>
    typed(
      line
        .trim()
        .split(/ +/)
        .map((word) => word.replace('PLACE', place)),
      { cwd: dir, environment, openBucket: async () => bucket, ...options },
    );
  const json = async (line: string, options?: TypedOptions): Promise<Record<string, unknown>> => {
    const result = await run(`${line} --json`, options);
    expect(result.status, `${result.err}${result.out}`).toBe(0);
    return lastLine(result.out);
  };
  const stored = async (): Promise<Map<string, Buffer>> => {
    if (kind === 'bucket') return bucket.objects;
    const names = (await readdir(place, { recursive: true })).filter((name) => /\.(log|json)$/.test(name));
    return new Map(await Promise.all(names.map(async (name) => [name, await readFile(join(place, name))] as const)));
  };
  return {
    dir,
    client,
    bucket,
    place,
    run,
    json,
    append: async (log: string, words: string, key?: string): Promise<void> => {
      for (const word of words.split(' ')) await client.log(log).append(padded(word), { key });
    },
    has: async (word: string): Promise<boolean> => [...(await stored()).values()].some((bytes) => bytes.includes(word)),
    damage: async (word: string): Promise<void> => {
      const [name, bytes] = [...(await stored())].find(([, each]) => each.includes(word))!;
      bytes[bytes.indexOf(word)]! ^= 1;
      if (kind !== 'bucket') await writeFile(join(place, name), bytes);
    },
    restored: async (name = 'new') => {
      await json(`restore PLACE ${name} --node-id n1`);
      return await startedAt(join(dir, name));
    },
  };
}
