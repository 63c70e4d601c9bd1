import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryDirectory } from '../kit/temporary.mjs';
import { root, workspacePackages } from '../workspace.mjs';

it('a release raises the versions of the packages, and of the root and the chart with them', () => {
  const { path: copy, remove } = temporaryDirectory('commitlog-release-');
  const manifests = workspacePackages().map(({ folder }) => `${folder}/package.json`);
  const others = ['package.json', 'pnpm-workspace.yaml', 'scripts/release/copy-version.mjs', 'scripts/workspace.mjs'];
  const chart = 'deploy/helm/commitlog/Chart.yaml';
  for (const path of [...manifests, ...others, chart, '.changeset/config.json'])
    cpSync(join(root, path), join(copy, path));
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  writeFileSync(join(copy, '.changeset/change.md'), '---\n"@commitlog/cli": major\n---\n\nA change.\n');
  execFileSync('git', ['init', '-q'], { cwd: copy });

  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const env = { ...process.env, PATH: `${join(root, 'node_modules/.bin')}:${process.env.PATH}` };
  execFileSync(scripts['release:version'], { cwd: copy, env, shell: true, stdio: 'pipe' });

  const versionOf = (path: string) => JSON.parse(readFileSync(join(copy, path), 'utf8')).version;
  expect(versionOf('apps/cli/package.json')).toMatch(/^[1-9]\d*\.0\.0$/);
  expect(versionOf('package.json')).toBe(versionOf('apps/cli/package.json'));
  const version = versionOf('package.json');
  expect(readFileSync(join(copy, chart), 'utf8')).toContain(`\nversion: ${version}\nappVersion: ${version}\n`);
  remove();
});
