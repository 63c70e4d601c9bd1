import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { sizeRule } from '../../../bench/pipeline/without-departures.js';

it('matches the rule by which a large log leaves its carrier', async () => {
  const source = new URL('../../../../packages/catalog/src/replicas/departures.ts', import.meta.url);
  expect((await readFile(source, 'utf8')).replace(sizeRule, '')).toContain('return !canShare(log) ;');
});
