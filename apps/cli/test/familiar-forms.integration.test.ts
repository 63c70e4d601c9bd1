import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { type Result, scratch, typed } from './command-line.js';
import { oneNode } from './one-node.js';

const { environment } = oneNode();
const run = (...args: string[]): Promise<Result> => typed(args, { environment });

beforeAll(async () => {
  await typed(['produce'], { environment, input: [Buffer.from('a\nb\nc\nd\n')] });
});

describe('forms that people know from other programs', () => {
  it.each([
    [['help'], ['--help']],
    [
      ['help', 'tail'],
      ['tail', '--help'],
    ],
    [
      ['-C', '/tmp', 'help', 'cluster', 'status'],
      ['cluster', 'status', '--help'],
    ],
    [
      ['cluster', 'help', 'status'],
      ['cluster', 'status', '--help'],
    ],
    [['version'], ['--version']],
    [['-v'], ['--version']],
    [
      ['tail', '-2'],
      ['tail', '-n', '2'],
    ],
    [
      ['tail', '--limit', '1', '-3'],
      ['tail', '--limit', '1', '--last', '3'],
    ],
    [
      ['consume', '--format', 'ndjson'],
      ['consume', '--output', 'ndjson'],
    ],
    [
      ['log', 'info', '-o', 'json'],
      ['log', 'info', '--json'],
    ],
    [
      ['consume', '--from', 'earliest'],
      ['consume', '--from', 'start'],
    ],
    [
      ['consume', '--from', '1m'],
      ['consume', '--from', '60s'],
    ],
    [
      ['consume', '--from', '15 minutes ago'],
      ['consume', '--from', '15min'],
    ],
  ])('%j means %j', async (familiar, ours) => {
    const expected = await run(...ours);
    expect(expected).toMatchObject({ status: 0, err: '' });
    expect(expected.out).not.toBe('');
    expect(await run(...familiar)).toEqual(expected);
  });

  it('-o yaml prints results and records as YAML', async () => {
    expect((await run('log', 'info', '-o', 'yaml')).out).toMatch(/^log: default\nstart: 0\nend: \d+\n/);
    expect((await run('consume', '--limit', '1', '-o', 'yaml')).out).toMatch(
      /^- offset: 0\n(?: {2}.*\n)* {2}value: a\n$/,
    );
    expect((await run('log', 'inspect', '/nowhere', '-o', 'yaml')).out).toMatch(/^error:\n {2}code: /);
  });

  it('produce FILE appends the file', async () => {
    const { dir } = await scratch();
    await writeFile(join(dir, 'lines.txt'), 'e\nf\n');
    expect(await run('produce', join(dir, 'lines.txt'))).toMatchObject({
      status: 0,
      out: expect.stringMatching(/^appended 2 records/),
    });
    expect(await run('produce', 'x', '--file', 'y')).toMatchObject({
      status: 2,
      err: expect.stringContaining('two files'),
    });
  });
});
