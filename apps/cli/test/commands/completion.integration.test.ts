import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { packageDirectory, program, scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const node = oneNode();

it.each([
  ['clu', ['cluster']],
  ['cluster re', ['remove', 'record-limit']],
  ['tail --fol', ['--follow']],
  ['--output json tail --li', ['--limit', '--linearizable']],
  ['tail --format ', ['value', 'line']],
  ['tail --log ', ['default']],
  ['completion ', ['bash', 'zsh', 'fish']],
  ['cluster transfer ', ['n1']],
  ['context use ', ['here', 'there']],
  ['cluster status --context t', ['there']],
  // Here the shell completes file names.
  ['produce ', []],
  ['tail --tls-ca ', []],
])('completes "%s"', async (line, expected) => {
  const { dir } = await scratch();
  const environment = { ...node.environment, HOME: dir };
  for (const name of ['here', 'there']) await typed(['context', 'add', name, '--insecure'], { environment });
  const { status, out, err } = await typed(['complete', '--', ...line.split(' ')], { environment });
  expect({ status, err }).toEqual({ status: 0, err: '' });
  const words = out.split('\n').filter((each) => each !== '');
  expect(new Set(words.map((each) => each.split('\t')[0]))).toEqual(new Set(expected));
});

it('the script for bash completes a command line', async () => {
  const script = `commitlog() { '${process.execPath}' ${program} "$@"; }
source <(commitlog completion bash)
COMP_WORDS=(commitlog cluster tr) COMP_CWORD=2
_commitlog
echo "\${COMPREPLY[@]}"`;
  const { stdout } = await promisify(execFile)('bash', ['-c', script], { cwd: packageDirectory });
  expect(stdout).toBe('transfer\n');
});
