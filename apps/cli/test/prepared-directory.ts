import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { scratch } from './command-line.js';

/**
 * Fills a directory once for all tests of a file. Returns a function that gives the current test
 * its own copy, with the result of `prepare`.
 *
 * @param prepare runs in the first test that needs a copy, and must leave no file open
 */
export function preparedDirectory<T>(
  prepare: (dir: string) => Promise<T>,
): () => Promise<T & { readonly dir: string }> {
  let original: string;
  let preparing: Promise<T> | undefined;
  beforeAll(async () => {
    original = await mkdtemp(join(tmpdir(), 'commitlog-cli-test-'));
  });
  afterAll(() => rm(original, { recursive: true }));
  return async () => {
    preparing ??= prepare(original);
    const prepared = await preparing;
    const { dir } = await scratch();
    await cp(original, dir, { recursive: true });
    return { ...prepared, dir };
  };
}
