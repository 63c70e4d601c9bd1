import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const packageDirectory = fileURLToPath(new URL('..', import.meta.url));
const readme = read('README.md');

function read(path: string): string {
  return readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
}

it.each(['journey.ts', 'worker.ts'])('the README contains %s, which has at most 25 lines', (name) => {
  const example = read(`examples/${name}`)
    .replace('@commitlog/agent', 'commitlog/testing')
    .replace('@commitlog/client', 'commitlog');
  expect(readme).toContain(`\`\`\`ts\n${example}\`\`\``);
  expect(example.trimEnd().split('\n').length).toBeLessThanOrEqual(25);
});

it.concurrent.each(['journey.ts', 'two-workers.ts'])('%s prints what the README shows', async (name) => {
  const args = ['--import', 'tsx', `examples/${name}`];
  const { stdout: printed } = await promisify(execFile)(process.execPath, args, {
    cwd: packageDirectory,
    encoding: 'utf8',
    // The package that users install loads much faster than the sources.
    env: { ...process.env, TSX_TSCONFIG_PATH: 'test/installed.json' },
  });
  expect(readme).toContain(`\`\`\`\n${printed}\`\`\``);
});
