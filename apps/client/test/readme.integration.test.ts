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

/** Returns the output of an example. Rejects unless its exit status is 0. */
async function run(name: string): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, ['--import', 'tsx', `examples/${name}`], {
    cwd: packageDirectory,
    encoding: 'utf8',
    // The package that users install loads much faster than the sources.
    env: { ...process.env, TSX_TSCONFIG_PATH: 'test/installed.json' },
  });
  return stdout;
}

it.concurrent.each(['journey.ts', 'two-workers.ts'])('%s prints what the README shows', async (name) => {
  expect(readme).toContain(`\`\`\`\n${await run(name)}\`\`\``);
});

it.concurrent('the test in the tutorial passes', async () => {
  expect(await run('in-a-test.ts')).toContain('pass 1');
});
