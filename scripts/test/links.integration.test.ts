import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { brokenLinksOf, proseOf } from '../lint/markdown.mjs';
import { root } from '../workspace.mjs';

const pages = execFileSync('git', ['ls-files', '*.md'], { cwd: root, encoding: 'utf8' })
  .split('\n')
  .filter((path) => path !== '' && existsSync(join(root, path)));

it.each(pages)('%s links to existing files and headings', (page) => {
  expect(brokenLinksOf(join(root, page))).toEqual([]);
});

// The installed package has no sources, so pages name them without a link.
it.each(pages)('%s names existing sources', (page) => {
  const paths = proseOf(join(root, page)).match(/(?<=`)(apps|harness|packages|scripts)\/[\w./-]+(?=`)/g) ?? [];
  expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);
});
