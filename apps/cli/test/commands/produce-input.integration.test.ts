import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { lastLine, packageDirectory, program, type Result, scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const { environment } = oneNode();

const run = (args: readonly string[], input?: readonly Uint8Array[]): Promise<Result> =>
  typed(args, { environment, ...(input && { input }) });

/** The values behind an offset, as the log has them. */
async function valuesFrom(offset: unknown): Promise<string[]> {
  const { out } = await run(['consume', '--from', String(offset), '--output', 'ndjson']);
  const lines = out.split('\n').filter((line) => line !== '');
  return lines.map((line) => (JSON.parse(line) as { value: string }).value);
}

async function endOffset(): Promise<number> {
  return lastLine((await run(['log', 'info', '--json'])).out).end as number;
}

const utf16 = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');

describe('produce --format ndjson accepts files as other programs save them', () => {
  const text = '{"value":"café 😀"}\n{"value":"two"}\n';
  it.each<[string, Buffer]>([
    ['with a byte-order mark', Buffer.from(`\uFEFF${text}`)],
    ['with blank lines, the last one too', Buffer.from(`\n${text.replace('\n', '\n \n')}\n\n`)],
    ['with CR LF', Buffer.from(text.replaceAll('\n', '\r\n'))],
    ['without a final newline', Buffer.from(text.trimEnd())],
    ['in UTF-16, little-endian', utf16(text.replaceAll('\n', '\r\n'))],
    ['in UTF-16, big-endian', utf16(text).swap16()],
  ])('%s', async (_, content) => {
    const { dir } = await scratch();
    await writeFile(join(dir, 'records.ndjson'), content);
    for (const input of [[content], [...content].map((byte) => Buffer.of(byte))]) {
      const piped = await run(['produce', '--format', 'ndjson', '--json'], input);
      expect(piped).toMatchObject({ status: 0, err: '' });
      expect(await valuesFrom(lastLine(piped.out).firstOffset)).toEqual(['café 😀', 'two']);
    }
    const read = await run(['produce', '--format', 'ndjson', '--json', '--file', join(dir, 'records.ndjson')]);
    expect(lastLine(read.out)).toMatchObject({ records: 2 });
  });

  it('appends nothing of an empty file', async () => {
    const { dir } = await scratch();
    await writeFile(join(dir, 'empty'), '');
    const { status, out } = await run(['produce', '--file', join(dir, 'empty')]);
    expect({ status, out }).toEqual({ status: 0, out: 'appended nothing\n' });
  });
});

describe('produce --format ndjson refuses a file that would be altered, before it appends anything', () => {
  it.each<[string, Buffer, RegExp]>([
    ['cp1252', Buffer.from('{"value":"caf\xe9"}', 'latin1'), /line 2 is not a record: it is not valid UTF-8/],
    ['wrong base64', Buffer.from('{"valueBase64":"a*b="}'), /line 2 .*"valueBase64" is not valid base64/],
    ['half a surrogate pair', Buffer.from('{"value":"\\ud800"}'), /line 2 .*"value" contains half a surrogate pair/],
    ['value and valueBase64', Buffer.from('{"value":"a","valueBase64":"Yg=="}'), /line 2 .*found both/],
    ['no JSON', Buffer.from('value'), /line 2 is not a record: it is not JSON/],
    ['a wrong header', Buffer.from('{"value":"a","headers":[{"value":"b"}]}'), /line 2 .*"key" that is a string/],
  ])('%s', async (_, line, message) => {
    const { dir } = await scratch();
    const content = Buffer.concat([Buffer.from('{"value":"good"}\n'), line, Buffer.from('\n')]);
    await writeFile(join(dir, 'records.ndjson'), content);
    const before = await endOffset();
    const { status, err } = await run(['produce', '--format', 'ndjson', '--file', join(dir, 'records.ndjson')]);
    expect({ status, err }).toEqual({ status: 2, err: expect.stringMatching(message) });
    expect(await endOffset()).toBe(before);
  });
});

it('a record goes from consume to produce, however long its JSON is', async () => {
  const value = '\u0001'.repeat(800_000);
  const first = await run(['produce', '--json', '--key', '\u0002'.repeat(50_000)], [Buffer.from(value)]);
  const { firstOffset } = lastLine(first.out);
  const { out } = await run(['consume', '--from', String(firstOffset), '--output', 'ndjson']);
  expect(out.length).toBeGreaterThan(5_000_000);
  const second = await run(['produce', '--format', 'ndjson', '--json'], [Buffer.from(out)]);
  expect(second).toMatchObject({ status: 0, err: '' });
  const [copy] = await valuesFrom(lastLine(second.out).firstOffset);
  expect(copy === value).toBe(true);
});

describe('produce reads', () => {
  const shell = async (command: string): Promise<Record<string, unknown>> => {
    const options = { cwd: packageDirectory, env: { ...process.env, ...environment } };
    const script = `produce() { '${process.execPath}' ${program} produce --json "$@"; }; ${command}`;
    const { stdout } = await promisify(execFile)('bash', ['-c', script], options);
    return lastLine(stdout);
  };

  it.each([
    ['--file -', "printf 'a\\nb' | produce --file -"],
    ['a process substitution', "produce --file <(printf 'a\\nb\\n')"],
    [
      'a named pipe whose writer comes later',
      'd=$(mktemp -d); mkfifo $d/p; (sleep 1; printf "a\\nb" >$d/p) & produce --file $d/p; rm -r $d',
    ],
    ['/dev/stdin', "printf 'a\\nb' | produce --file /dev/stdin"],
    [
      'a redirected file from where it stands',
      "d=$(mktemp); printf 'x\\na\\nb\\n' >$d; { read -r _; produce; } <$d; rm $d",
    ],
    ['a file below ~', 'HOME=$(mktemp -d); printf "a\\nb" >$HOME/f; produce --file=~/f; rm -r $HOME'],
  ])('%s', async (_, command) => {
    const { records, firstOffset } = await shell(command);
    expect(records).toBe(2);
    expect(await valuesFrom(firstOffset)).toEqual(['a', 'b']);
  });
});

describe.skipIf(process.platform === 'win32')('standard input of produce', () => {
  /** Runs a shell script in which `"$@"` is `commitlog produce --json`. */
  function produceIn(script: string, nodeFlags: readonly string[] = []): Promise<Result> {
    const options = { cwd: packageDirectory, env: { ...process.env, ...environment } };
    const args = ['-c', script, 'sh', process.execPath, ...nodeFlags, program, 'produce', '--json'];
    return new Promise((resolve) => {
      const child = execFile('sh', args, options, (_, out, err) => resolve({ status: child.exitCode ?? -1, out, err }));
    });
  }

  it('leaves out an incomplete line when Ctrl-C also ends the writer of the pipe', async () => {
    const before = await endOffset();
    // The signal has arrived at the end of the input, but its listeners have not run yet.
    const interrupt = `process.stdin.once('end', () => process.kill(process.pid, 'SIGINT'))`;
    const { err } = await produceIn(`printf 'whole\\npar' | "$@"`, ['--import', `data:text/javascript,${interrupt}`]);
    expect(await valuesFrom(before)).toEqual(['whole']);
    expect(err).toContain('up to and including line 1.');
  });

  it.each([
    ['a directory', '"$@" < .'],
    ['open only for writing', '"$@" 0> /dev/null'],
  ])('is reported as unreadable if it is %s', async (_, script) => {
    const { status, out } = await produceIn(script);
    expect(status).toBe(2);
    expect(lastLine(out)).toMatchObject({ error: { code: 'unreadable-file', appendedLines: 0 } });
  });
});
