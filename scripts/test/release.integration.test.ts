import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { temporaryDirectory } from '../kit/temporary.mjs';
import { root, workspacePackages } from '../workspace.mjs';

const chart = 'deploy/helm/commitlog/Chart.yaml';
const changesets = {
  'a-single': '---\n"@commitlog/cli": major\n---\n\nA change.\n',
  'b-shared': "---\n'@commitlog/raft': patch\n'@commitlog/kv': major\n---\n\nA shared change:\n\n- Its detail.\n",
  'c-second': "---\n'@commitlog/raft': patch\n---\n\nAnother change.\n",
  'd-empty': '---\n---\n',
};
const folders = workspacePackages().map(({ folder }) => folder);
const { path: copy, remove } = temporaryDirectory('commitlog-release-');
const read = (path: string) => readFileSync(join(copy, path), 'utf8');
const versionOf = (folder: string) => JSON.parse(read(`${folder}/package.json`)).version;

beforeAll(() => {
  const manifests = folders.map((folder) => `${folder}/package.json`);
  const others = ['package.json', 'pnpm-workspace.yaml', 'scripts/release', 'scripts/workspace.mjs', chart];
  for (const path of [...manifests, ...others, '.changeset/config.json', '.changeset/README.md'])
    cpSync(join(root, path), join(copy, path), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  writeFileSync(join(copy, 'packages/raft/CHANGELOG.md'), '# @commitlog/raft\n\n## 0.0.1\n\n- An old change.\n');
  for (const [name, text] of Object.entries(changesets)) writeFileSync(join(copy, `.changeset/${name}.md`), text);
  execFileSync('git', ['init', '-q'], { cwd: copy });

  const { scripts } = JSON.parse(read('package.json'));
  const env = { ...process.env, PATH: `${join(root, 'node_modules/.bin')}:${process.env.PATH}` };
  execFileSync(scripts['release:version'], { cwd: copy, env, shell: true, stdio: 'pipe' });
}, 60_000);
afterAll(() => remove());

it('a release raises the versions of the packages, and of the root and the chart with them', () => {
  const version = versionOf('apps/cli');
  expect(version).toMatch(/^[1-9]\d*\.0\.0$/);
  expect(versionOf('.')).toBe(version);
  expect(read(chart)).toContain(`\nversion: ${version}\nappVersion: ${version}\n`);
});

it('a changeset raises all its packages, but only the first one gets its text', () => {
  expect(versionOf('packages/kv')).toMatch(/^[1-9]\d*\.0\.0$/);
  const changelogs = folders.map((folder) => `${folder}/CHANGELOG.md`).filter((path) => existsSync(join(copy, path)));
  expect(changelogs.filter((path) => read(path).includes('A shared change'))).toEqual(['packages/raft/CHANGELOG.md']);
});

it('a changelog has the new entries above the earlier versions', () => {
  expect(read('packages/raft/CHANGELOG.md')).toBe(
    `# @commitlog/raft\n\n## ${versionOf('packages/raft')}\n\n` +
      '- A shared change:\n\n  - Its detail.\n- Another change.\n\n## 0.0.1\n\n- An old change.\n',
  );
});

it('a version without entries has a section, and no list of updated dependencies', () => {
  expect(read('packages/cluster/CHANGELOG.md')).toBe(
    `# @commitlog/cluster\n\n## ${versionOf('packages/cluster')}\n\n` +
      '- The changes are in the changelogs of other packages.\n',
  );
});
