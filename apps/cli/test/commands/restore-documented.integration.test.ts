import { readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { startedAt, valuesOf } from '../restored-node.js';

const page = (name: string) => readFile(new URL(`../../../../docs/${name}`, import.meta.url), 'utf8');
const blocksOf = async (name: string) =>
  [...(await page(name)).matchAll(/```sh\n([^`]*)\n```/g)].map(([, block]) => block!);
const patiently = { timeout: 60_000 };

it('the commands of docs/backup.md bring all logs back into the configured data-dir', async () => {
  const { dir: root } = await scratch();
  const dataDir = join(root, /^data-dir: (\S+)/m.exec(await page('deploy.md'))![1]!);
  const rarer = (await blocksOf('reference/backup.md')).filter((block) => block.startsWith('commitlog restore'));
  const documented = [...(await blocksOf('backup.md')), ...rarer];
  const examples = (await typed(['restore', '--help'])).out.match(/(?<=^ {2})commitlog restore .*/gm)!;
  expect(documented.join('\n').split('\n')).toEqual(expect.arrayContaining(examples));
  // As printed, the commands for a bucket would contact AWS.
  const blocks = documented.filter((block) => !block.includes('s3://'));

  const n1 = await startedAt(dataDir, { bootstrap: true });
  const joined = (id: string) => startedAt(join(root, `mnt/${id}/data`), { 'node-id': id, join: n1.agent.address });
  const nodes = [n1, ...(await Promise.all(['n2', 'n3'].map(joined)))];
  const names: string[] = [];
  const add = async (name: string, replicas: 1 | 3): Promise<string | undefined> => {
    await n1.client.logs.create(name, { replicas });
    await n1.client.log(name).append(name);
    names.push(name);
    return (await n1.client.logs.describe(name)).servers[0];
  };
  // Until n1 alone lacks a log.
  await expect.poll(() => add(`single-${names.length}`, 1), patiently).toMatch(/n[23]/);
  await add('orders', 3);
  await n1.client.logs.create('users/ada/chat');
  await n1.client.logs.create('customers', { compact: true });
  const run = async (block: string): Promise<void> => {
    for (const line of block.replace(/(?<=--at )\S+/, new Date().toISOString()).split(/(?: &&)?\n/)) {
      const [program, ...args] = line.split(' ').map((word) => (word.startsWith('/') ? join(root, word) : word));
      if (program === 'mv') {
        await rename(args[0]!, args[1]!);
        continue;
      }
      const asks = args.includes('--prefix');
      const answer = asks ? { isTerminal: true, input: [Buffer.from('users/ada/\n')] } : {};
      const result = await typed(args, { environment: n1.environment, ...answer });
      expect(result).toMatchObject({ status: 0, ...(!asks && { err: '' }) });
    }
  };
  for (const block of blocks.filter((each) => !each.includes('restore'))) await run(block);
  await Promise.all(nodes.map((node) => node.stop()));

  const missingWith = async (...sources: string[]) => {
    const args = ['restore', ...sources, `trial-${sources.length}`, '--node-id', 'n1', '--json'];
    return lastLine((await typed(args, { cwd: root })).out).missing;
  };
  expect(await missingWith(dataDir)).toContain(names.at(-2));
  expect(await missingWith(dataDir, 'backup/cluster')).toEqual([]);
  const mixed = await typed(['restore', dataDir, 'trial-1', 'mixed', '--node-id', 'n1'], { cwd: root });
  expect(mixed).toMatchObject({ status: 2, err: expect.stringContaining('name directories of one cluster') });

  // The block with `mv` needs the old directory, so it is first.
  const restores = ['mv', 'commitlog restore'].flatMap((start) => blocks.filter((each) => each.startsWith(start)));
  expect(restores).toHaveLength(4);
  for (const block of restores) {
    await run(block);
    const restored = await startedAt(dataDir);
    expect((await Promise.all(names.map((name) => valuesOf(restored, name)))).flat()).toEqual(names);
    await restored.stop();
    await rm(dataDir, { recursive: true });
  }
});
