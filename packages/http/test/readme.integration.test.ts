import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const read = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');

it('shows an example with its output in the README', () => {
  const cwd = fileURLToPath(new URL('..', import.meta.url));
  const args = ['--conditions=@commitlog/source', '--import', 'tsx', 'examples/chat.ts'];
  const printed = execFileSync(process.execPath, args, { cwd, encoding: 'utf8' });
  expect(read('README.md')).toContain(`\`\`\`ts\n${read('examples/chat.ts')}\`\`\`\n\n\`\`\`\n${printed}\`\`\``);
});
