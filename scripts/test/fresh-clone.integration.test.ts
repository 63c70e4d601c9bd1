import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { root } from '../workspace.mjs';

/** The build scripts without dependencies. The setup only prints that it has run. */
function freshClone(): string {
  const clone = mkdtempSync(join(tmpdir(), 'commitlog-clone-'));
  onTestFinished(() => rmSync(clone, { recursive: true }));
  for (const path of ['scripts/build', 'scripts/workspace.mjs']) {
    cpSync(join(root, path), join(clone, path), { recursive: true });
  }
  const scripts = { prepare: 'node scripts/build/prepare.mjs', setup: 'echo the setup has run' };
  writeFileSync(join(clone, 'package.json'), JSON.stringify({ name: 'clone', version: '1.0.0', scripts }));
  return clone;
}

const pack = (cwd: string) => spawnSync('npm', ['pack', '--silent', '--foreground-scripts'], { cwd, encoding: 'utf8' });

it('`npm pack` in a fresh clone runs the setup first', () => {
  const { status, stdout, stderr } = pack(freshClone());
  expect({ status, stdout }).toEqual({ status: 0, stdout: 'clone-1.0.0.tgz\n' });
  expect(stderr).toContain('the setup has run');
});

it('an installation without the build tools fails, instead of starting another one', () => {
  const clone = freshClone();
  mkdirSync(join(clone, 'node_modules'));
  const { status, stderr } = pack(clone);
  expect(status).toBe(1);
  expect(stderr).not.toContain('the setup has run');
});
