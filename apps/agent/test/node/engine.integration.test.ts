import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { compilerPace } from '../../src/node/compiler-pace.js';
import { engineOptions } from '../../src/node/engine.js';

const megabyte = 1024 * 1024;
const fromSources = ['--conditions=@commitlog/source', '--import', 'tsx'];

/**
 * Most of what it allocates survives a collection or two. It prints the size of the young
 * generation.
 */
const program = `
  import { getHeapSpaceStatistics } from 'node:v8';
  const kept = new Array(40_000);
  for (let turn = 0; turn < 400; turn += 1) {
    for (let at = 0; at < 10_000; at += 1) kept[(turn * 10_000 + at) % kept.length] = { turn, at };
    await new Promise(setImmediate);
  }
  const { space_size: bytes } = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  console.log(bytes);
`;

async function node(args: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<string> {
  const options = { cwd: new URL('../..', import.meta.url), env: { ...process.env, ...environment } };
  const { stdout } = await promisify(execFile)(process.execPath, args, options);
  return stdout;
}

it('the young generation grows to about two semi-spaces of 4 MiB, and no further', async () => {
  const evaluate = ['--input-type=module', '--eval', program];
  const bytes = Number(await node([...engineOptions, ...evaluate]));
  expect(bytes).toBeGreaterThan(6 * megabyte);
  expect(bytes).toBeLessThan(10 * megabyte);
  expect(Number(await node(evaluate)), 'without these options').toBeGreaterThan(10 * megabyte);
});

it('V8 has the option that paces its compiler, with the default that we restore', async () => {
  const options: string[] = [];
  const check = compilerPace({ busyMs: 0, processorMs: 0 }, (option) => options.push(option));
  while (options.length < 2) check({ busyMs: 500, processorMs: 0 });
  expect(await node(['--v8-options'])).toContain(`default: ${options[1]}\n`);
});

it('the command reads a configuration that is an open file', async () => {
  const script = `'${process.execPath}' ../../dist/lib/main.js agent config show --config /dev/fd/3`;
  const { stdout } = await promisify(execFile)(
    'bash',
    ['-c', `${script} 3< <(echo 'node-id: n7'; echo insecure: true)`],
    {
      cwd: new URL('../..', import.meta.url),
    },
  );
  expect(stdout).toMatch(/^node-id +n7 +\/dev\/fd\/3:1$/m);
});

it('the command starts again with its options, as the same process', async () => {
  // Runs at each start of a program, also of the compiler.
  const report = `
    const { pid, execArgv, argv } = process;
    if (argv[1]?.endsWith('main.ts')) console.log(JSON.stringify([pid, execArgv]));
  `;
  const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(report)}`;
  const lines = (await node([...fromSources, 'src/main.ts', '--version'], { NODE_OPTIONS })).trim().split('\n');
  const starts = lines.filter((line) => line.startsWith('[')).map((line) => JSON.parse(line) as [number, string[]]);
  const [[pid]] = starts as [[number, string[]]];
  expect(starts).toEqual([
    [pid, fromSources],
    [pid, [...engineOptions, ...fromSources]],
  ]);
  expect(lines.at(-1)).toMatch(/^\d+\.\d+\.\d+/);
});
