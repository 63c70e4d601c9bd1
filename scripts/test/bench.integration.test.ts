import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { benchmarks } from '../bench/benchmarks.mjs';
import { root, workspacePackages } from '../workspace.mjs';
import { plantTree } from './planted-tree.js';

const bench = (...args: string[]) =>
  spawnSync(process.execPath, ['scripts/bench/main.mjs', ...args], { cwd: root, encoding: 'utf8' });

it('lists the benchmarks when no name is given', () => {
  const { status, stdout } = bench();
  expect(stdout.match(/(?<=^ {2})\S+/gm)).toEqual(Object.keys(benchmarks));
  expect(status).toBe(0);
});

it('refuses an unknown name, and lists the known ones', () => {
  const { status, stderr } = bench('constructor');
  expect(stderr).toContain('expected the name of a benchmark, found "constructor"');
  expect(stderr).toContain('slow-follower');
  expect(status).toBe(2);
});

it.each(Object.keys(benchmarks))('%s has a help with its command and its JSON', (name) => {
  const { status, stdout } = bench(name, '--help');
  expect(stdout).toContain(`pnpm bench ${name} [`);
  expect(stdout).toContain('--json');
  expect(stdout).not.toMatch(/\{@link|\*\/|^import /m);
  expect(status).toBe(0);
});

it('builds first, passes the flags on, and exits with the status of the benchmark', () => {
  const tree = plantTree();
  onTestFinished(() => tree.remove());
  cpSync(join(root, 'scripts/bench'), join(tree.folder, 'scripts/bench'), { recursive: true });
  tree.write('package.json', JSON.stringify({ scripts: { prepare: 'echo built' } }));
  tree.write('harness/bench/cluster.ts', 'console.log(process.argv.slice(2).join()); process.exitCode = 7;');
  const { exitCode, output } = tree.run('node', 'scripts/bench/main.mjs', 'cluster', '--dir', 'a b');
  expect(output).toContain('built\n--dir,a b\n');
  expect(exitCode).toBe(7);
});

it('the table has the main files of all packages, and no missing file', () => {
  const listed = Object.values(benchmarks).map(({ main }) => main);
  const mains = workspacePackages()
    .map(({ folder }) => `${folder}/bench`)
    .filter((folder) => existsSync(join(root, folder)))
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file}`),
    )
    .filter((path) => path.endsWith('main.ts'));
  expect(listed).toEqual(expect.arrayContaining(mains));
  expect(listed.filter((path) => !existsSync(join(root, path)))).toEqual([]);
});

it('scripts such as bench:cluster are aliases of names in the table', () => {
  const { bench: _, ...ofRoot } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).scripts;
  const names = [ofRoot, ...workspacePackages().map(({ scripts }) => scripts)]
    .flatMap((scripts) => Object.entries<string>(scripts))
    .filter(([name]) => name.startsWith('bench'))
    .map(([, command]) => command.replace(/^node \S*scripts\/bench\/main\.mjs /, ''));
  expect(names).toContain('cluster');
  expect(Object.keys(benchmarks)).toEqual(expect.arrayContaining(names));
});
