import { randomBytes } from 'node:crypto';
import { copyFile, open, rm, writeFile } from 'node:fs/promises';

/** Creates the source of {@link timePlainCopy}. Like a node's log, it stays in the page cache. */
export async function writeRandomFile(path: string, megabytes: number): Promise<void> {
  const noise = randomBytes(1e6);
  await writeFile(path, Array.from({ length: megabytes }, () => noise).values());
  await sync(path);
}

/** Does what `cp` and `sync` do, next to the source. @returns the time in seconds */
export async function timePlainCopy(source: string): Promise<number> {
  const target = `${source}.copy`;
  const beganMs = performance.now();
  await copyFile(source, target);
  await sync(target);
  const seconds = (performance.now() - beganMs) / 1000;
  await rm(target);
  return seconds;
}

async function sync(path: string): Promise<void> {
  await using file = await open(path, 'r+');
  await file.sync();
}
