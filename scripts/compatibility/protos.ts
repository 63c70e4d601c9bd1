import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../workspace.mjs';

const buf = join(root, 'packages/api/node_modules/.bin/buf');

/** buf's exit status when it has findings. */
const foundBreaks = 100;

/** What `buf breaking` finds, by the rules in packages/api/buf.yaml. */
export function protoBreaks(release: string, current: string): string[] {
  const args = ['breaking', '--against', join(release, 'packages/api'), '--error-format', 'json'];
  const { status, stdout, stderr, error } = spawnSync(buf, args, {
    cwd: join(current, 'packages/api'),
    encoding: 'utf8',
  });
  if (status !== 0 && status !== foundBreaks) throw new Error(`buf breaking failed: ${error?.message ?? stderr}`);
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line))
    .map(({ path = '.proto', message }) => `${path}: ${message}`);
}
