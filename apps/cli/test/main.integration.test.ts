import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { commitlog, lastLine, packageDirectory, program, typed } from './command-line.js';
import { someLog } from './some-log.js';

describe('explains wrong usage on standard error, with exit status 2', () => {
  it.each([
    ['an unknown command', ['demoo'], "unknown command 'demoo'. Did you mean demo?", ''],
    ['a command of a group', ['status'], "unknown command 'status'. Did you mean cluster status?", ''],
    ['a name of other programs', ['publish'], "unknown command 'publish'. Did you mean produce?", ''],
    ['an unknown command of log', ['log', 'burn'], "unknown command 'burn'", ' log'],
    ['an unknown flag', ['tail', '--folow'], "unknown option '--folow'. Did you mean --follow?", ' tail'],
    ['a missing argument', ['log', 'verify'], "missing required argument 'dir'", ' log verify'],
    ['one argument too many', ['log', 'inspect', 'a', 'b'], 'too many arguments', ' log inspect'],
  ])('%s', async (_, args, message, command) => {
    const { status, out, err } = await typed(args);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    const [first, ...others] = err.split('\n');
    expect(first).toContain(`commitlog: ${message}`);
    expect(others).toEqual([`See commitlog${command} --help`, '']);
  });

  it('without a command prints the help', async () => {
    const { status, err } = await typed([]);
    expect({ status, err }).toEqual({ status: 2, err: expect.stringContaining('Usage: commitlog') });
  });

  it('the process exits with status 2 and prints no stack', async () => {
    const { status, out, err } = await commitlog(['demo', '--nope']);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toMatch(/^commitlog: unknown option '--nope'$/m);
    expect(err).not.toMatch(/^ +at /m);
  });
});

it.each([['--help'], ['demo', '--help'], ['log', '--help'], ['log', 'verify', '--help'], ['--version']])(
  'prints help and version with exit status 0: %s %s',
  async (...args) => {
    const { status, err, out } = await typed(args.filter((arg) => typeof arg === 'string'));
    expect({ status, err }).toEqual({ status: 0, err: '' });
    expect(out).not.toBe('');
  },
);

describe('the output format', () => {
  it.each([
    ['--json before the command', ['--json', 'log', 'inspect', '/nowhere'], {}],
    ['--json after the command', ['log', 'inspect', '/nowhere', '--json'], {}],
    ['--output json', ['log', 'inspect', '/nowhere', '--output', 'json'], {}],
    ['--output ndjson', ['--output', 'ndjson', 'log', 'inspect', '/nowhere'], {}],
    ['COMMITLOG_OUTPUT', ['log', 'inspect', '/nowhere'], { COMMITLOG_OUTPUT: 'json' }],
  ])('%s: an error is JSON, too', async (_, args, environment) => {
    const { status, out, err } = await typed(args, { environment });
    expect(status).toBe(2);
    expect(lastLine(out)).toMatchObject({ error: { message: err.replace(/^commitlog: |\n$/g, '') } });
  });

  it.each([
    ['unknown', ['log', 'inspect', '/nowhere', '--output', 'xml'], {}, 'Allowed choices are table, json, ndjson, yaml'],
    ['contradicting', ['log', 'inspect', '/nowhere', '--json', '--output', 'table'], {}, '--json and --output table'],
    ['unknown, exported', ['log', 'inspect', '/nowhere'], { COMMITLOG_OUTPUT: 'xml' }, 'COMMITLOG_OUTPUT is "xml"'],
  ])('%s: refused', async (_, args, environment, message) => {
    const { status, err } = await typed(args, { environment: environment as Record<string, string> });
    expect(status).toBe(2);
    expect(err).toContain(message);
  });
});

describe('a misspelled variable', () => {
  const listed = async (environment: Record<string, string>, ...flags: string[]) =>
    await typed(['log', 'list', '--deadline', '100ms', ...flags], {
      environment: { COMMITLOG_SERVER_PORT: 'tcp://10.0.0.5:7654', COMMITLOG_INSECURE: '1', ...environment },
    });

  it.each([
    ['COMMITLOG_SERVER', 'COMMITLOG_SERVERS'],
    ['COMMITLOG_TLSCA', 'COMMITLOG_TLS_CA'],
    ['commitlog_tls_key', 'COMMITLOG_TLS_KEY'],
  ])('%s is refused, with the suggestion %s', async (name, suggestion) => {
    const flags = suggestion === 'COMMITLOG_SERVERS' ? [] : ['--servers', '127.0.0.1:1'];
    expect(await listed({ [name]: '127.0.0.1:1' }, ...flags)).toMatchObject({
      status: 2,
      err: expect.stringContaining(`${name} would be ignored: rename it to ${suggestion}, or unset it`),
    });
  });

  it("may be a script's own, if the flag or the right variable is given", async () => {
    const own = { COMMITLOG_SERVER: '127.0.0.1:1' };
    expect(await listed(own, '--servers', '127.0.0.1:1')).toMatchObject({ status: 3 });
    expect(await listed({ ...own, COMMITLOG_SERVERS: '127.0.0.1:1' })).toMatchObject({ status: 3 });
  });
});

it('completes its work when the reader of its output stops (`| head`)', async () => {
  const dir = await someLog();
  const child = spawn(process.execPath, [program, 'log', 'verify', dir], { cwd: packageDirectory });
  const errors: Buffer[] = [];
  child.stderr.on('data', (chunk: Buffer) => errors.push(chunk));
  child.stdout.destroy();
  const [status] = await once(child, 'close');
  expect(Buffer.concat(errors).toString()).toBe('');
  expect(status).toBe(0);
});

it.skipIf(process.platform !== 'linux')('refuses arguments that are not valid UTF-8', async () => {
  const script = `'${process.execPath}' ${program} produce --key $'caf\\xe9'`;
  const child = spawn('bash', ['-c', script], { cwd: packageDirectory, stdio: ['ignore', 'ignore', 'pipe'] });
  const errors: Buffer[] = [];
  child.stderr.on('data', (chunk: Buffer) => errors.push(chunk));
  const [status] = await once(child, 'close');
  expect({ status, err: Buffer.concat(errors).toString() }).toEqual({
    status: 2,
    err: expect.stringMatching(/^commitlog: argument 3 is not valid UTF-8/),
  });
});

it.skipIf(!existsSync('/dev/full'))('reports a full disk for its output in one line, with exit status 2', async () => {
  const full = await open('/dev/full', 'w');
  onTestFinished(() => full.close());
  const child = spawn(process.execPath, [program, 'errors'], {
    cwd: packageDirectory,
    stdio: ['ignore', full.fd, 'pipe'],
  });
  const errors: Buffer[] = [];
  child.stderr!.on('data', (chunk: Buffer) => errors.push(chunk));
  const [status] = await once(child, 'close');
  const err = Buffer.concat(errors).toString();
  expect({ status, err }).toEqual({
    status: 2,
    err: expect.stringMatching(/^commitlog: the output cannot be written: ENOSPC.*\n$/),
  });
});
