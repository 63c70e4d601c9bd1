import { expect, it } from 'vitest';
import { lastLine, type TypedOptions, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const node = oneNode();
const run = (line: string | readonly string[], options: TypedOptions = {}) =>
  typed(typeof line === 'string' ? line.split(' ') : line, {
    environment: { ...node.environment, COMMITLOG_DEADLINE: '60s' },
    ...options,
  });
const json = async (line: string) => lastLine((await run(`${line} --json`)).out);
const piped = (text: string): TypedOptions => ({ input: [Buffer.from(text)] });

it('delivers a value from standard input with its key and headers', async () => {
  await run('log create calls');
  const { out } = await run('schedule set --log calls --id a --after 0s --key ada --header lang=en', piped('call\n'));
  expect(out).toMatch(/^scheduled "a" in "calls" for 20\S+Z \(due now\)\n$/);
  expect(await json('consume --log calls --from start --follow --limit 1')).toMatchObject({
    records: [{ key: 'ada', value: 'call', headers: expect.arrayContaining([{ key: 'lang', value: 'en' }]) }],
  });
});

it('says when entries are due, lists the earliest, and cancels them', async () => {
  await run('log create plans --partitions 2');
  const due = '2090-01-31T09:00:00.000Z';
  const late = { id: 'late', due };
  expect(await json('schedule set --log plans --id late --at 2090-01-31T10:00+01:00 \u001b[2J')).toMatchObject(late);
  const cron = await run([
    ...'schedule set --log plans --id year --time-zone Asia/Tokyo v --cron'.split(' '),
    '0 9 1 1 *',
  ]);
  expect(cron.out).toMatch(/^scheduled the cron "year" in "plans", next at \d+-01-01T00:00:00.000Z \(in /);

  expect((await run('schedule list --log plans')).out).toMatch(
    /year .* 0 9 1 1 \* \(Asia\/Tokyo\).*\n.*late .*\\x1b\[2J\n$/,
  );
  expect((await run('schedule list --log plans -n 1')).out).toContain('the first 1 of 2 pending entries');
  expect(await json('schedule list --log plans --id late')).toMatchObject({ pending: 2, entries: [late] });
  expect(await run('schedule list --log plans -n 1 --output ndjson')).toMatchObject({
    out: expect.stringMatching(/^\{"id":"year".*\}\n$/),
    err: expect.stringContaining('the first 1 of 2'),
  });

  expect(await json('schedule cancel --log plans late')).toMatchObject({
    wasPending: true,
    due,
    mayBeDelivered: false,
  });
  expect(await run('schedule cancel --log plans late')).toMatchObject({
    status: 0,
    out: expect.stringContaining('has no pending entry "late"'),
  });
  // On a busy machine, these commands do not wait for the number.
  await expect.poll(async () => (await run('log describe plans')).out).toMatch(/schedule +1 pending entry\n/);
  await expect
    .poll(async () => (await run('log delete plans', { ...piped('no\n'), isTerminal: true })).err)
    .toContain('Its schedule of 1 pending entry is deleted with it.');
});

it('shows why an entry that is due is not delivered', async () => {
  await run('log create broken --partitions 1');
  await run('log delete broken/0 --yes');
  await run('schedule set --log broken --id stuck --after 0s v');
  await expect
    .poll(async () => (await run('schedule list --log broken')).out)
    .toMatch(/stuck.*cannot be delivered: .*"broken\/0" was deleted/s);
  expect((await run('schedule cancel --log broken stuck')).out).toContain('its record may be in the log');
});

it.each<[string, string, string?]>([
  ['v', 'the time is missing'],
  ['v --at 2090-01-31T09:00', 'has no time zone'],
  ['v --at 2090-01-31', 'has no time zone'],
  ['v --at 2090', 'expected a valid Date'],
  ['v --at 2090-01-31T09:00 --time-zone UTC', '--time-zone needs --cron'],
  ['v --after 30', 'a number and a unit'],
  ['v --after 1h --at 2090-01-31T09:00Z', 'cannot be used with'],
  ['v --cron @daily', '--cron needs --id'],
  ['--after 1h', 'the value is missing', ''],
  ['--after 1h', 'found more', 'one\ntwo\n'],
])('refuses set %s', async (flags, message, input?: string) => {
  expect(await run(`schedule set ${flags}`, piped(input ?? ''))).toMatchObject({
    status: 2,
    err: expect.stringContaining(message),
  });
});
