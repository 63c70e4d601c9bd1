import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const read = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');

it('the README contains the example', () => {
  expect(read('README.md')).toContain(`\`\`\`ts\n${read('examples/server.ts')}\`\`\``);
});
