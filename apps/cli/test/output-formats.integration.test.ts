import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type Format, formats } from '../src/invocation.js';
import { commitlog, scratch, typed } from './command-line.js';
import { oneNode } from './one-node.js';

const { environment } = oneNode();

const printedRecord: Readonly<Record<Format, RegExp>> = {
  table: /^tea\n$/,
  json: /^\{"records":\[\{"offset":0,.*"value":"tea"/,
  ndjson: /^\{"offset":0,.*"value":"tea"/,
  yaml: /^- offset: 0\n.* {2}value: tea\n/s,
};

describe.each(formats)('the installed program with --output %s', (format) => {
  it('prints a result as the sources do', async () => {
    const args = ['errors', 'NO_LEADER', '--output', format];
    const { out } = await typed(args);
    expect(out).toContain('NO_LEADER');
    expect(await commitlog(args)).toEqual({ status: 0, out, err: '' });
  });

  it('prints an error as the sources do', async () => {
    const args = ['log', 'inspect', '/nowhere', '--output', format];
    expect(await commitlog(args)).toEqual({ ...(await typed(args)), status: 2 });
  });

  it('appends a record and prints it', async () => {
    const file = join((await scratch()).dir, 'records');
    await writeFile(file, 'tea\n');
    expect(await commitlog(['produce', file, '--output', format], environment)).toMatchObject({ status: 0 });
    const { status, out } = await commitlog(['consume', '--limit', '1', '--output', format], environment);
    expect({ status, out }).toEqual({ status: 0, out: expect.stringMatching(printedRecord[format]) });
  });
});
