/**
 * The sources of one version of Commitlog. A release is neither installed nor built: its packages
 * import each other from source, and the libraries that this clone has installed.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { temporaryDirectory } from '../kit/temporary.mjs';
import { root, workspacePackages } from '../workspace.mjs';

const compared = ['*/package.json', '*/src/*', 'packages/api/proto', 'packages/api/buf.yaml'];

/**
 * Copies the sources of a commit into a directory that is removed when the process ends.
 *
 * @throws Error when the clone lacks the commit
 */
export function checkOut(commit: string): string {
  if (spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status !== 0) {
    throw new Error(`this clone has no commit ${commit}: fetch the whole history with \`git fetch --unshallow\``);
  }
  const { path } = temporaryDirectory('commitlog-release-');
  const [tree, archive] = [join(path, 'tree'), join(path, 'tree.tar')];
  mkdirSync(tree);
  execFileSync('git', ['archive', '--output', archive, commit, ...compared], { cwd: root });
  execFileSync('tar', ['-xf', archive, '-C', tree]);
  symlinkSync(join(root, 'node_modules'), join(path, 'node_modules'));
  for (const { folder, name } of workspacePackages(tree)) {
    const link = join(tree, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(tree, folder), link);
    // TypeScript takes two packages with the same name and version for one.
    const manifest = join(tree, folder, 'package.json');
    writeFileSync(manifest, JSON.stringify({ ...JSON.parse(readFileSync(manifest, 'utf8')), version: undefined }));
  }
  return tree;
}

/**
 * The source file of each entry point of each published package, by the name that programs import.
 */
export function entryPointsOf(tree: string): Map<string, string> {
  const entries = new Map<string, string>();
  for (const { folder, name, exports } of workspacePackages(tree).filter(({ isPrivate }) => !isPrivate)) {
    for (const [subpath, conditions] of Object.entries(exports)) {
      const source = (conditions as Record<string, string>)['@commitlog/source'];
      // Exports of test code serve only the workspace, and are not published.
      if (source !== undefined && !subpath.includes('*') && !source.startsWith('./test/'))
        entries.set(name + subpath.slice(1), join(tree, folder, source));
    }
  }
  // The main module of the root package is @commitlog/client.
  const testing = join(tree, 'apps/agent/src/node/testing.ts');
  if (existsSync(testing)) entries.set('commitlog/testing', testing);
  return entries;
}
