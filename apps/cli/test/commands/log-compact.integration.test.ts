import { partitionOf } from '@commitlog/api';
import { expect, it } from 'vitest';
import { lastLine, type TypedOptions, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const node = oneNode({ 'http.addr': '127.0.0.1:0' });
const run = (command: string, options: TypedOptions = {}) =>
  typed(command.split(' '), { environment: { ...node.environment, COMMITLOG_DEADLINE: '60s' }, ...options });
const lines = (...records: object[]) => ({ input: records.map((each) => Buffer.from(`${JSON.stringify(each)}\n`)) });
const people = lines({ key: 'ada', value: '1' }, { key: 'bob', value: '2' }, { key: 'bob', value: '3' });

it('erases one key, and says what stays', async () => {
  await run('log create customers --compact --content-type application/json');
  expect((await run('log compact customers')).out).toBe('the log "customers" has no records to compact\n');
  await run('produce --log customers --format ndjson', people);
  expect((await run('log describe customers')).out).toMatch(/last run +none yet/);
  expect(await run('produce --log customers --key ada --tombstone')).toMatchObject({
    out: 'appended 1 record, offset 3\n',
    err: '',
  });
  expect((await run('log compact customers')).out).toMatch(
    /^compacted the log "customers": kept 2 of 4 records, (in|\d+ B of) \d+ B\n.* within 2 min.*\n.* 1 tombstone.* 1 d\.\n$/,
  );
  expect((await run('tail --log customers')).out).toMatch(/^2 .* bob {2}3\n3 .* ada {2}\(tombstone\)\n$/);
  expect((await run('log describe customers')).out).toMatch(
    /retention +the newest of each key\n.*\n +last run .*kept 2 of 4/,
  );
  expect((await run('log info customers')).out).toMatch(/records +at most 4, offsets 0 to 3/);

  const shown = async (path: string) => (await fetch(`${node.url()}/console/${path}`)).json();
  expect(await shown('log?log=customers')).toMatchObject({
    isCompacted: true,
    compaction: { isKnown: true, last: { recordsBefore: 4, recordsAfter: 2 } },
  });
  for (const path of ['records?log=customers&offset=0', 'search?log=customers']) {
    expect(await shown(path)).toMatchObject({ records: [{ offset: 2 }, { offset: 3, isTombstone: true }] });
  }
});

it('gets one key, and tells a missing key from an exhausted budget', async () => {
  await run('log create people --compact');
  await run('produce --log people --format ndjson', people);
  await run('produce --log people --key ada --tombstone');
  expect(await run('get --log people bob')).toMatchObject({ status: 0, out: '3\n' });
  expect(lastLine((await run('get --log people --base64 Ym9i --json')).out)).toMatchObject({ offset: 2, value: '3' });
  expect(await run('get --log people ada')).toMatchObject({ status: 1, out: '' });
  // A compacted log has an index, which needs no budget for a missing key.
  await run('log create scanned');
  await run('produce --log scanned --format ndjson', people);
  await run('produce --log scanned --key ada --tombstone');
  expect(await run('get --log scanned eve --max-bytes 1B')).toMatchObject({ status: 4, out: '' });
  expect((await fetch(`${node.url()}/values/people?key=ada`)).headers.get('record-missing')).toBe('true');
});

it('reports what the minimum age holds back in all partitions, until it is changed', async () => {
  await run('log create aged --compact --partitions 2 --min-age 1h --tombstone-age 2d');
  await run('produce --log aged --format ndjson', people);
  expect((await run('log compact aged')).out).toContain('The minimum age of 1 h holds back 1 replaced record');
  expect(await run('log change aged --min-age 0')).toMatchObject({ status: 0, err: '' });
  expect(lastLine((await run('log compact aged --json')).out)).toMatchObject({
    ...{ log: 'aged', recordsBefore: 3, recordsAfter: 2, heldBack: 0, erasedWithinMs: 120_000 },
    partitions: [{ log: 'aged/0' }, { log: 'aged/1' }],
  });
  expect((await run('log describe aged')).out).toMatch(/tombstones are kept for 2 d\n +last run .*kept 2 of 3/);
});

it('erases keys in each partition that has them', async () => {
  await run('log create spread --compact --partitions 3');
  for (const partition of [0, 1, 2]) await run(`produce --log spread/${partition} --format ndjson`, people);
  expect((await run('produce --log spread --key ada --tombstone')).out).toContain('and 2 tombstones');
  const changes = lines({ key: 'bob', tombstone: true }, { key: 'ada', tombstone: true }, { key: 'bob', value: '4' });
  const { out } = await run('produce --log spread --format ndjson --json', changes);
  expect(lastLine(out)).toMatchObject({ records: 3, strayTombstones: 2 });
  await run('log compact spread');
  expect((await run('consume --log spread')).out.trim()).toBe('4');
});

it('reports a deletion in other partitions whose line is not in the log', async () => {
  await run('log create ahead --compact --partitions 2 --content-type application/json');
  await run('log change ahead --key-placement any');
  for (const partition of [0, 1])
    await run(`produce --log ahead/${partition} --format ndjson`, lines({ key: 'ada', value: '1' }));
  const { err } = await run(
    'produce --log ahead --format ndjson',
    lines({ key: 'ada', value: '{' }, { key: 'ada', tombstone: true }),
  );
  expect(err).toMatch(/Tombstones up to line 2 .* repeat the input from line 1/);
  expect(err).not.toContain('Nothing');
});

it('brings back no replaced value if the input ends before its deletion', async () => {
  await run('log create early --compact --partitions 2 --hash crc32 --content-type application/json');
  await run('log change early --key-placement any');
  const home = partitionOf('ada', { count: 2, hash: 'crc32' });
  await run(`produce --log early/${home} --format ndjson`, lines({ key: 'ada', value: '1' }));
  await run(`produce --log early/${1 - home} --format ndjson`, lines({ key: 'ada', value: '2' }));
  const { input } = lines({ key: 'ada', value: '{' }, { key: 'ada', tombstone: true });
  // In one chunk, the deletion in the other partition precedes the refusal of the first line.
  await run('produce --log early --format ndjson', { input: [Buffer.concat(input)] });
  expect(await run('get --log early ada')).toMatchObject({ status: 1, out: '' });
});

it('deletes in no partition after another command has taken its name', async () => {
  await run('log create fenced --compact --partitions 2');
  await run('log change fenced --key-placement any');
  for (const partition of [0, 1])
    await run(`produce --log fenced/${partition} --format ndjson`, lines({ key: 'ada', value: '1' }));
  const command = 'produce --log fenced --format ndjson --name feed';
  async function* input(): AsyncGenerator<Buffer> {
    await run(command, lines({ key: 'bob', value: '1' }));
    yield* lines({ key: 'ada', tombstone: true }).input;
  }
  expect(await run(command, { input: input() })).toMatchObject({ status: 4 });
  expect((await run('consume --log fenced')).out).toBe('1\n1\n1\n');
});

it('warns once that null does not delete a key of a compacted log', async () => {
  await run('log create nulls --compact');
  await run('log create plain');
  const input = [Buffer.from('1\nnull\nnull\n')];
  expect((await run('produce --log nulls --key a', { input })).err).toMatch(/^.*warning: line 2 .*--tombstone.*\n$/);
  expect((await run('consume --log nulls')).out).toBe('1\nnull\nnull\n');
  expect(await run('produce --log plain --key a', { input })).toMatchObject({ status: 0, err: '' });
});

it('asks before a trim of live keys, and needs --yes in a script', async () => {
  const typing = (text: string) => ({ input: [Buffer.from(`${text}\n`)], isTerminal: true });
  await run('log create live --compact');
  for (const key of ['a', 'b', 'c']) await run('produce --log live --format ndjson', lines({ key, value: '1' }));
  expect(await run('log trim live --before 1', typing('no'))).toMatchObject({ status: 2, out: '' });
  expect((await run('log trim live --before 1', typing('live'))).out).toContain('deleted at most 1 record');
  expect(await run('log trim live --before 2')).toMatchObject({
    status: 2,
    err: expect.stringMatching(/live key .* log compact live\n.* the flag --yes/),
  });
  expect(await run('log trim live --before 2 --dry-run')).toMatchObject({ status: 0 });
  expect((await run('log trim live --before 2 --yes')).out).toContain('deleted at most 1 record');
  // The copy of a single record is larger than its original.
  expect((await run('log compact live')).out).toMatch(/kept 1 of 1 record, in \d+ B\n/);
  expect(await run('log trim live --before 3 --yes')).toMatchObject({ status: 0, err: '' });
});

it('makes an existing log compacted only after it has asked', async () => {
  await run('log create later --retention 7d');
  const producer = { 'producer-id': 'p', 'producer-epoch': '0', 'producer-seq': '0' };
  const post = () =>
    fetch(`${node.url()}/streams/later`, {
      method: 'POST',
      body: 'x',
      headers: { 'content-type': 'application/octet-stream', ...producer },
    });
  await post();
  await run('produce --log later --format ndjson', people);
  expect((await run('log change later --min-age 1h')).err).toContain('log change later --compact');
  for (const flags of ['--yes', '--yes --max-bytes unlimited']) {
    expect(await run(`log change later --compact ${flags}`)).toMatchObject({
      status: 2,
      err: expect.stringContaining('--retention unlimited'),
    });
  }
  expect(await run('log change later --compact --retention 7d')).toMatchObject({
    status: 2,
    err: expect.stringMatching(/are refused.*HTTP.*--yes/s),
  });
  const typing = { input: [Buffer.from('later\n')], isTerminal: true };
  expect(await run('log change later --compact --retention unlimited --tombstone-age 2d', typing)).toMatchObject({
    status: 0,
  });
  expect((await run('log compact later')).out).toContain('kept 3 of 4 records');
  // The retry of a stored request needs no key.
  expect((await post()).status).toBe(204);
  expect((await run('consume --log later')).out).toBe('x\n1\n3\n');
  expect(lastLine((await run('log change later --compact --json')).out)).toMatchObject({
    compaction: { tombstoneMs: 172_800_000 },
  });
});

it('a tombstone stays one on its way through consume and produce', async () => {
  await run('produce --format ndjson', lines({ key: 'a', tombstone: true }, { key: 'b', value: '' }));
  const { out } = await run('consume --output ndjson');
  await run('produce --format ndjson --header by=copy', { input: [Buffer.from(out)] });
  const { records } = lastLine((await run('consume --json')).out) as { records: { tombstone?: true }[] };
  expect(records.map(({ tombstone }) => tombstone)).toEqual([true, undefined, true, undefined]);
  expect((await run('produce --key a --tombstone')).err).toContain('"default" is not compacted');
});

it.each([
  ['log create x --min-age 1h', 'need --compact'],
  ['log create x --compact --ttl 1h', 'cannot be used with'],
  ['log compact default', 'is not compacted'],
  ['produce --tombstone', '--tombstone needs --key'],
  ['produce --tombstone --key a keys.txt', '--tombstone reads no input'],
  ['produce --format ndjson', 'expected a tombstone without a value'],
])('refuses %s', async (command, message) => {
  const result = await run(command, lines({ key: 'a', value: '1', tombstone: true }));
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining(message) });
});
