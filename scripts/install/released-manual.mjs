/** The manual of the last release, whose programs and commands must work with today's package. */
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../workspace.mjs';
import { makeFolder, once, run } from './projects.mjs';

const paths = ['README.md', 'docs', ':(glob)*/*/README.md', 'apps/client/examples'];

/**
 * Returns a folder with its pages. Today's page takes the place of one that the release notes name
 * in backticks, together with the upgrade step.
 */
export const releasedManual = once(() => {
  const commit = JSON.parse(readFileSync(join(root, 'scripts/released.json'), 'utf8')).at(-1);
  const folder = makeFolder('project/released');
  run(root, 'git', 'archive', '--output', join(folder, 'pages.tar'), commit, '--', ...paths);
  // The examples are modules.
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  const pages = run(folder, 'tar', '-xvf', 'pages.tar').split('\n');
  const [, notes = ''] = /^## Unreleased\n(.*?)^## /ms.exec(readFileSync(join(root, 'CHANGELOG.md'), 'utf8')) ?? [];
  for (const page of pages.filter((path) => /\.(md|ts)$/.test(path) && notes.includes(`\`${path}\``))) {
    rmSync(join(folder, page));
    if (existsSync(join(root, page))) cpSync(join(root, page), join(folder, page));
  }
  return folder;
});
