/**
 * A copy of a build in which no log leaves its carrier for its size. No setting does that:
 * `small-log.max-bytes` ends at 64 MiB, and the number of parts is fixed.
 */
import { rmSync } from 'node:fs';
import { cp, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Matches the rule in `Departures`, in the source and in the build. */
export const sizeRule = /\|\|\s*\w+\s*>\s*this\.#init\.smallBytesMax\s*\|\|\s*\w+\s*>\s*partsMax\d*/;

/** Has `dist`, like a checkout. It is removed when this process exits. */
export const copyDirectory: string = join(tmpdir(), `commitlog-without-departures-${process.pid}`);

export async function copyWithoutDepartures(checkout: string): Promise<void> {
  const remove = (): void => rmSync(copyDirectory, { recursive: true, force: true });
  remove();
  process.on('exit', remove);
  for (const name of ['dist', 'package.json']) {
    await cp(join(checkout, name), join(copyDirectory, name), { recursive: true });
  }
  await symlink(join(checkout, 'node_modules'), join(copyDirectory, 'node_modules'));
  const chunks = join(copyDirectory, 'dist/chunks');
  for (const name of (await readdir(chunks)).filter((each) => each.endsWith('.js'))) {
    const code = await readFile(join(chunks, name), 'utf8');
    if (sizeRule.test(code)) return await writeFile(join(chunks, name), code.replace(sizeRule, ''));
  }
  throw new Error(`expected ${sizeRule} in the build of ${checkout}`);
}
