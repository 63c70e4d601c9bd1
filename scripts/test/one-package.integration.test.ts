import { spawnSync } from 'node:child_process';
import { basename } from 'node:path';
import { expect, it } from 'vitest';
import { root, workspacePackages } from '../workspace.mjs';

const run = (...args: string[]) => spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' });

it('the checks of one package refuse an unknown name, and list the known ones', () => {
  const { status, stderr } = run('scripts/ci/main.mjs', '--package', 'rafts');
  expect(status).toBe(2);
  expect(stderr).toContain('raft, record, replicated-log');
  expect(stderr).toContain('found "rafts"');
});

it('all packages are checked when the earlier commit is unknown', () => {
  const { stdout } = run('scripts/ci/affected.mjs', '0'.repeat(40));
  expect(JSON.parse(stdout)).toEqual(workspacePackages().map(({ folder }) => basename(folder)));
});

it('packing refuses an unknown name, and lists the known ones', () => {
  const { status, stderr } = run('scripts/release/pack-package.mjs', 'log', 'rafts');
  expect(status).toBe(2);
  expect(stderr).toMatch(/raft, record, replicated-log.*found "rafts"/);
});
