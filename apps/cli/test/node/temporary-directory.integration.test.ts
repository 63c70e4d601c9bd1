import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { makeTemporaryDirectory } from '../../src/node/temporary-directory.js';
import { scratch } from '../command-line.js';

it.skipIf(!existsSync('/proc/self/stat'))('removes only directories whose process has ended', async () => {
  const { temporary } = await scratch();
  const before = process.env.TMPDIR;
  process.env.TMPDIR = temporary;
  onTestFinished(() => {
    if (before === undefined) delete process.env.TMPDIR;
    else process.env.TMPDIR = before;
  });
  const living = await makeTemporaryDirectory(false);
  const kept = await makeTemporaryDirectory(true);
  const owner = await readFile(join(living.path, 'OWNER'), 'utf8');
  const [boot, namespace, id, start] = owner.split(' ');
  const other = async (name: string, text: string): Promise<string> => {
    const path = join(temporary, name);
    await mkdir(path);
    await writeFile(join(path, 'OWNER'), text);
    return path;
  };
  const dead = await other('commitlog-dead01', `${boot} ${namespace} ${id} ${Number(start) - 1}`);
  const ended = await other('commitlog-dead02', `${boot} ${namespace} 999999999 1`);
  const elsewhere = await other('commitlog-other1', `${boot} pid:[1] 999999999 1`);
  const strange = await other('commitlog-other2', 'a file of a user');
  await makeTemporaryDirectory(false);
  const stays = [living.path, kept.path, elsewhere, strange].map((path) => existsSync(path));
  expect({ dead: existsSync(dead), ended: existsSync(ended), stays }).toEqual({
    dead: false,
    ended: false,
    stays: [true, true, true, true],
  });
});
