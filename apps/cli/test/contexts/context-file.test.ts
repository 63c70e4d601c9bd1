import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeClock as clock, nodeFiles as files } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { changeContexts } from '../../src/contexts/context-file.js';

it('saves contexts to the target of a symbolic link', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-contexts-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  await mkdir(join(dir, 'commitlog'));
  await writeFile(join(dir, 'dotfile'), '{"contexts":{}}');
  await symlink('../dotfile', join(dir, 'commitlog', 'contexts.json'));
  const saved = { contexts: { shop: {} } };
  await changeContexts(() => saved, { environment: { XDG_CONFIG_HOME: dir }, files, clock });
  expect(JSON.parse(await readFile(join(dir, 'dotfile'), 'utf8'))).toEqual(saved);
});
