import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestCluster } from '@commitlog/agent';
import { expect, it, onTestFinished } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';

const event = {
  v: 1,
  atMs: 12.5,
  node: 'n1@s1',
  term: 2,
  index: 3,
  commit: 1,
  event: 'role',
  cause: 'won the election',
};
const line = `${JSON.stringify({ ...event, role: 'leader' })}\n`;

async function traceOf(text: string): Promise<{ readonly dir: string; readonly trace: string }> {
  const { dir } = await scratch();
  const trace = join(dir, 'trace.ndjson');
  await writeFile(trace, text);
  return { dir, trace };
}

it('writes a page with the trace next to the trace file', async () => {
  const { dir, trace } = await traceOf(line);
  const { status, out, err } = await typed(['timeline', trace]);
  expect({ status, err }).toEqual({ status: 0, err: '' });
  expect(out).toContain(`${join(dir, 'trace.html')}: 1 events`);
  const page = await readFile(join(dir, 'trace.html'), 'utf8');
  expect(page).toContain('<title>trace.ndjson</title>');
  expect(page).toContain('won the election');
});

it('--out, --title and --json set file, title and format', async () => {
  const { dir, trace } = await traceOf(line);
  const { status, out } = await typed(
    ['timeline', 'trace.ndjson', '--out', 'page.html', '--title', 'A <b> death', '--json'],
    { cwd: dir },
  );
  const page = await readFile(join(dir, 'page.html'), 'utf8');
  expect({ status, last: lastLine(out), trace }).toEqual({
    status: 0,
    last: { timeline: join(dir, 'page.html'), events: 1, bytes: Buffer.byteLength(page) },
    trace,
  });
  expect(page).toContain('<title>A &lt;b&gt; death</title>');
});

it('refuses to replace an existing page', async () => {
  const { dir, trace } = await traceOf(line);
  await writeFile(join(dir, 'trace.html'), 'mine');
  const { status, err } = await typed(['timeline', trace]);
  expect({ status, err }).toEqual({ status: 2, err: expect.stringContaining('already exists, and was not replaced') });
  expect(await readFile(join(dir, 'trace.html'), 'utf8')).toBe('mine');
});

it('reports and omits an incomplete last line', async () => {
  const { dir, trace } = await traceOf(`${line}{"v":1,"at`);
  const { status, out } = await typed(['timeline', trace]);
  expect(status).toBe(0);
  expect(out).toContain(`${join(dir, 'trace.html')}: 1 events`);
  expect(out).toContain('line 2 is incomplete and was left out');
});

it.each([
  ['a line that is no event', `${line}{"v":1}\n`, /is not a trace: line 2: expected a number in "atMs", found none/],
  ['a file without events', '\n', /contains no events/],
])('reports %s, and leaves nothing behind', async (_what, text, message) => {
  const { dir, trace } = await traceOf(text);
  const { status, out, err } = await typed(['timeline', trace]);
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toMatch(message);
  await expect(readFile(join(dir, 'trace.html'))).rejects.toThrow('ENOENT');
});

it('reports a missing file', async () => {
  const { dir } = await scratch();
  expect(await typed(['timeline', join(dir, 'none')])).toMatchObject({
    status: 2,
    err: expect.stringContaining('it does not exist'),
  });
});

it('shows a trace saved by curl, which ends within a line', async () => {
  const { dir, trace } = await traceOf(`retry: 1000
event: hello
data: {"v":1,"node":"n1@s1","name":"n1","clusterId":"c","atMs":1,"epochMs":2,"startedEpochMs":3}

data: ${line}
: still here

event: gap
data: {"lost":7}

data: ${line}
data: {"v":1,"at`);
  const { status, out, err } = await typed(['timeline', trace]);
  expect({ status, err }).toEqual({ status: 0, err: '' });
  expect(out).toContain('3 events');
  expect(out).toContain('line 14 is incomplete and was left out');
  expect(await readFile(join(dir, 'trace.html'), 'utf8')).toContain('7 events are missing');
});

it('shows a trace that a shell of Windows saved in UTF-16', async () => {
  const { dir } = await scratch();
  await writeFile(join(dir, 'trace.ndjson'), Buffer.from(`\uFEFF${line.replace('\n', '\r\n')}`, 'utf16le'));
  const { status, out } = await typed(['timeline', 'trace.ndjson'], { cwd: dir });
  expect({ status, out }).toEqual({ status: 0, out: expect.stringContaining('trace.html: 1 events') });
});

it('shows what a running node streams, cut off anywhere', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  const { dir } = await scratch();
  const response = await fetch(`http://${(await cluster.leader()).adminAddress}/trace`);
  let saved = '';
  for await (const chunk of response.body!) {
    saved += Buffer.from(chunk).toString();
    if (saved.includes('"event":"configuration"')) break;
  }
  await writeFile(join(dir, 'trace'), saved.slice(0, -10));
  expect(await typed(['timeline', 'trace'], { cwd: dir })).toMatchObject({ status: 0, err: '' });
  expect(await readFile(join(dir, 'trace.html'), 'utf8')).toContain('"role":"leader"');
});

it('prints the link to the live page of a log', async () => {
  const environment = { COMMITLOG_ADMIN_ADDR: '0.0.0.0:7655' };
  const link = 'http://127.0.0.1:7655/timeline?log=chat%2F42';
  expect(await typed(['timeline', '--log', 'chat/42'], { environment })).toEqual({
    status: 0,
    out: `${link}\n`,
    err: '',
  });
  expect(await typed(['timeline'])).toMatchObject({ status: 2, err: expect.stringContaining('--log') });
});
